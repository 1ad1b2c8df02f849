using LinqToDB.Data;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Listing;

public sealed class SharedTotalsTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task One_node_counts_in_each_period_and_all_nodes_get_its_totals(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        await database.EnsureAsync(SharedTotals.Definition);
        // The limit identifies the node that counted.
        var nodes = Enumerable.Range(1, 4).Select(i => Node(database, outboxLimit: 10 * i)).ToList();
        for (var period = 1; period <= 3; period++)
        {
            await new SubscriptionListTable(database).UpsertAsync([ListRows.Row($"id-{period}", 1, 1, "Idle") with { OldestQueuedAt = _clock.Start }]);
            var concurrent = await Task.WhenAll(nodes.Select(node => node.GetAsync(default)));
            var later = await Task.WhenAll(nodes.Select(node => node.GetAsync(default)));
            Assert.Single(concurrent.Concat(later).Where(totals => totals?.Subscriptions == period).DistinctBy(totals => totals!.NearlyFullAt));
            Assert.All(later, totals => Assert.Equal((period, _clock.GetUtcNow() - _clock.Start), (totals!.Undelivered, totals.BacklogAge)));
            Assert.All(later, totals => Assert.Equal(period, totals!.Problems["unknown"]));
            _clock.Advance(SharedTotals.Period);
        }
    }

    [Fact]
    public async Task Counting_continues_after_a_crash_after_a_wrong_clock_and_without_write_access()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.PostgreSql, _folder);
        var node = Node(database, outboxLimit: 10);
        await node.GetAsync(default);
        string[] faults =
        [
            $"UPDATE webhook_totals SET due_at = {_clock.Start.AddSeconds(30).UtcTicks}",
            $"UPDATE webhook_totals SET due_at = {_clock.Start.AddHours(1).UtcTicks}",
            "ALTER TABLE webhook_totals ADD CHECK (false) NOT VALID",
        ];
        foreach (var fault in faults)
        {
            await database.WriteAsync(connection => connection.ExecuteAsync(fault));
            _clock.Advance(TimeSpan.FromSeconds(30));
            Assert.Equal(_clock.GetUtcNow(), (await node.GetAsync(default))!.CountedAt);
        }
    }

    private SharedTotals Node(Database database, int outboxLimit)
    {
        var table = new SubscriptionListTable(database);
        var counter = new SubscriptionListCounter(table, new DeliveryOptions { OutboxLimit = outboxLimit }, _clock);
        return new(database, counter, new SubscriptionListSearch(table, clock: _clock), _clock);
    }
}
