using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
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
/// <param name="hosts">The connection string's hosts.</param>
/// <param name="probe">Fails unless the host is the primary. Must not block.</param>
/// <param name="clock">Measures the timeouts.</param>
/// <param name="log">Gets each host's error while no host is usable.</param>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and others may still hold its token.")]
internal sealed partial class PrimarySelector(HostList hosts, Func<string, Task> probe, TimeProvider clock, Func<ILogger> log)
{
    /// <summary>How long to wait for a host before another one is used.</summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Limits how often a host is checked, since each check opens a connection.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>When a slow primary is checked again, so that it gets the short timeout back.</summary>
    private static readonly TimeSpan SlowRecheckInterval = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, string> _faults = new(StringComparer.Ordinal);
    private Task<Primary>? _search;
    private long _searchedAt;
    private string? _lastHost;

    /// <summary>Null until a host is found, and while only a former primary is available.</summary>
    private volatile Primary? _primary;

    private volatile CancellationTokenSource _replaced = new();

    /// <summary>Cancelled when another host becomes the primary.</summary>
    public CancellationToken Replaced => _replaced.Token;

    public bool HasExplicitTimeout => hosts.ExplicitTimeout is not null;

    /// <summary>Why each host is unusable, in the order of the list. Empty once a host has passed its check.</summary>
    public IEnumerable<string> Faults => hosts.Names.Select(host => _faults.GetValueOrDefault(host)).OfType<string>();

    /// <exception cref="DbException">No host is available and writable.</exception>
    public async ValueTask<Primary> GetAsync(CancellationToken cancellationToken)
    {
        if (_primary is not { } primary)
        {
            return await GetOrStartSearch().WaitAsync(cancellationToken);
        }

        if (!primary.HasShortTimeout && !HasExplicitTimeout
            && clock.GetElapsedTime(Volatile.Read(ref _searchedAt)) > SlowRecheckInterval)
        {
            Recheck();
        }

        return primary;
    }

    /// <summary>Checks in the background whether the primary has changed. Call this when a statement fails.</summary>
    public void Recheck() => _ = GetOrStartSearch();

    /// <summary>Calls <see cref="Recheck"/> periodically until disposed, because a silent host is slow to fail.</summary>
    public IDisposable RecheckWhileWaiting() => clock.CreateTimer(_ => Recheck(), null, ShortTimeout, ShortTimeout);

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

    private static bool HasResponded(Task<Check> check) => check is { IsCompleted: true, Result.HasResponded: true };

    private static bool IsFormerPrimary(Task<Check> check) =>
        check is { IsCompleted: true, Result.Failure: OlderTimelineException };

    /// <summary>A server's own error says most. That a standby is read-only says more than that the primary is down.</summary>
    private static Exception ChooseFailure(IEnumerable<Check> checks) =>
        checks.OrderByDescending(check => check.HasResponded).ThenBy(check => check.Failure is NoPrimaryException)
            .First().Failure!;

    private Task<Primary> GetOrStartSearch()
    {
        lock (_lock)
        {
            if (_search is null || (_search.IsCompleted && clock.GetElapsedTime(_searchedAt) >= CheckInterval))
            {
                Volatile.Write(ref _searchedAt, clock.GetTimestamp());
                _search = SearchAsync();
            }

            return _search;
        }
    }

    /// <summary>Checks all hosts concurrently, each with the full timeout. Within the short one, the order decides.</summary>
    /// <remarks>All callers share the search, so it must not continue on the first caller's context.</remarks>
    private async Task<Primary> SearchAsync()
    {
        string[] names = [.. hosts.Names.OrderBy(name => name != _lastHost)];
        var checks = Array.ConvertAll(names, CheckAsync);
        var firstChecks = Task.WhenAll(checks);
        var shortTimeout = Task.Delay(hosts.ExplicitTimeout ?? ShortTimeout, clock);
        foreach (var check in checks)
        {
            await Task.WhenAny(check, shortTimeout).ConfigureAwait(false);
            if (HasPassed(check))
            {
                return Select(await check);
            }
        }

        // The current host stays in use, because its open connections may still work. But if only a former primary responds,
        // statements must fail with that explanation.
        var hasFoundFormerPrimary = checks.Any(IsFormerPrimary);
        var isCurrentHostLost = !HasResponded(checks[0]) || IsFormerPrimary(checks[0]);
        if (hasFoundFormerPrimary && isCurrentHostLost)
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

            RecordFaults(checks);
            if (isLastRound)
            {
                throw ChooseFailure(await firstChecks);
            }

            // A standby can be promoted while a silent host uses up its timeout.
            await ((Task)firstChecks).WaitAsync(CheckInterval, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            RecordFaults(checks);
            checks = [.. checks.Select((check, i) => check.IsCompleted && !HasPassed(check) ? CheckAsync(names[i]) : check)];
        }
    }

    /// <summary>Statements report only the current host's error, which hides why no other host has replaced it.</summary>
    private void RecordFaults(Task<Check>[] checks)
    {
        foreach (var check in checks)
        {
            if (check is not { IsCompleted: true, Result: { Host: var host, Failure: { } failure } })
            {
                continue;
            }

            var fault = failure is NoPrimaryException ? "the server is read-only" : DatabaseFault.Describe(failure);
            if (_faults.GetValueOrDefault(host) != fault)
            {
                _faults[host] = fault;
                LogUnusable(log(), host, fault);
            }
        }
    }

    private Primary Select(Check check)
    {
        _faults.Clear();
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
        var startedAt = clock.GetTimestamp();
        try
        {
            await probe(host).ConfigureAwait(false);
            return new Check(host, clock.GetElapsedTime(startedAt), Failure: null);
        }
        catch (Exception e)
        {
            return new Check(host, clock.GetElapsedTime(startedAt), e);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Cannot use the database server {Host}: {Fault}. Still looking for a primary.")]
    private static partial void LogUnusable(ILogger logger, string host, string fault);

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
