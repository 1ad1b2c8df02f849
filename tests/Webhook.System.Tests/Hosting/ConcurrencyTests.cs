using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using static Webhook.Tests.Subscriptions.Listing.ListRows;

namespace Webhook.Tests.Hosting;

[Trait("Category", "Gate")]
public sealed class ConcurrencyTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Concurrent_database_users_share_an_SQLite_file_without_lock_errors()
    {
        await using var node = await TestNode.StartAsync(_folder.Path);
        await node.AddAsync("0", 1);
        using var directory = new SubscriptionDirectory(node.Database);
        var table = new SubscriptionListTable(node.Database);
        var reader = new JournalReader(node.Database, pageSize: 10);

        var journal = Enumerable.Range(0, 50).Select(id => Repeat(40, _ => node.AddAsync($"{id}", 1)));
        var summaries = Repeat(10, i => table.UpsertAsync([.. Enumerable.Range(0, 200).Select(id => Row($"{id}", 1, i, "Idle"))]));
        var lookups = Repeat(200, async i => Assert.False(await directory.ExistsAsync($"unknown-{i}", CancellationToken.None)));
        var reads = Repeat(200, async _ => await reader.ReadAsync(new("0", 1, long.MaxValue)).GetAsyncEnumerator().MoveNextAsync());

        await Task.WhenAll([.. journal, summaries, lookups, reads]);
        Assert.Equal(41 + 1, await node.AddAsync("0", 1));
        Assert.Equal(200, (await new SubscriptionListSearch(table).PageAsync(new SubscriptionListFilter(), after: null, before: null, 1000)).Count);
    }

    private static async Task Repeat(int times, Func<int, Task> work)
    {
        for (var i = 1; i <= times; i++)
        {
            await work(i);
        }
    }
}
