using CsCheck;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Persistence;
using static Webhook.Tests.Subscriptions.Listing.ListRows;

namespace Webhook.Tests.Subscriptions.Listing;

[HasSystemTests]
public sealed class SubscriptionListTableTests : IAsyncLifetime, IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Database _database;

    public SubscriptionListTableTests() => _database = _folder.OpenDatabase();

    public Task InitializeAsync() => DatabaseSchema.CreateAsync(_database, []);

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Rows_round_trip_exactly()
    {
        var row = Row("A.b-1", 2, 7, "Waiting") with
        {
            DueAt = new DateTimeOffset(2026, 1, 2, 3, 4, 5, 678, TimeSpan.FromHours(2)),
            LastError = "The endpoint answered 500."
        };
        var table = new SubscriptionListTable(_database);
        await table.UpsertAsync([row]);
        var read = Assert.Single(await new SubscriptionListSearch(table).PageAsync(new SubscriptionListFilter(), after: null, before: null, 10));
        Assert.Equal(row with { DueAt = row.DueAt!.Value.ToUniversalTime() }, read);
        Assert.Equal(TimeSpan.Zero, read.DueAt!.Value.Offset);
    }

    [Fact]
    public async Task Rows_are_listed_by_id_in_ordinal_order_in_pages_and_by_phase()
    {
        var table = new SubscriptionListTable(_database);
        string[] ids = ["b", "a", "B", "A", "a-1", "a_1", "a.1", "10", "9"];
        await table.UpsertAsync([.. ids.Select(id => Row(id, 1, 1, char.IsLower(id[0]) ? "Idle" : "Paused"))]);
        var listed = new List<string>();
        while (await new SubscriptionListSearch(table)
            .PageAsync(new SubscriptionListFilter(), after: listed.LastOrDefault(), before: null, 2) is { Count: > 0 } page)
        {
            listed.AddRange(page.Select(r => r.Id));
        }

        Assert.Equal(ids.Order(StringComparer.Ordinal), listed);
        Assert.Equal(
            ["10", "9", "A", "B"],
            (await new SubscriptionListSearch(table)
                .PageAsync(new SubscriptionListFilter("Paused"), after: null, before: null, 100)).Select(r => r.Id));
        Assert.Equal(
            new Dictionary<string, PhaseCount> { ["Idle"] = new(5, 5, 0), ["Paused"] = new(4, 4, 0) },
            (await new SubscriptionListCounter(table, new DeliveryOptions(), TimeProvider.System).CountAsync()).Phases);
    }

    [Fact]
    [SystemTest]
    public async Task Older_row_never_replaces_a_newer_row_regardless_of_order_and_batching()
    {
        var rows = Gen.Select(Gen.Int[0, 2], Gen.Int[1, 3], Gen.Long[1, 4], Gen.Int[0, 1000])
            .Select(t => Row($"id-{t.Item1}", t.Item2, t.Item3, "Idle") with { Undelivered = t.Item4 });
        foreach (var (run, batches) in rows.Array[1, 6].Array[1, 6].Array[60].Seeded().Single().Index())
        {
            var prefix = $"{run}-";
            var table = new SubscriptionListTable(_database);
            var newest = new Dictionary<string, SubscriptionListRow>();
            foreach (var batch in batches.Select(b => b.Select(r => r with { Id = prefix + r.Id }).ToArray()))
            {
                await table.UpsertAsync(batch);
                foreach (var row in batch)
                {
                    var isOlder = newest.TryGetValue(row.Id, out var kept)
                        && (row.Generation, row.Record).CompareTo((kept.Generation, kept.Record)) < 0;
                    newest[row.Id] = isOlder ? kept! : row;
                }
            }

            var page = await new SubscriptionListSearch(table).PageAsync(new(), after: prefix, before: null, 1000);
            Assert.Equal(
                newest.Values.OrderBy(r => r.Id, StringComparer.Ordinal),
                page.Where(r => r.Id.StartsWith(prefix, StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task Concurrent_table_creation_and_writes_succeed()
    {
        var writers = Enumerable.Range(0, 8).Select(writer => Task.Run(async () =>
        {
            var table = new SubscriptionListTable(_database);
            for (var i = 1; i <= 10; i++)
            {
                await table.UpsertAsync([.. Enumerable.Range(0, 20).Select(id => Row($"{id}", writer, i, "Idle"))]);
            }
        }));
        await Task.WhenAll(writers);
        var rows = await new SubscriptionListSearch(new SubscriptionListTable(_database))
            .PageAsync(new SubscriptionListFilter(), after: null, before: null, 100);
        Assert.Equal(20, rows.Count);
        Assert.All(rows, r => Assert.Equal((7, 10L), (r.Generation, r.Record)));
    }
}
