using LinqToDB.Data;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Messages;
using Webhook.Persistence;
using static Webhook.Tests.Subscriptions.Listing.ListRows;

namespace Webhook.Tests.Subscriptions.Rejections;

[Trait("Category", "Gate")]
public sealed class UnresolvedRejectionsTests : IDisposable
{
    private const string Id = "customer-1";

    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly RejectedEvent Invalid = new("event-1", RejectReason.Invalid, "user.id", Retryable: false, Now) { Problem = "missing" };

    private readonly TempFolder _folder = new();
    private Database _database = null!;
    private SubscriptionListTable _list = null!;
    private RejectionTable _table = null!;

    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Only_final_rejections_of_an_active_subscription_count(string provider)
    {
        await OpenAsync(provider);
        string[] ids = ["backfill", "cancelled", "invalid", "nameless", "recreated", "unwanted"];
        await _list.UpsertAsync([.. ids.Select(id => Row(id, generation: 1, 1, id == "cancelled" ? "Cancelled" : "Idle"))]);
        await _table.AddAsync(
            [
                ("backfill", Invalid with { Reason = RejectReason.OutboxFull, Retryable = true }), ("cancelled", Invalid), ("recreated", Invalid),
                ("unwanted", Invalid with { Reason = RejectReason.NoSubscription }), .. Enumerable.Repeat(("nameless", Invalid with { EventId = null }), 3),
                ("invalid", Invalid), ("invalid", Invalid with { EventId = "event-0", Reason = RejectReason.TooLarge, At = Now.AddDays(-30) }),
            ],
            default);
        await _list.UpsertAsync([Row("recreated", generation: 2, 2, "Idle")]);
        var rejections = new UnresolvedRejections(_database);
        var search = new SubscriptionListSearch(_list, rejections);

        var rows = await rejections.AddToAsync(await search.SortedAsync(new(), SubscriptionListOrder.By(SubscriptionListColumn.Status), 0, 10), default);
        Assert.Equal([("invalid", 2, 0), ("nameless", 3, 3)], rows.Take(2).Select(r => (r.Id, r.Rejected!.Count, r.Rejected.Untracked)));
        Assert.All(rows.Skip(2), row => Assert.Null(row.Rejected));
        Assert.Equal((Now.AddDays(-30), Now, Invalid.Detail), (rows[0].Rejected!.FirstAt, rows[0].Rejected!.LatestAt, rows[0].Rejected!.Detail));
        Assert.Equal((2, 5), (await search.CountAsync(new(Rejected: true)), (await rejections.SumAsync(default))!.Count));
        Assert.Empty(await _table.LatestUnresolvedAsync("recreated", generation: null, 10, default));

        await _table.AddAsync([("recreated", Event(2))], default);
        Assert.Equal((1, 0), await CountAsync("recreated", generation: 2));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Event_that_was_accepted_in_an_earlier_generation_counts_when_it_is_rejected_again(string provider)
    {
        await OpenAsync(provider);
        await _list.UpsertAsync([Row(Id, generation: 1, 1, "Idle")]);
        await _table.AddAsync([(Id, Invalid)], default);
        await _table.MarkAcceptedAsync(Id, null, ["event-1"], DateTimeOffset.MaxValue, default);

        await _list.UpsertAsync([Row(Id, generation: 2, 2, "Idle")]);
        await _table.AddAsync([(Id, Invalid)], default);
        Assert.Equal((1, 0), await CountAsync(generation: 2));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_resend_resolves_tracked_events_and_only_an_operator_resolves_the_rest(string provider)
    {
        await OpenAsync(provider, maxTracked: 150);
        await _table.AddAsync(Enumerable.Range(1, 160).Select(i => (Id, Event(i))), default);
        Assert.Equal((160, 10), await CountAsync());

        await _table.MarkAcceptedAsync(
            Id, null, Enumerable.Range(1, 100).Select(i => $"event-{i}"), DateTimeOffset.MaxValue, default);
        Assert.Equal((60, 10), await CountAsync());
        Assert.Equal((Event(101).At, Event(160).At), ((await SummaryAsync())!.FirstAt, (await SummaryAsync())!.LatestAt));

        var one = await _table.ResolveAsync(Id, ["event-1", "event-101"], null, default);
        Assert.Equal((1, 59, "event-1"), (one.Resolved, one.Remaining, Assert.Single(one.NotFound)));
        Assert.True((await _table.GetAsync(Id, generation: null, "event-101", default))!.Resolved);
        Assert.Equal(10, (await _table.ResolveAsync(Id, null, Event(155).At, default)).Remaining);
        Assert.Equal(10, (await _table.ResolveAsync(Id, null, Event(160).At, default)).Resolved);
        Assert.Null(await SummaryAsync());

        await _table.AddAsync([(Id, Event(101) with { At = Now.AddDays(1) })], default);
        Assert.Equal((1, 0), await CountAsync());
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task An_event_that_is_rejected_again_counts_once_and_keeps_its_first_time(string provider)
    {
        await OpenAsync(provider);
        var full = Invalid with { Reason = RejectReason.OutboxFull, At = Now.AddDays(3) };
        await _table.AddAsync([(Id, Invalid), (Id, Invalid with { At = Now.AddDays(1) })], default);
        await _table.AddAsync([(Id, full)], default);
        await _table.AddAsync([(Id, full with { Retryable = true, At = Now.AddDays(4) })], default);
        var summary = await SummaryAsync();
        Assert.Equal((1, Now, full.At), (summary!.Count, summary.FirstAt, summary.LatestAt));

        await _table.MarkAcceptedAsync(Id, null, ["another"], DateTimeOffset.MaxValue, default);
        Assert.Equal(summary, await SummaryAsync());
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Concurrent_nodes_count_each_event_once(string provider)
    {
        await OpenAsync(provider);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => _table.AddAsync(Enumerable.Range(1 + (50 * node), 200).Select(i => (Id, Event(i))), default)));
        Assert.Equal((300, 0), await CountAsync());
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Warnings_end_when_their_rejections_expire(string provider)
    {
        await OpenAsync(provider);
        await _table.AddAsync([(Id, Event(1)), (Id, Event(2) with { EventId = null }), (Id, Event(5))], default);
        await _table.DeleteBeforeAsync(Event(3).At, default);
        Assert.Equal((1, 0), await CountAsync());
        await _table.DeleteBeforeAsync(Event(6).At, default);
        Assert.Null(await SummaryAsync());
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task An_upgrade_keeps_open_warnings_and_reopens_none_that_had_ended(string provider)
    {
        await OpenAsync(provider);
        await WriteAsPreviousReleaseAsync("ended", 120, Now.AddDays(-4));
        await WriteAsPreviousReleaseAsync("open", 2, Now.AddDays(-2));
        await WriteAsPreviousReleaseAsync("truncated", 100, Now.AddDays(-2));
        await ReconcileAsync(Now);
        await ReconcileAsync(Now.AddDays(10));
        Assert.Null(await SummaryAsync("ended"));
        Assert.Equal((2, false), ((await SummaryAsync("open"))!.Count, (await SummaryAsync("open"))!.HasMore));
        Assert.Equal((100, true), ((await SummaryAsync("truncated"))!.Count, (await SummaryAsync("truncated"))!.HasMore));

        await _table.ResolveAsync("truncated", null, null, default);
        await ReconcileAsync(Now);
        Assert.Null(await SummaryAsync("truncated"));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Rejections_that_the_previous_release_deleted_are_still_counted(string provider)
    {
        await OpenAsync(provider);
        await _table.AddAsync(Enumerable.Range(1, 160).Select(i => (Id, Event(i))), default);
        await ExecuteAsync($"DELETE FROM {RejectionTable.Name} WHERE rejected_at <= {Event(60).At.UtcTicks}");
        await ExecuteAsync($"UPDATE {RejectionTable.Name} SET accepted_later = 1 WHERE rejected_at > {Event(150).At.UtcTicks}");
        await ReconcileAsync(Now.AddDays(10));
        Assert.Equal((150, 60), await CountAsync());
        Assert.Equal(Event(1).At, (await SummaryAsync())!.FirstAt);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_search_matches_the_lesson(string provider)
    {
        await OpenAsync(provider);
        var safety = Event(1) with { Lesson = new("L-77", "Sécurité 🔥 basics") };
        await _table.AddAsync([(Id, safety), (Id, Event(2))], default);
        Assert.Equal([safety], await _table.SearchAsync(Id, generation: null, "basics securite", [], default));
        Assert.Equal([safety], await _table.SearchAsync(Id, generation: null, "l-77", [], default));
    }

    [Fact]
    public async Task Unreported_rejections_keep_the_warning_after_the_reported_events_are_accepted()
    {
        await OpenAsync(DatabaseProvider.Sqlite);
        await _table.AddAsync([(Id, Event(1) with { HasMore = true })], default);
        await _table.MarkAcceptedAsync(Id, null, ["event-1"], DateTimeOffset.MaxValue, default);
        Assert.Equal((0, true), ((await SummaryAsync())!.Count, (await SummaryAsync())!.HasMore));
    }

    [Theory]
    [InlineData(RejectionCounts.Name)]
    [InlineData("webhook_replays")]
    public async Task A_status_says_so_if_the_rejections_or_replays_cannot_be_read(string table)
    {
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync(Id, "https://127.0.0.1/hook");
        Assert.Equal("healthy", $"{(await node.GetAsync($"/v1/subscriptions/{Id}")).GetProperty("status")}");

        await node.Services.GetRequiredService<Database>().ExecuteAsync($"DROP TABLE {table}", []);

        var view = await node.GetAsync($"/v1/subscriptions/{Id}");
        Assert.Equal(("unknown", true), ($"{view.GetProperty("status")}", view.GetProperty("rejections_unchecked").GetBoolean()));
    }

    [Fact]
    public async Task An_older_version_s_rejections_are_scanned_only_at_startup()
    {
        await OpenAsync(DatabaseProvider.Sqlite);
        await WriteAsPreviousReleaseAsync(Id, 3, Now);
        using var reconciler = new RejectionReconciler(
            _database, _table, new FakeTimeProvider(Now), NullLogger<RejectionReconciler>.Instance);

        await reconciler.StartAsync(default);

        Assert.Equal((3, 0), await CountAsync());
        await Eventually.TrueAsync(() => reconciler.ExecuteTask!.IsCompletedSuccessfully, "the reconciler has ended");
    }

    private static RejectedEvent Event(int number) => Invalid with { EventId = $"event-{number}", At = Now.AddSeconds(number) };

    private async Task OpenAsync(string provider, int maxTracked = RejectionTable.MaxTracked)
    {
        _database = await AnyDatabase.OpenAsync(provider, _folder);
        _list = new SubscriptionListTable(_database);
        _table = new RejectionTable(_database, _list, new HashKeys(_database, Vaults.Shared)) { Ledger = new(_database, maxTracked) };
        await _table.Ledger.EnsureAsync(default);
    }

    private async Task<RejectionSummary?> SummaryAsync(string id = Id, int generation = 1) =>
        (await new UnresolvedRejections(_database).AddToAsync([Row(id, generation, 1, "Idle")], default))[0].Rejected;

    private async Task<(int Count, int Untracked)> CountAsync(string id = Id, int generation = 1) =>
        await SummaryAsync(id, generation) is { } summary ? (summary.Count, summary.Untracked) : default;

    private async Task ReconcileAsync(DateTimeOffset now)
    {
        using var reconciler = new RejectionReconciler(_database, _table, new FakeTimeProvider(now), NullLogger<RejectionReconciler>.Instance);
        await reconciler.RunOnceAsync(default);
    }

    private Task WriteAsPreviousReleaseAsync(string id, int count, DateTimeOffset at) => ExecuteAsync(
        $"INSERT INTO {RejectionTable.Name} (subscription, reason, event_id, field, retryable, generation, rejected_at) VALUES "
            + string.Join(", ", Enumerable.Range(1, count).Select(i => $"('{id}', 'Invalid', 'event-{i}', '', 0, 1, {at.UtcTicks + i})")));

    private Task ExecuteAsync(string statement) => _database.WriteAsync(connection => connection.ExecuteAsync(statement), default);
}
