using System.Collections.Concurrent;
using System.Data.Common;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Clustering;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Released;

/// <summary>Opens the databases that released versions wrote, and compares each with its expected contents.</summary>
public sealed class ReleasedDatabaseTests(SharedPostgres postgres) : IDisposable, IClassFixture<SharedPostgres>
{
    /// <summary>Longer than the files will be kept: what was delivered counts as young.</summary>
    private const string Retention = "--Webhook:Persistence:Retention=3650.00:00:00";

    private const string StatementRetention = "--Webhook:Persistence:Statement=3650.00:00:00";

    /// <summary>As when the subscription <c>late</c> was suspended, because its view shows the end of this period.</summary>
    private const string LateRetries = "--Webhook:Delivery:RetrySuspendedFor=3d";

    private const string CopyOnPostgreSql = "sqlite copied to postgresql";

    private const string CopyOnMySql = "sqlite copied to mysql";

    private readonly TempFolder _folder = new();

    /// <summary>A copy follows an upgrade, and interprets no records, so the oldest and the newest version suffice.</summary>
    public static TheoryData<string, string> Copies => new()
    {
        { ReleasedState.Versions[0], CopyOnPostgreSql },
        { ReleasedState.Previous.Version, CopyOnPostgreSql },
        { "0.9.0", CopyOnMySql },
        { ReleasedState.Previous.Version, CopyOnMySql },
    };

    public void Dispose() => _folder.Dispose();

    [Theory]
    [EachReleased("sqlite", Take = Releases.OldestAndNewest)]
    [EachReleased("postgresql", Take = Releases.OldestAndNewest)]
    [Trait("Category", "Gate")]
    public Task Released_database_opens_intact(string version, string database) => AssertIntactAsync(version, database);

    [Theory]
    [EachReleased("sqlite", Take = Releases.InBetween)]
    [EachReleased("postgresql", Take = Releases.InBetween)]
    public Task Database_of_any_other_release_opens_intact(string version, string database) =>
        AssertIntactAsync(version, database);

    [Theory]
    [MemberData(nameof(Copies))]
    public Task Copy_of_a_released_database_opens_intact(string version, string database) => AssertIntactAsync(version, database);

    [Fact]
    public async Task Migration_adds_the_column_that_a_node_with_a_restricted_role_could_not_add()
    {
        var target = await postgres.NewDatabaseAsync();
        await RestoreAsync(new ReleasedState("0.22.0"), target);
        var database = Database.Open(target.Provider, target.ConnectionString);
        await Assert.ThrowsAnyAsync<DbException>(CountAsync);

        var (code, output, error) = await CommandRunner.RunAsync(
            ["database", "migrate", .. new NodeSetup { Database = target }.Arguments(_folder.Path)]);

        Assert.True(code == 0, output + error);
        Assert.NotEqual(0, await CountAsync());

        Task<long> CountAsync() => database.ReadAsync(connection =>
            connection.ExecuteAsync<long>("SELECT count(*) FROM webhook_replays WHERE unselected IS NULL"));
    }

    private async Task AssertIntactAsync(string version, string database)
    {
        var released = new ReleasedState(version);
        var contents = released.ContentsOf(OriginOf(database));
        var storedUrls = contents.GetProperty("subscriptions").EnumerateObject()
            .Select(subscription => subscription.Value.GetProperty("view").GetProperty("callback_url").GetString()!);
        var posts = new HeldPosts([.. storedUrls]);
        await using var node = await OpenAsync(released, database, posts.AddTo);
        var promises = new ReleasedDatabasePromises(released, contents, node);
        List<string> failures = [];

        await CheckAsync(promises.Every_subscription_and_event_is_there);
        await CheckAsync(promises.Delivery_statements_keep_every_line_that_the_released_version_returned, since: "0.5.0");
        await CheckAsync(promises.Rejections_and_contacts_are_kept_and_a_dropped_event_stays_dropped, since: "0.6.0");
        await CheckAsync(
            promises.Checkpoints_are_kept_a_rejected_learner_is_found_and_an_erased_learner_stays_erased, since: "0.7.0");
        await CheckAsync(promises.Certificates_and_resolved_rejections_are_kept, since: "0.8.0");
        await CheckAsync(promises.Retired_outbox_stays_retired, since: "0.11.0");
        await CheckAsync(promises.Replays_are_kept, since: "0.22.0");
        await CheckAsync(promises.Events_keep_their_types, since: "0.22.0");
        await CheckAsync(Overdue_late_retry_is_made, since: "0.22.0");

        // The remaining checks write to the database.
        await CheckAsync(promises.Every_event_is_still_a_duplicate);
        await CheckAsync(promises.Repeated_removal_leaves_no_earlier_record, since: "0.21.0");
        posts.Allow();
        await CheckAsync(promises.Events_arrive_as_they_were_accepted_with_their_header_values_and_signatures);
        await CheckAsync(promises.Sequence_number_of_a_dropped_event_is_not_reused, since: "0.6.0");
        await CheckAsync(promises.Filtered_event_can_be_replayed, since: "0.8.0");
        await CheckAsync(
            promises.Shared_filter_and_transformation_give_the_same_bytes_before_and_after_a_change_of_types, since: "0.22.0");
        await CheckAsync(promises.Queued_event_of_an_unselected_type_is_parked_and_a_range_replay_skips_it, since: "0.22.0");

        Assert.True(failures.Count == 0, string.Join("\n\n", failures));

        Task Overdue_late_retry_is_made() =>
            Eventually.TrueAsync(() => posts.Started.Contains(("late", "k-1")), "the late retry starts");

        async Task CheckAsync(Func<Task> promise, string since = "0.0")
        {
            if (Version.Parse(version) >= Version.Parse(since) && await Record.ExceptionAsync(promise) is { } failure)
            {
                failures.Add($"{version} on {database}: {promise.Method.Name}: {failure}");
            }
        }
    }

