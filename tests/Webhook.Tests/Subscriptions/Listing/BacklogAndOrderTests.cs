using LinqToDB.Data;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Listing;

[HasSystemTests]
public sealed class BacklogAndOrderTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private static readonly SubscriptionListRow[] Rows =
    [
        Row("down", Phase.Waiting, 40, oldestMinutes: 600) with
        {
            FailingSince = Now.AddHours(-10),
            DueAt = Now.AddMinutes(4),
            LastDeliveredAt = Now.AddHours(-11)
        },
        Row("fresh", Phase.Idle, 2, oldestMinutes: 1) with { LastDeliveredAt = Now, Host = "a.example" },
        Row("idle", Phase.Idle, 0, oldestMinutes: null) with { Parked = 3 },
        Row("paused", Phase.Paused, 7, oldestMinutes: 900),
        Row("slow", Phase.Idle, 900, oldestMinutes: 180) with { LastDeliveredAt = Now.AddSeconds(-5) },
        Row("throttled", Phase.Waiting, 50, oldestMinutes: 60) with { FailingSince = Now.AddSeconds(-2), DueAt = Now.AddSeconds(2) },
    ];

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task The_count_the_filter_and_the_rule_agree_on_who_is_behind(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var table = new SubscriptionListTable(database);
        var resumed = Row("waits-for-memory", Phase.Idle, 900, oldestMinutes: 50);
        SubscriptionListRow[] rows = [.. Rows, resumed with { FailingSince = Now.AddHours(-1), DueAt = Now.AddMinutes(-6) }];
        await table.UpsertAsync([.. rows, Row("emptied", Phase.Idle, 1, oldestMinutes: 999)]);
        // old data: 0.5 empties a queue without clearing the new column.
        await database.WriteAsync(connection => connection.ExecuteAsync("UPDATE webhook_subscriptions SET undelivered = 0 WHERE id = 'emptied'"));

        var delivery = new DeliveryOptions();
        var rule = BacklogRule.At(Now, delivery.Interval, delivery.Retries);
        var behind = await new SubscriptionListSearch(table, null, delivery, new FakeTimeProvider(Now)).FurthestBehindAsync(10);
        Assert.Equal(["slow", "throttled", "waits-for-memory"], behind.Select(row => row.Id));
        Assert.Equal(
            rows.Where(row => rule.IsBehind(Enum.Parse<Phase>(row.Phase), row.OldestQueuedAt, row.FailingSince, row.DueAt)),
            behind);
        var totals = await new SubscriptionListCounter(table, delivery, new FakeTimeProvider(Now)).CountAsync();
        Assert.Equal((3, TimeSpan.FromHours(3)), (totals.Behind, totals.BacklogAge));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Each_column_sorts_worst_first_with_missing_values_last(string provider)
    {
        var table = new SubscriptionListTable(await AnyDatabase.OpenAsync(provider, _folder));
        await table.UpsertAsync(Rows);
        (SubscriptionListOrder Order, string Ids)[] expected =
        [
            (new(SubscriptionListColumn.Id, IsDescending: true), "throttled slow paused idle fresh down"),
            (SubscriptionListOrder.By(SubscriptionListColumn.Host), "fresh down idle paused slow throttled"),
            (SubscriptionListOrder.By(SubscriptionListColumn.Status), "throttled down idle slow paused fresh"),
            (SubscriptionListOrder.By(SubscriptionListColumn.Failing), "down throttled fresh idle paused slow"),
            (SubscriptionListOrder.By(SubscriptionListColumn.Queued), "slow throttled down paused fresh idle"),
            (SubscriptionListOrder.By(SubscriptionListColumn.Oldest), "paused down slow throttled fresh idle"),
            (new(SubscriptionListColumn.Oldest, IsDescending: false), "fresh throttled slow down paused idle"),
            (SubscriptionListOrder.By(SubscriptionListColumn.Parked), "idle down fresh paused slow throttled"),
            (SubscriptionListOrder.By(SubscriptionListColumn.Delivery), "down slow fresh idle paused throttled"),
            (SubscriptionListOrder.By(SubscriptionListColumn.Due), "throttled down fresh idle paused slow"),
        ];
        var search = new SubscriptionListSearch(table, clock: new FakeTimeProvider(Now));
        foreach (var (order, ids) in expected)
        {
            SubscriptionListRow[] pages = [.. await search.SortedAsync(new(), order, skip: 0, 4), .. await search.SortedAsync(new(), order, skip: 4, 4)];
            Assert.Equal((order, ids), (order, string.Join(' ', pages.Select(row => row.Id))));
        }
    }

    private static SubscriptionListRow Row(string id, Phase phase, int queued, int? oldestMinutes) =>
        new(id, "example.com", phase.ToString(), queued, 0, null, 1, 1) { OldestQueuedAt = oldestMinutes is { } minutes ? Now.AddMinutes(-minutes) : null };
}
