using System.Data.Common;
using System.Diagnostics;
using System.Net.Sockets;
using MySqlConnector;
using Npgsql;
using Webhook.Persistence.MySql;

namespace Webhook.Persistence;

/// <summary>Retries database operations after transient errors, so that a brief outage does not restart actors.</summary>
internal static class DatabaseRetry
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinTryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>PostgreSQL's SQLSTATE for <c>transaction_timeout</c>.</summary>
    public const string TransactionTimeout = "25P04";

    /// <summary>PostgreSQL's SQLSTATE for <c>idle_in_transaction_session_timeout</c>.</summary>
    public const string IdleInTransaction = "25P03";

    /// <summary>
    /// Whether a retry may succeed: the connection was closed, the server is restarting or failing over, there was a deadlock,
    /// or the server is out of connections.
    /// </summary>
    public static bool IsTransient(Exception failure) =>
        failure switch
        {
            PostgresException error => error.SqlState switch
            {
                // Retrying does not fix a disk I/O error.
                PostgresErrorCodes.IoError => false,
                // PgBouncer returns ProtocolViolation when it has lost its server connection.
                PostgresErrorCodes.QueryCanceled
                or PostgresErrorCodes.ReadOnlySqlTransaction
                or PostgresErrorCodes.IdleSessionTimeout
                or IdleInTransaction
                or TransactionTimeout
                or PostgresErrorCodes.ProtocolViolation => true,
                _ => error.IsTransient,
            },
            MySqlException error => MySqlErrors.IsTransient(error),
            DbException other => other.IsTransient,
            // MySqlConnector lets some network errors through unwrapped.
            _ => failure is SocketException or IOException or TimeoutException,
        };

    /// <summary>
    /// Runs <paramref name="work"/> with exponential backoff until it succeeds, fails permanently or times out.
    /// </summary>
    /// <param name="work">An idempotent operation. Receives the remaining time.</param>
    /// <param name="timeout">The total time for all tries.</param>
    /// <param name="onFailure">Called for each try that fails.</param>
    /// <param name="cancellationToken">Cancels the retries.</param>
    public static async Task<T> RunAsync<T>(
        Func<TimeSpan, Task<T>> work, TimeSpan timeout, Action<Exception> onFailure, CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        // The first retry is immediate: usually an idle connection was closed, and the driver has now cleared its pool.
        for (var delay = TimeSpan.Zero; ; delay = NextDelay(delay))
        {
            try
            {
                var remaining = timeout - Stopwatch.GetElapsedTime(startedAt);
                return await work(remaining > MinTryTimeout ? remaining : MinTryTimeout);
            }
            catch (Exception e)
            {
                onFailure(e);
                if (!IsTransient(e) || cancellationToken.IsCancellationRequested
                    || Stopwatch.GetElapsedTime(startedAt) + delay >= timeout)
                {
                    throw;
                }

                await Task.Delay(delay, cancellationToken);
            }
        }
    }

    private static TimeSpan NextDelay(TimeSpan delay) =>
        delay < MinDelay ? MinDelay
        : delay * 2 < MaxDelay ? delay * 2
        : MaxDelay;
}