    /// <summary>
    /// A node on a copy of the database, a minute after its retry was due. By today's clock, what it holds would expire one day.
    /// </summary>
    private async Task<ApiNode> OpenAsync(ReleasedState released, string name, Action<IServiceCollection> replace)
    {
        var waiting = released.ContentsOf(OriginOf(name)).GetProperty("subscriptions").GetProperty("waiting").GetProperty("view");
        var then = waiting.GetProperty("next_due_at").GetDateTimeOffset().AddMinutes(1);
        replace += new LaterClock(then - DateTimeOffset.UtcNow).AddTo;
        string[] settings = Version.Parse(released.Version) >= new Version(0, 22, 0)
            ? [Retention, StatementRetention, LateRetries]
            : [Retention, StatementRetention];
        if (name == "sqlite")
        {
            released.CopySqlite(_folder);
            return await ApiNode.StartAsync(_folder, replace, settings);
        }

        var database = name == CopyOnMySql ? await new SharedMariaDb().NewDatabaseAsync() : await postgres.NewDatabaseAsync();
        await (name == "postgresql" ? RestoreAsync(released, database) : UpgradeAndCopyAsync(released, then, database));
        return await ApiNode.StartAsync(
            _folder, replace,
            [
                .. settings, $"--Webhook:Persistence:Provider={database.Provider}",
                $"--Webhook:Persistence:ConnectionString={database.ConnectionString}",
            ]);
    }

    /// <summary>Clears the marker instead of running a recovery, whose node would run by today's clock.</summary>
    private async Task RestoreAsync(ReleasedState released, NodeDatabase target)
    {
        await released.RestoreAsync(target, _folder);
        if (Version.Parse(released.Version) >= new Version(0, 21, 0))
        {
            var database = Database.Open(target.Provider, target.ConnectionString);
            Assert.True(await RestoreMarker.IsRestoredAsync(database, default));
            await RestoreMarker.ClearAsync(database, default);
        }
    }

    private async Task UpgradeAndCopyAsync(ReleasedState released, DateTimeOffset then, NodeDatabase target)
    {
        released.CopySqlite(_folder);
        var clock = new LaterClock(then - DateTimeOffset.UtcNow);
        var node = await ApiNode.StartAsync(
            _folder, clock.AddTo, Retention, StatementRetention, "--Webhook:Delivery:Enabled=false");
        await node.DisposeAsync();
        var (code, output, error) = await CommandRunner.RunAsync(
            ["database", "copy", "--from", _folder.File, .. new NodeSetup { Database = target }.Arguments(_folder.Path)]);
        Assert.True(code == 0, output + error);
    }

    private static string OriginOf(string database) => database is CopyOnPostgreSql or CopyOnMySql ? "sqlite" : database;

    /// <summary>
    /// Delays every POST, so that the state stays as it was stored. A POST to one of the <paramref name="storedUrls"/> then fails
    /// without a connection, because any program may use that port by now.
    /// </summary>
    private sealed class HeldPosts(HashSet<string> storedUrls) : IWebhookPoster
    {
        private readonly TaskCompletionSource _allowed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private WebhookHttpClient _poster = null!;

        public ConcurrentBag<(string Subscription, string EventId)> Started { get; } = [];

        public void AddTo(IServiceCollection services) =>
            services.AddSingleton<WebhookHttpClient>().AddSingleton<IWebhookPoster>(provider =>
            {
                _poster = provider.GetRequiredService<WebhookHttpClient>();
                return this;
            });

        public void Allow() => _allowed.SetResult();

        public async Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation)
        {
            Started.Add((request.SubscriptionId, request.WebhookId));
            await _allowed.Task.WaitAsync(cancellation);
            return storedUrls.Contains(request.Settings.CallbackUrl)
                ? new PostResult(Outcome.Failed, null, "No endpoint.", "", null, false, DateTimeOffset.UtcNow, TimeSpan.Zero)
                : await _poster.PostAsync(request, cancellation);
        }
    }
}
