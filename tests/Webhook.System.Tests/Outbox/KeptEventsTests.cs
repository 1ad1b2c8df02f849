using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class KeptEventsTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private static readonly TimeSpan Keep = TimeSpan.FromDays(2);
    private static readonly DateTimeOffset Yesterday = DateTimeOffset.UtcNow.AddDays(-1);

    private readonly FakeLessonEventSender _cluster = new();

    public static TheoryData<string> Kinds => [ServiceDatabases.Sqlite, ServiceDatabases.PostgreSql, ServiceDatabases.MariaDb];

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Category", "Gate")]
    public async Task Events_since_the_given_time_are_resent_unchanged_in_order_and_their_receipt_time_is_renewed(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        var lessons = Enumerable.Range(0, 1_100).Select(i => Lessons.Sample($"customer-{i % 2}", $"event-{i}")).ToList();
        await SendAsync(database, _cluster, Lessons.Sample("customer-0", "before"));
        await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {Literal(kind, Yesterday.AddHours(-1))}");
        await SendAsync(database, _cluster, lessons);
        var kept = await ReadKeptAsync(database);

        // The offset must not matter.
        var since = Yesterday.ToOffset(TimeSpan.FromHours(-9));
        Assert.Equal(0, await OutboxOf(database).ResendAsync(DateTimeOffset.UtcNow.AddMinutes(1)));
        Assert.Equal(lessons.Count, await OutboxOf(database).ResendAsync(since));
        Assert.Equal(0, await OutboxOf(database).ResendAsync(since));
        var restored = new FakeLessonEventSender();
        await SendAsync(database, restored);

        Assert.Equal(lessons.Select(LessonPayload.ToRendered).OrderBy(e => e.SubscriptionId), restored.Rendered.OrderBy(e => e.SubscriptionId));
        var renewed = await ReadKeptAsync(database);
        Assert.Equal(kept.Count, renewed.Count);
        Assert.Contains("before", Assert.Single(kept.Intersect(renewed)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ServiceDatabases.PostgreSql, "Europe/Berlin")]
    [InlineData(ServiceDatabases.PostgreSql, "America/New_York")]
    [Trait("Category", "Gate")]
    public async Task Events_are_resent_from_a_table_whose_columns_have_lost_their_time_zone(string kind, string zone)
    {
        var created = await databases.NewAsync(kind, Keep);
        await created.ExecuteAsync(
            "ALTER TABLE lesson_outbox ALTER expires_at TYPE timestamp; "
                + "ALTER TABLE lesson_outbox_kept ALTER received_at TYPE timestamp");
        var database = new ServiceDatabase(() => new NpgsqlConnection($"{created.Connect().ConnectionString};Timezone={zone}"));
        var before = DateTimeOffset.UtcNow.AddMinutes(-1);
        await SendAsync(database, _cluster, Lessons.Sample("customer-1", "event-1"));

        Assert.Equal(0, await OutboxOf(database).ResendAsync(DateTimeOffset.UtcNow.AddMinutes(1)));
        Assert.Equal(1, await OutboxOf(database).ResendAsync(before));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Category", "Gate")]
    public async Task Events_without_a_subscription_are_resent_only_by_name_until_they_are_accepted(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        var outbox = OutboxOf(database);
        await SendAsync(database, _cluster, Lessons.Sample("late", "accepted"));
        await SendAsync(
            database,
            Without("late", "never"),
            Lessons.Sample("late", "rejected"),
            Lessons.Sample("never", "rejected"),
            Lessons.Sample("other", "accepted"));

        Assert.Equal(2, await outbox.ResendAsync(Yesterday));
        var log = await SendAsync(database, Without("late", "never"));
        Assert.Contains("late", Assert.Single(log), StringComparison.Ordinal);

        Assert.Equal(0, await outbox.ResendAsync(Yesterday, []));
        Assert.Equal(2, await outbox.ResendAsync(Yesterday, ["late"]));
        var restored = Without("never");
        await SendAsync(database, restored);
        Assert.Equal(["late accepted", "late rejected"], restored.Rendered.Select(e => $"{e.SubscriptionId} {e.EventId}"));
        Assert.Equal(3, await outbox.ResendAsync(Yesterday));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Category", "Gate")]
    public async Task The_SQL_of_the_manual_queues_the_same_events_as_ResendAsync(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        await SendAsync(database, _cluster, Lessons.Sample("customer-7", "before"));
        await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {Literal(kind, Yesterday.AddHours(-1))}");
        await SendAsync(
            database, Without("customer-7", "never"), Lessons.Sample("customer-1", "first"),
            Lessons.Sample("customer-7", "rejected"), Lessons.Sample("never", "rejected"),
            Lessons.Sample("customer-1", "second"));
        var sql = (kind switch
        {
            ServiceDatabases.Sqlite => Repository.Read("docs", "samples", "outbox", "resend-sqlite.sql"),
            ServiceDatabases.MariaDb => Repository.Read("docs", "samples", "outbox", "resend-mysql.sql"),
            _ => Repository.Read("docs", "samples", "outbox", "resend-postgresql.sql"),
        }).Replace("2026-03-01 01:50:00", Yesterday.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture), StringComparison.Ordinal);

        await database.ExecuteAsync(sql);
        await database.ExecuteAsync(sql);
        Assert.Equal(["first", "second"], await ResentAsync());
        await database.ExecuteAsync(Regex.Replace(sql, "AND accepted -- .* instead: ", ""));
        Assert.Equal(["rejected"], await ResentAsync());

        async Task<IEnumerable<string>> ResentAsync()
        {
            var restored = new FakeLessonEventSender();
            await SendAsync(database, restored);
            return restored.Rendered.Select(e => e.EventId);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Category", "Gate")]
    public async Task Resent_events_go_ahead_of_newer_events_that_are_waiting_for_the_cluster(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        await SendAsync(database, _cluster, Lessons.Sample("customer-1", "event-1"), Lessons.Sample("customer-1", "event-2"));
        var restored = new StoppedCluster();
        await using var service = await ServiceInstance.StartAsync(database.Connect, restored, Keep);
        await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-3"), Lessons.Sample("customer-1", "event-4"));
        await Eventually.TrueAsync(() => restored.Waiting == "event-3", "the new event is waiting for a receipt");

        await OutboxOf(database).ResendAsync(Yesterday);
        await Eventually.TrueAsync(() => restored.Waiting == "event-1", "the oldest event is waiting instead");
        restored.Started.SetResult();
        await database.UntilHandedOverAsync();
        Assert.Equal(["event-1", "event-2", "event-3", "event-4"], restored.Cluster.Rendered.Select(e => e.EventId));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Category", "Gate")]
    public async Task Expired_events_are_purged_but_not_while_their_copy_is_unsent(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        await SendAsync(database, _cluster, Lessons.Sample("resent", "resent"), Lessons.Sample("customer-1", "expired"));
        await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {Literal(kind, Yesterday.AddDays(-1.01))}");
        await OutboxOf(database).ResendAsync(DateTimeOffset.MinValue, ["resent"]);
        await PurgeAsync(database, Keep);
        Assert.Equal(["resent"], await database.ReadAsync("SELECT event_id FROM lesson_outbox_kept"));

        await SendAsync(database, _cluster, Lessons.Sample("customer-1", "young"));
        await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {Literal(kind, Yesterday.AddDays(-1.01))} WHERE event_id = 'resent'");
        await using var service = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep);
        await Eventually.TrueAsync(
            async () => await database.ReadAsync("SELECT event_id FROM lesson_outbox_kept") is ["young"],
            "the service purges the resent event");
    }

    [Theory]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    [Trait("Category", "Gate")]
    public async Task Keeping_resending_and_purging_do_not_wait_for_an_open_transaction_of_the_service(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        var (outbox, timeout) = (OutboxOf(database), TimeSpan.FromSeconds(40));
        await using var connection = await database.OpenAsync();
        await using var import = await connection.BeginTransactionAsync();
        await outbox.AddAsync(Lessons.Sample("import", "event-1"), import);

        await SendAsync(database, _cluster, Enumerable.Range(0, 20).Select(i => Lessons.Sample($"customer-{i}", "event-1"))).WaitAsync(timeout);
        Assert.Equal(20, await outbox.ResendAsync(Yesterday).WaitAsync(timeout));
        await SendAsync(database, _cluster).WaitAsync(timeout);
        await database.ExecuteAsync("UPDATE lesson_outbox_kept SET received_at = '2000-01-01 00:00:00'");
        await PurgeAsync(database, Keep).WaitAsync(timeout);
        Assert.Empty(await ReadKeptAsync(database));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task No_kept_event_is_overwritten_after_the_id_sequence_was_reset(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        await SendAsync(database, _cluster, Lessons.Sample("customer-1", "a1"), Lessons.Sample("customer-1", "a2"));
        await ResetAsync();
        var log = await SendAsync(database, _cluster, Lessons.Sample("customer-1", "b1"), Lessons.Sample("customer-1", "b2"));
        Assert.Contains("was reset", Assert.Single(log), StringComparison.Ordinal);

        // This time the resend finds its ids taken by unsent events.
        await ResetAsync();
        await database.CommitAsync(OutboxOf(database), Lessons.Sample("customer-1", "c1"), Lessons.Sample("customer-1", "c2"));
        Assert.Equal(4, await OutboxOf(database).ResendAsync(Yesterday));
        var restored = new FakeLessonEventSender();
        await SendAsync(database, restored);
        Assert.Equal(["a1", "a2", "b1", "b2", "c1", "c2"], restored.Rendered.Select(e => e.EventId));
        Assert.Equal(["a1", "a2", "b1", "b2", "c1", "c2"], await database.ReadAsync("SELECT event_id FROM lesson_outbox_kept ORDER BY id"));

        async Task ResetAsync()
        {
            await database.ExecuteAsync("DROP TABLE lesson_outbox");
            await OutboxOf(database).CreateTableAsync();
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Lasting_failure_to_keep_events_is_logged_once()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await database.ExecuteAsync("CREATE TRIGGER denied BEFORE INSERT ON lesson_outbox_kept BEGIN SELECT RAISE(ABORT, 'denied'); END");
        await using var service = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep);
        await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-1"));
        await Eventually.TrueAsync(() => _cluster.Rendered.Count >= 4, "the outbox has failed repeatedly");
        Assert.Equal(LogLevel.Warning, Assert.Single(service.Log.Collector.GetSnapshot()).Level);

        await database.ExecuteAsync("DROP TRIGGER denied");
        await Eventually.TrueAsync(
            () => service.Log.Collector.LatestRecord.Message.Contains("available again", StringComparison.Ordinal),
            "the recovery is logged");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Events_without_a_subscription_are_counted_and_a_resend_names_the_subscriptions_that_it_skips()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        using var sent = new MetricCollector<long>(OutboxMetrics.Sent);
        await using var service = await ServiceInstance.StartAsync(database.Connect, Without("one", "two"), Keep);
        await database.CommitAsync(
            service.Outbox,
            Lessons.Sample("one", "a"),
            Lessons.Sample("two", "a"),
            Lessons.Sample("two", "b"),
            Lessons.Sample("known", "a"));
        await database.UntilHandedOverAsync();
        await Eventually.TrueAsync(
            () => sent.GetMeasurementSnapshot().Where(m => m.Tags["receipt"] is "no_subscription").Sum(m => m.Value) >= 3,
            "they are counted");

        await service.Outbox.ResendAsync(Yesterday);
        Assert.EndsWith(
            "two (2), one (1)",
            Assert.Single(service.Log.Collector.GetSnapshot(), line => line.Level == LogLevel.Warning).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Resent_events_are_counted_by_receipt_and_even_a_rejected_copy_renews_its_kept_row()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var (counted, isThisTest) = (new ConcurrentQueue<string>(), new AsyncLocal<bool> { Value = true });
        using var listener = new MeterListener();
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) =>
        {
            if (isThisTest.Value)
            {
                counted.Enqueue($"{count} {tags[0].Key}={tags[0].Value}");
            }
        });
        listener.EnableMeasurementEvents(OutboxMetrics.Resent);
        await SendAsync(
            database, _cluster, Lessons.Sample("a", "known"), Lessons.Sample("a", "lost"), Lessons.Sample("a", "changed"),
            Lessons.Sample("late", "lost"));
        Assert.Empty(counted);
        var firstReceipt = Literal(ServiceDatabases.Sqlite, Yesterday.AddHours(1));
        await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {firstReceipt}");

        var restored = Without("late");
        await restored.SendAsync(Lessons.Sample("a", "known"));
        await restored.SendAsync(Lessons.Sample("a", "changed") with { ScorePercent = 1 });
        await OutboxOf(database).ResendAsync(Yesterday);
        var log = await SendAsync(database, restored);

        Assert.Equal(
            ["1 receipt=accepted", "1 receipt=conflict", "1 receipt=duplicate", "1 receipt=no_subscription"],
            counted.Distinct().Order());
        Assert.Contains(log, line => line.Contains("Conflict", StringComparison.Ordinal));
        Assert.Empty(await database.ReasonsAsync());
        Assert.Equal(
            ["known", "lost", "changed", "lost"],
            await database.ReadAsync($"SELECT event_id FROM lesson_outbox_kept WHERE received_at > {firstReceipt} ORDER BY id"));
    }

    [Fact]
    public async Task A_million_kept_events_are_not_read_by_sending_resending_or_one_purge()
    {
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql, Keep);
        await database.ExecuteAsync("""
            ALTER TABLE lesson_outbox_kept SET UNLOGGED, SET (autovacuum_enabled = false);
            ALTER TABLE lesson_outbox ALTER id RESTART WITH 1000001
            """);
        for (var first = 1; first < 1_000_000; first += 100_000)
        {
            await database.ExecuteAsync($"""
                INSERT INTO lesson_outbox_kept SELECT i, 'c', 'e', '', NULL, true, now() - interval '30 hours'
                FROM generate_series({first}, {first + 99_999}) i
                """);
        }

        await database.ExecuteAsync("ANALYZE lesson_outbox_kept");
        await SendAsync(database, _cluster, Enumerable.Range(0, 200).Select(i => Lessons.Sample($"customer-{i % 20}", $"event-{i}")));
        Assert.Equal(200, await OutboxOf(database).ResendAsync(Yesterday));
        await SendAsync(database, _cluster);
        Assert.True(await PurgeAsync(database, TimeSpan.FromDays(1)));

        // A session publishes its statistics when it ends.
        await Eventually.TrueAsync(
            async () =>
            {
                await using var connection = (NpgsqlConnection)database.Connect();
                NpgsqlConnection.ClearPool(connection);
                return await database.ReadAsync(
                    "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND backend_type = 'client backend'")
                    is ["1"]
                    && await ReadStatisticAsync("n_tup_del") > 0;
            },
            "the statistics are complete");
        Assert.Equal(OutboxDatabase.BatchSize, await ReadStatisticAsync("n_tup_del"));
        Assert.InRange(
            await ReadStatisticAsync(
                "seq_tup_read + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes i WHERE i.relid = t.relid)"),
            1_000,
            10_000);
        await database.ExecuteAsync("DROP TABLE lesson_outbox_kept");

        async Task<long> ReadStatisticAsync(string expression) => long.Parse(
            (await database.ReadAsync($"SELECT {expression} FROM pg_stat_user_tables t WHERE relname = 'lesson_outbox_kept'"))[0],
            CultureInfo.InvariantCulture);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Resend_covers_each_database_that_keeps_events_and_warns_if_they_do_not_reach_back_far_enough()
    {
        var services = new ServiceCollection().AddFakeLogging();
        for (var i = 0; i < 2; i++)
        {
            var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
            await SendAsync(database, _cluster, Lessons.Sample("customer-1", $"event-{i}"));
            services.AddLessonOutbox(database.Connect, options => options.KeepAccepted = Keep);
        }

        var keepsNothing = await databases.NewAsync(ServiceDatabases.Sqlite);
        services.AddLessonOutbox(keepsNothing.Connect, options => options.KeepAccepted = TimeSpan.Zero);
        await using var provider = services.BuildServiceProvider();
        var (outbox, log) = (provider.GetRequiredService<LessonOutbox>(), provider.GetFakeLogCollector());
        Assert.Equal(2, await outbox.ResendAsync(Yesterday));
        Assert.DoesNotContain(log.GetSnapshot(), line => line.Level == LogLevel.Warning);
        await outbox.ResendAsync(Yesterday - Keep);
        Assert.Contains(log.GetSnapshot(), line => line.Level == LogLevel.Warning && line.Message.Contains("KeepAccepted", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task With_a_period_of_zero_there_is_no_second_table_and_resending_is_an_error()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        Assert.Empty(await database.ReadAsync("SELECT name FROM sqlite_master WHERE name = 'lesson_outbox_kept'"));
        var outbox = new LessonOutbox(database.Connect, new LessonOutboxOptions { KeepAccepted = TimeSpan.Zero });
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => outbox.ResendAsync(Yesterday));
        Assert.Contains("KeepAccepted", error.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentOutOfRangeException>(() => new LessonOutboxOptions { KeepAccepted = -Keep });
        Assert.Throws<ArgumentOutOfRangeException>(() => new LessonOutboxOptions { KeepAccepted = TimeSpan.MaxValue });
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Service_that_may_not_create_the_second_table_starts_and_commits_while_its_events_wait()
    {
        await using var server = await PostgresServer.StartNewAsync();
        var owner = new ServiceDatabase(() => new NpgsqlConnection(server.ConnectionString));
        var database = new ServiceDatabase(() => new NpgsqlConnection($"{server.ConnectionString};Username=app;Password=app"));
        await new OutboxTable(owner.Connect).CreateAsync(default);
        await owner.ExecuteAsync("CREATE ROLE app LOGIN PASSWORD 'app'; GRANT ALL ON lesson_outbox TO app");

        await using var service = await ServiceHost.StartAsync(database.Connect, _cluster);
        await service.Outbox.CreateTableAsync();
        await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-1"));

        await Eventually.TrueAsync(() => service.Log.Count > 0, "the error is logged");
        Assert.Equal(LogLevel.Error, Assert.Single(service.Log).Level);
        Assert.Matches("lesson_outbox_kept.*postgresql.sql.*KeepAccepted", service.Log[0].Message);
        Assert.Empty(_cluster.Rendered);
        await owner.ExecuteAsync(Repository.Read("docs", "samples", "outbox", "postgresql.sql"));
        await owner.ExecuteAsync("GRANT SELECT, INSERT, UPDATE, DELETE ON lesson_outbox_kept TO app");
        await database.UntilHandedOverAsync();
        Assert.Single(await ReadKeptAsync(database));
    }

    private static Task<bool> PurgeAsync(ServiceDatabase database, TimeSpan keep) =>
        KeptEventPurge.PurgeBatchAsync(new OutboxTable(database.Connect, keep), usesCheckpoints: true, default);

    private static LessonOutbox OutboxOf(ServiceDatabase database) => new(database.Connect, new LessonOutboxOptions { KeepAccepted = Keep });

    private static FakeLessonEventSender Without(params string[] subscriptions) => new()
    {
        Answer = e => subscriptions.Contains(e.SubscriptionId) ? new Rejected(e.SubscriptionId, e.EventId, RejectReason.NoSubscription, null, "") : null,
    };

    private static string Literal(string kind, DateTimeOffset time) =>
        (kind == ServiceDatabases.PostgreSql ? SqlDialect.PostgreSql : SqlDialect.Sqlite).Literal(time);

    private static async Task<List<string>> ReadKeptAsync(ServiceDatabase database) =>
        await database.ReadAsync("SELECT concat(id, ' ', event_id, ' ', received_at) FROM lesson_outbox_kept ORDER BY id");

    /// <summary>Commits lessons, runs a service until the outbox is empty, and returns its log.</summary>
    private static async Task<List<string>> SendAsync(ServiceDatabase database, ILessonEventSender cluster, params IEnumerable<LessonCompleted> lessons)
    {
        await database.CommitAsync(OutboxOf(database), lessons);
        var service = await ServiceInstance.StartAsync(database.Connect, cluster, Keep);
        await using (service)
        {
            await database.UntilHandedOverAsync();
        }

        return [.. service.Log.Collector.GetSnapshot().Select(line => line.Message)];
    }

    /// <summary>Like a <see cref="LessonEventSender"/>, waits for as long as no node is running.</summary>
    private sealed class StoppedCluster : ILessonEventSender
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public FakeLessonEventSender Cluster { get; } = new();

        public string? Waiting { get; private set; }

        public Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default) => throw new NotSupportedException();

        public async Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default)
        {
            Waiting = rendered.EventId;
            await Started.Task.WaitAsync(cancellation);
            return await Cluster.SendAsync(rendered, cancellation);
        }
    }
}
