using System.Net;
using System.Net.Sockets;
using Webhook.Delivery;

namespace Webhook.Tests.Delivery;

public sealed class SystemNameResolverTests : IDisposable
{
    private const int NamesAtOnce = 4;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly ManualResetEventSlim _nameServerAnswers = new();
    private readonly SystemNameResolver _names;
    private int _asked;
    private int _onThePool;

    public SystemNameResolverTests() => _names = new SystemNameResolver(Ask, NamesAtOnce);

    public void Dispose()
    {
        _nameServerAnswers.Set();
        _nameServerAnswers.Dispose();
    }

    [Fact]
    public async Task Hanging_lookups_block_neither_the_thread_pool_nor_other_names()
    {
        var silent = Enumerable.Range(0, NamesAtOnce).Select(i => Resolve($"silent-{i}.example")).ToList();
        Assert.Equal([IPAddress.Loopback], await Resolve("well.example"));
        Assert.All(silent, task => Assert.False(task.IsCompleted));
        _nameServerAnswers.Set();
        await Task.WhenAll(silent).WaitAsync(WaitTimeout);
        Assert.Equal(0, _onThePool);
    }

    [Fact]
    public async Task Concurrent_lookups_share_one_query_and_the_result_is_not_cached()
    {
        var first = Resolve("silent.example");
        var second = Resolve("SILENT.example");
        _nameServerAnswers.Set();
        Assert.Same(await first, await second);
        Assert.Equal(1, _asked);
        await Resolve("silent.example");
        Assert.Equal(2, _asked);
    }

    [Fact]
    public async Task Failed_lookup_fails_all_callers_and_is_not_cached()
    {
        for (var time = 1; time <= 2; time++)
        {
            var fault = await Assert.ThrowsAsync<SocketException>(() => Resolve("nobody.example"));
            Assert.Equal(SocketError.HostNotFound, fault.SocketErrorCode);
            Assert.Equal(time, _asked);
        }
    }

    [Fact]
    public async Task Cancelling_one_caller_does_not_affect_the_others()
    {
        using var gaveUp = new CancellationTokenSource();
        var first = _names.ResolveAsync("silent.example", gaveUp.Token);
        var second = Resolve("silent.example");
        await gaveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        _nameServerAnswers.Set();
        Assert.Equal([IPAddress.Loopback], await second);
    }

    [Fact]
    public async Task Lookups_beyond_the_thread_limit_are_queued()
    {
        var all = Enumerable.Range(0, 10 * NamesAtOnce).Select(i => Resolve($"silent-{i}.example")).ToList();
        await Eventually.TrueAsync(() => Volatile.Read(ref _asked) == 2 * NamesAtOnce, "as many are asked as may be");
        _nameServerAnswers.Set();
        Assert.All(await Task.WhenAll(all).WaitAsync(WaitTimeout), answer => Assert.Equal([IPAddress.Loopback], answer));
    }

    [Fact]
    public async Task Idle_threads_exit_and_restart_on_demand()
    {
        var threads = new DedicatedThreadTaskScheduler(2, "test", TimeSpan.FromMilliseconds(1));
        for (var time = 0; time < 3; time++)
        {
            var answers = await Task.WhenAll(Enumerable.Range(1, 3).Select(i => threads.RunAsync(() => i))).WaitAsync(WaitTimeout);
            Assert.Equal([1, 2, 3], answers);
            await Eventually.TrueAsync(() => threads.Count == 0, "all threads have ended");
        }
    }

    private Task<IPAddress[]> Resolve(string host) => _names.ResolveAsync(host, CancellationToken.None).WaitAsync(WaitTimeout);

    private IPAddress[] Ask(string host)
    {
        Interlocked.Increment(ref _asked);
        if (Thread.CurrentThread.IsThreadPoolThread)
        {
            Interlocked.Increment(ref _onThePool);
        }

        if (host.StartsWith("nobody", StringComparison.Ordinal))
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }

        if (host.StartsWith("silent", StringComparison.OrdinalIgnoreCase))
        {
            _nameServerAnswers.Wait();
        }

        return [IPAddress.Loopback];
    }
}
