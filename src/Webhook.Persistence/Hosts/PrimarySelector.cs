using System.Data.Common;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Persistence.Hosts;

/// <summary>The host that gets all statements.</summary>
/// <param name="Host">One entry of the connection string's list.</param>
/// <param name="HasShortTimeout">False if the host is slow to connect, or if the operator has set the timeout.</param>
internal sealed record Primary(string Host, bool HasShortTimeout);

/// <summary>
/// Finds the writable server among several hosts, and stays with it until it fails. The drivers' own failover does not cope with
/// a silent host: Npgsql waits its whole timeout for that host again and again, and MySqlConnector never gets past it.
/// </summary>
/// <param name="engine">The kind of database.</param>
/// <param name="connectionString">The connection string with all hosts.</param>
/// <param name="hosts">Its hosts.</param>
/// <param name="timelines">Rules out former PostgreSQL primaries.</param>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and others may still hold its token.")]
internal sealed class PrimarySelector(DatabaseEngine engine, string connectionString, HostList hosts, TimelineGuard? timelines)
{
    /// <summary>How long to wait for a host before another one is used.</summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Limits how often a host is checked, since each check opens a connection.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>When a slow primary is checked again, so that it gets the short timeout back.</summary>
    private static readonly TimeSpan SlowRecheckInterval = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private Task<Primary>? _search;
    private long _searchedAt;
    private string? _lastHost;

    /// <summary>Null until a host is found, and while only a former primary is available.</summary>
    private volatile Primary? _primary;

    private volatile CancellationTokenSource _replaced = new();

    /// <summary>Cancelled when another host becomes the primary.</summary>
    public CancellationToken Replaced => _replaced.Token;

    public bool HasExplicitTimeout => hosts.ExplicitTimeout is not null;

    /// <exception cref="DbException">No host is available and writable.</exception>
    public async ValueTask<Primary> GetAsync(CancellationToken cancellationToken)
    {
        if (_primary is not { } primary)
        {
            return await GetOrStartSearch().WaitAsync(cancellationToken);
        }

        if (!primary.HasShortTimeout && !HasExplicitTimeout
            && Stopwatch.GetElapsedTime(Volatile.Read(ref _searchedAt)) > SlowRecheckInterval)
        {
            Recheck();
        }

        return primary;
    }

    /// <summary>Checks in the background whether the primary has changed. Call this when a statement fails.</summary>
    public void Recheck() => _ = GetOrStartSearch();

    /// <summary>Calls <see cref="Recheck"/> periodically until disposed, because a silent host is slow to fail.</summary>
    public IDisposable RecheckWhileWaiting() => new Timer(_ => Recheck(), null, ShortTimeout, ShortTimeout);

    /// <summary>
    /// Runs one try of an idempotent write, and stops waiting for it once another host is the primary. As after a broken
    /// connection, the try may still commit, so it must share no state with the next try.
    /// </summary>
    /// <exception cref="TimeoutException">The primary was replaced.</exception>
    public async Task<T> AbandonIfReplacedAsync<T>(Func<Task<T>> write, CancellationToken cancellationToken)
    {
        await GetAsync(cancellationToken);
        var replaced = Replaced;
        try
        {
            return await write().WaitAsync(replaced);
        }
        catch (OperationCanceledException) when (replaced.IsCancellationRequested)
        {
            throw new TimeoutException("The primary was replaced before it responded.");
        }
    }

    private static bool HasPassed(Task<Check> check) => check is { IsCompleted: true, Result.Failure: null };

    /// <summary>A server's own error says most. That a standby is read-only says more than that the primary is down.</summary>
    private static Exception ChooseFailure(IEnumerable<Check> checks) =>
        checks.OrderByDescending(check => check.HasResponded).ThenBy(check => check.Failure is NoPrimaryException)
            .First().Failure!;

    private Task<Primary> GetOrStartSearch()
    {
        lock (_lock)
        {
            if (_search is null || (_search.IsCompleted && Stopwatch.GetElapsedTime(_searchedAt) >= CheckInterval))
            {
                Volatile.Write(ref _searchedAt, Stopwatch.GetTimestamp());
                _search = Task.Run(SearchAsync);
            }

            return _search;
        }
    }

    /// <summary>Checks all hosts concurrently, each with the full timeout. Within the short one, the order decides.</summary>
    private async Task<Primary> SearchAsync()
    {
        string[] names = [.. hosts.Names.OrderBy(name => name != _lastHost)];
        var checks = Array.ConvertAll(names, CheckAsync);
        var firstChecks = Task.WhenAll(checks);
        var shortTimeout = Task.Delay(hosts.ExplicitTimeout ?? ShortTimeout);
        foreach (var check in checks)
        {
            await Task.WhenAny(check, shortTimeout);
            if (HasPassed(check))
            {
                return Select(await check);
            }
        }

        // The current host stays in use, because its open connections may still work. But if only a former primary responds,
        // statements must fail with that explanation.
        if (checks.Any(check => check is { IsCompleted: true, Result.Failure: OlderTimelineException })
            && checks[0] is not { IsCompleted: true, Result: { HasResponded: true, Failure: not OlderTimelineException } })
        {
            _primary = null;
        }

        while (true)
        {
            var isLastRound = firstChecks.IsCompleted;
            if (Array.Find(checks, HasPassed) is { } passed)
            {
                return Select(await passed);
            }

            if (isLastRound)
            {
                throw ChooseFailure(await firstChecks);
            }

            // A standby can be promoted while a silent host uses up its timeout.
            await Task.WhenAny(firstChecks, Task.Delay(CheckInterval));
            checks = [.. checks.Select((check, i) => check.IsCompleted && !HasPassed(check) ? CheckAsync(names[i]) : check)];
        }
    }

    private Primary Select(Check check)
    {
        var primary = new Primary(check.Host, HasShortTimeout: !HasExplicitTimeout && check.Duration < ShortTimeout);
        var isReplacement = _lastHost is not null && _lastHost != check.Host;
        _lastHost = check.Host;
        _primary = primary;
        if (isReplacement)
        {
            var replaced = _replaced;
            _replaced = new CancellationTokenSource();
            // Drivers block in their cancellation callbacks.
            _ = replaced.CancelAsync();
        }

        return primary;
    }

    private async Task<Check> CheckAsync(string host)
    {
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            await using var connection = engine.CreateUnpooledConnection(
                engine.UseHost(connectionString, new Primary(host, HasShortTimeout: false)));
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = engine.IsWritableQuery;
            if (!Convert.ToBoolean(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture))
            {
                throw new NoPrimaryException();
            }

            await (timelines?.ThrowIfOlderAsync(connection) ?? Task.CompletedTask);
            return new Check(host, Stopwatch.GetElapsedTime(startedAt), Failure: null);
        }
        catch (Exception e)
        {
            return new Check(host, Stopwatch.GetElapsedTime(startedAt), e);
        }
    }

    private sealed record Check(string Host, TimeSpan Duration, Exception? Failure)
    {
        public bool HasResponded => Failure is NoPrimaryException or OlderTimelineException or DbException { SqlState: not null };
    }
}

/// <summary>The hosts that responded are read-only. Transient, because a standby may be promoted.</summary>
internal sealed class NoPrimaryException() : DbException("None of the listed servers is currently a primary.")
{
    public override bool IsTransient => true;
}
