using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

public sealed class PrimarySelectorTests : IDisposable
{
    private static readonly Server Writable = new(0.1);
    private static readonly Server Slow = new(5);
    private static readonly Server Standby = new(0.1, new NoPrimaryException());
    private static readonly Server Former = new(0.1, new OlderTimelineException());
    private static readonly Server Dead = new(0.1, new SocketException((int)SocketError.ConnectionRefused));
    private static readonly Server Silent = new(15, new TimeoutException());
    private static readonly Server NoLogin = new(0.1, new PostgresException("", "", "", PostgresErrorCodes.InvalidPassword));

    private readonly FakeTimeProvider _clock = new();
    private readonly LogLines _log = [];
    private Server[] _servers = [];
    private int _probes;

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Any_three_hosts_give_the_first_quick_primary_within_the_short_timeout_or_else_a_slow_primary_or_an_error()
    {
        Server[] kinds = [Writable, Slow, Standby, Former, Dead, Silent, NoLogin];
        foreach (var servers in from a in kinds from b in kinds from c in kinds select new[] { a, b, c })
        {
            var search = Search(Create(servers));
            Advance(3.1);
            if (servers.Contains(Writable))
            {
                Assert.Equal(new Primary($"{Array.IndexOf(servers, Writable)}", HasShortTimeout: true), ResultOf(search));
                continue;
            }

            Advance(12);
            if (servers.Contains(Slow))
            {
                var slow = servers.Index().Where(s => s.Item == Slow);
                Assert.Contains(ResultOf(search), slow.Select(s => new Primary($"{s.Index}", HasShortTimeout: false)));
                continue;
            }

            var mostTelling = servers.FirstOrDefault(s => s == NoLogin || s == Former)
                ?? servers.FirstOrDefault(s => s == Standby, servers[0]);
            Assert.Same(mostTelling.Failure, search.Exception?.InnerException);
        }
    }

    [Fact]
    public void Current_primary_is_kept_when_an_earlier_host_returns()
    {
        var selector = Start(Dead, Writable);
        var replaced = selector.Replaced;
        Change(selector, Writable, Writable);
        Assert.Equal("1", ResultOf(Search(selector)).Host);
        Assert.False(replaced.IsCancellationRequested);
    }

    [Fact]
    public async Task Waiting_write_is_abandoned_within_a_second_of_a_promotion()
    {
        var selector = Start(Writable, Standby);
        _servers = [Silent, Standby];
        using var rechecks = selector.RecheckWhileWaiting();
        var write = selector.AbandonIfReplacedAsync(() => new TaskCompletionSource<int>().Task, default);
        Advance(8);
        Assert.False(write.IsCompleted);

        _servers = [Silent, Writable];
        Advance(1);

        Assert.Equal("1", ResultOf(Search(selector)).Host);
        await Assert.ThrowsAsync<TimeoutException>(() => write);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Login_that_the_new_primary_rejects_is_logged_once_and_reported_until_it_works(bool isSilent)
    {
        var selector = Start(Writable, Standby);
        Assert.Empty(_log);
        for (var i = 0; i < 5; i++)
        {
            Change(selector, isSilent ? Silent : Dead, NoLogin);
            Assert.Contains(selector.Faults, fault => fault.Contains("authentication", StringComparison.Ordinal));
        }

        Assert.Single(_log, line => line.Contains("1: authentication", StringComparison.Ordinal));
        Assert.Equal("0", ResultOf(Search(selector)).Host);
        Change(selector, Dead, Writable);
        Assert.Empty(selector.Faults);
    }

    [Fact]
    public void Statements_fail_with_the_reason_if_only_a_former_primary_responds()
    {
        var selector = Start(Dead, Writable);
        Change(selector, Former, Dead);
        var search = Search(selector);
        Advance(1);
        Assert.IsType<OlderTimelineException>(search.Exception?.InnerException);
    }

    [Fact]
    public void Slow_primary_gets_the_short_timeout_back_once_it_is_quick()
    {
        var selector = Start(Slow, Standby);
        _servers = [Writable, Standby];
        Advance(20);
        Assert.False(ResultOf(Search(selector)).HasShortTimeout);
        Advance(1);
        Assert.True(ResultOf(Search(selector)).HasShortTimeout);
    }

    [Fact]
    public void Explicit_timeout_replaces_the_short_timeout()
    {
        var search = Search(Create([Slow, Writable], TimeSpan.FromSeconds(10)));
        Advance(6);
        Assert.Equal(new Primary("0", HasShortTimeout: false), ResultOf(search));
    }

    [Fact]
    public void Failing_statements_probe_each_host_at_most_twice_a_second()
    {
        var selector = Create([Dead, Dead]);
        for (var i = 0; i < 10; i++)
        {
            selector.Recheck();
            Advance(0.1);
        }

        Assert.Equal(4, _probes);
    }

    private static Task<Primary> Search(PrimarySelector selector)
    {
        using var inline = new InlineContinuations();
        return selector.GetAsync(default).AsTask();
    }

    private static Primary ResultOf(Task<Primary> search)
    {
        Assert.True(search.IsCompleted, "the search has ended");
        return search.Result;
    }

    private PrimarySelector Create(Server[] servers, TimeSpan? timeout = null)
    {
        _servers = servers;
        string[] names = [.. servers.Select((_, i) => $"{i}")];
        return new PrimarySelector(new HostList(names, timeout), ProbeAsync, _clock, () => _log);

        async Task ProbeAsync(string host)
        {
            _probes++;
            var server = _servers[Array.IndexOf(names, host)];
            await Task.Delay(TimeSpan.FromSeconds(server.Seconds), _clock).ConfigureAwait(false);
            if (server.Failure is { } failure)
            {
                throw failure;
            }
        }
    }

    private PrimarySelector Start(params Server[] servers)
    {
        var selector = Create(servers);
        Change(selector, servers);
        return selector;
    }

    private void Change(PrimarySelector selector, params Server[] servers)
    {
        _servers = servers;
        selector.Recheck();
        Advance(6);
    }

    private void Advance(double seconds)
    {
        using var inline = new InlineContinuations();
        for (var step = 0; step < Math.Round(seconds * 10); step++)
        {
            _clock.Advance(TimeSpan.FromMilliseconds(100));
        }
    }

    /// <summary>Without xunit's context, continuations run inside the timers' callbacks, so nothing is left to await.</summary>
    private sealed class InlineContinuations : IDisposable
    {
        private readonly SynchronizationContext? _context = SynchronizationContext.Current;

        public InlineContinuations() => SynchronizationContext.SetSynchronizationContext(null);

        public void Dispose() => SynchronizationContext.SetSynchronizationContext(_context);
    }

    private sealed record Server(double Seconds, Exception? Failure = null);
}
