using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Runs the database calls of the join and heartbeat loops. A call that fails or times out returns the default value, and the
/// loop's next iteration retries it.
/// </summary>
internal sealed partial class MembershipCalls(Database database, TimeProvider clock, ILogger<MembershipCalls> log)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DatabaseTimeout = TimeSpan.FromSeconds(5);

    private long? _warnedAt;

    public Task<bool> TryAsync(Func<CancellationToken, Task> work, CancellationToken stopping) => TryAsync(
        async token =>
        {
            await work(token);
            return true;
        },
        stopping);

    public Task<T?> TryAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken stopping) =>
        TryAsync(work, DatabaseTimeout, stopping);

    public async Task<T?> TryAsync<T>(Func<CancellationToken, Task<T>> work, TimeSpan limit, CancellationToken stopping)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeout.CancelAfter(limit);
        try
        {
            var result = await work(timeout.Token).WaitAsync(timeout.Token);
            // A commit that is cancelled while it waits for a synchronous standby reports success.
            timeout.Token.ThrowIfCancellationRequested();
            _warnedAt = null;
            return result;
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            if (_warnedAt is not { } last || clock.GetElapsedTime(last) >= WarningInterval)
            {
                _warnedAt = clock.GetTimestamp();
                LogFault(database.Describe(e));
            }
        }
        catch (Exception)
        {
            // The caller has given up, so the result no longer matters.
        }

        return default;
    }

    [LoggerMessage(LogLevel.Warning, "Failed to read or write the member table: {Fault}. Will retry.")]
    private partial void LogFault(string fault);
}
