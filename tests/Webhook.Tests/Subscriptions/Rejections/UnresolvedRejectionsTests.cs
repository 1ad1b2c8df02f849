using LinqToDB.Data;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;
using static Webhook.Tests.Subscriptions.Listing.ListRows;

namespace Webhook.Tests.Subscriptions.Rejections;

[HasSystemTests]
public sealed class UnresolvedRejectionsTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly RejectedEvent Invalid = new("event-1", RejectReason.Invalid, "user.id", Retryable: false, Now) { Problem = "missing" };

    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _clock = new(Now);

    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Only_recent_final_rejections_of_an_active_subscription_count(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var list = new SubscriptionListTable(database);
        string[] ids = ["backfill", "cancelled", "flooded", "invalid", "nameless", "recreated", "unwanted"];
        await list.UpsertAsync([.. ids.Select(id => Row(id, generation: 1, 1, id == "cancelled" ? "Cancelled" : "Idle"))]);
        await new RejectionTable(database, list, new HashKeys(database, Vaults.Shared)).AddAsync(
            [
                ("backfill", Invalid with { Reason = RejectReason.OutboxFull, Retryable = true }), ("cancelled", Invalid), ("recreated", Invalid),
                ("unwanted", Invalid with { Reason = RejectReason.NoSubscription }), ("nameless", Invalid with { EventId = null }),
                ("invalid", Invalid), ("invalid", Invalid with { EventId = "event-0", Reason = RejectReason.TooLarge, At = Now.AddHours(-1) }),
                .. Enumerable.Range(1, 160).Select(i => ("flooded", Invalid with { EventId = $"event-{i}", At = Now.AddSeconds(-i) })),
            ],
            default);
        await list.UpsertAsync([Row("recreated", generation: 2, 2, "Idle")]);
        var rejections = new UnresolvedRejections(database, _clock);
        var search = new SubscriptionListSearch(list, rejections);

        var rows = await rejections.AddToAsync(await search.SortedAsync(new(), SubscriptionListOrder.By(SubscriptionListColumn.Status), 0, 10), default);
        Assert.Equal([("flooded", 100, true), ("invalid", 2, false), ("nameless", 1, true)], rows.Take(3).Select(r => (r.Id, r.Rejected!.Count, r.Rejected.HasMore)));
        Assert.All(rows.Skip(3), row => Assert.Null(row.Rejected));
        Assert.Equal((Now, Invalid.Detail), (rows[1].Rejected!.LatestAt, rows[1].Rejected!.Detail));
        Assert.Equal(3, await search.CountAsync(new(Rejected: true)));

        // Accepting the stored events proves nothing about the 60 that the flood displaced.
        await database.WriteAsync(connection => connection.ExecuteAsync($"UPDATE {RejectionTable.Name} SET accepted_later = 1 WHERE event_id <> ''"), default);
        rows = await rejections.AddToAsync(await search.PageAsync(new(Rejected: true), null, null, 10), default);
        Assert.Equal([("flooded", 0, true), ("nameless", 1, true)], rows.Select(r => (r.Id, r.Rejected!.Count, r.Rejected.HasMore)));
        Assert.Equal(Now.AddSeconds(-1), rows[0].Rejected!.LatestAt);

        _clock.Advance(RejectionSummary.Lifetime);
        Assert.Equal(0, await search.CountAsync(new(Rejected: true)));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Event_that_was_accepted_in_an_earlier_generation_counts_when_it_is_rejected_again(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var list = new SubscriptionListTable(database);
        var table = new RejectionTable(database, list, new HashKeys(database, Vaults.Shared));
        await list.UpsertAsync([Row("customer-1", generation: 1, 1, "Idle")]);
        await table.AddAsync([("customer-1", Invalid)], default);
        await database.WriteAsync(connection => connection.ExecuteAsync($"UPDATE {RejectionTable.Name} SET accepted_later = 1"), default);

        await list.UpsertAsync([Row("customer-1", generation: 2, 2, "Idle")]);
        await table.AddAsync([("customer-1", Invalid)], default);
        Assert.Equal(1, await new SubscriptionListSearch(list, new UnresolvedRejections(database, _clock)).CountAsync(new(Rejected: true)));
    }

    [Fact]
    public async Task A_status_says_so_if_the_rejections_cannot_be_read()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var rejections = new UnresolvedRejections(database, _clock);
        await rejections.EnsureAsync(default);
        await database.WriteAsync(connection => connection.ExecuteAsync($"DROP TABLE {RejectionTable.Name}"), default);
        var view = new SubscriptionView("customer-1", 1, "https://example.com/hook", false, false, 1, Phase.Idle, 0, 0, 5, null, null, "127.0.0.1:4053");
        Assert.True((await rejections.AddToAsync(view, default)).RejectionsUnchecked);
    }
}
