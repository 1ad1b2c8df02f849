using Webhook.Cluster.Actors;

namespace Webhook.Tests.Actors;

[HasSystemTests]
public sealed class SubscriptionDirectoryTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Only_subscriptions_with_records_exist_and_creation_is_visible_immediately()
    {
        await using var node = await TestNode.StartAsync(_folder.Path);
        using var directory = new SubscriptionDirectory(node.Database);
        await node.AddAsync("first", 1);
        Assert.False(await directory.ExistsAsync("a", CancellationToken.None));
        await node.AddAsync("a", 1);
        Assert.True(await directory.ExistsAsync("a", CancellationToken.None));
        Assert.False(await directory.ExistsAsync("A", CancellationToken.None));
        Assert.False(await directory.ExistsAsync("a'; DROP TABLE journal; --", CancellationToken.None));
        Assert.True(await directory.ExistsAsync("first", CancellationToken.None));
        await DeletedRecords.WriteAsync(node.System, "subscription-emptied");
        Assert.True(await directory.ExistsAsync("emptied", CancellationToken.None), "a subscription with only deleted records still exists");
    }

    [Fact]
    [SystemTest]
    public async Task Lookups_made_during_a_query_share_the_next_query()
    {
        var queries = new List<string[]>();
        var first = new TaskCompletionSource();
        using var directory = new SubscriptionDirectory(async (ids, _) =>
        {
            queries.Add(ids);
            await first.Task;
            return [.. ids.Where(id => id.EndsWith('0'))];
        });
        // On a busy machine, 900 continuations can take many seconds in xUnit's synchronization context.
        var lookups = await Task.Run(
            () => Enumerable.Range(0, 900).Select(i => directory.ExistsAsync($"{i % 300}", default).AsTask()).ToList());
        var several = directory.FindAsync(["10", "11", "20"]);
        first.SetResult();
        Assert.Equal(Enumerable.Range(0, 900).Select(i => i % 10 == 0), await Task.WhenAll(lookups).WaitAsync(Timeout));
        Assert.Equal(["10", "20"], (await several.WaitAsync(Timeout)).Order());
        Assert.Equal([1, 300], queries.Select(ids => ids.Length));
    }

    [Fact]
    public async Task Overload_and_database_errors_fail_the_lookup_instead_of_reporting_not_found()
    {
        // No journal has been started on this file: its tables are missing.
        var database = _folder.OpenDatabase();
        using var missing = new SubscriptionDirectory(database);
        await Assert.ThrowsAnyAsync<System.Data.Common.DbException>(() => missing.ExistsAsync("a", CancellationToken.None).AsTask());

        var answer = new TaskCompletionSource<HashSet<string>>();
        using var directory = new SubscriptionDirectory((_, _) => answer.Task, maxWaiting: 10);
        var asked = directory.FindAsync(["first"]);
        var waiting = directory.FindAsync([.. Enumerable.Range(0, 10).Select(i => $"{i}")]);
        await Assert.ThrowsAsync<TimeoutException>(() => directory.ExistsAsync("one more", CancellationToken.None).AsTask());
        answer.SetResult([]);
        Assert.Empty(await asked.WaitAsync(Timeout));
        Assert.Empty(await waiting.WaitAsync(Timeout));
        Assert.False(await directory.ExistsAsync("one more", CancellationToken.None));
    }

    [Fact]
    public async Task Cached_ids_need_no_query_and_the_cache_is_bounded()
    {
        using var directory = new SubscriptionDirectory((_, _) => throw new TimeoutException("It does not answer."), maxRemembered: 2);
        directory.Remember("a");
        directory.Remember("b");
        Assert.True(await directory.ExistsAsync("a", CancellationToken.None));
        directory.Remember("c");
        await Assert.ThrowsAsync<TimeoutException>(() => directory.ExistsAsync("a", CancellationToken.None).AsTask());
        Assert.True(await directory.ExistsAsync("c", CancellationToken.None));
    }

    [Fact]
    public async Task Cancelled_lookup_is_not_queried()
    {
        var queries = new List<string[]>();
        var first = new TaskCompletionSource();
        using var directory = new SubscriptionDirectory(async (ids, _) =>
        {
            queries.Add(ids);
            await first.Task;
            return [];
        });
        using var gone = new CancellationTokenSource();
        var asked = directory.FindAsync(["first"]);
        var given = directory.ExistsAsync("given up", gone.Token).AsTask();
        var last = directory.FindAsync(["last"]);
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => given);
        first.SetResult();
        await Task.WhenAll(asked, last).WaitAsync(Timeout);
        Assert.Equal(["subscription-first", "subscription-last"], queries.SelectMany(ids => ids));
    }

    [Fact]
    public async Task Disposing_cancels_pending_lookups()
    {
        var directory = new SubscriptionDirectory(async (_, stop) =>
        {
            await Task.Delay(System.Threading.Timeout.Infinite, stop);
            return [];
        });
        Task[] waiting = [directory.FindAsync(["a"]), directory.FindAsync(["b"])];
        directory.Dispose();
        Assert.All(waiting, one => Assert.ThrowsAnyAsync<OperationCanceledException>(() => one.WaitAsync(Timeout)).Wait(Timeout));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => directory.ExistsAsync("c", CancellationToken.None).AsTask());
    }
}
