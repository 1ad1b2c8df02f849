using System.Data.Common;
using System.Diagnostics;
using System.Net.Sockets;
using MySqlConnector;
using Npgsql;

namespace Webhook.Persistence;

/// <summary>Retries database operations after transient errors, so that a brief outage does not restart actors.</summary>
internal static class DatabaseRetry
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinTryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>MariaDB's error code for a killed connection. MySQL just closes the connection.</summary>
    private const MySqlErrorCode ConnectionKilled = (MySqlErrorCode)1927;

    /// <summary>MariaDB's error code for a statement timeout. MySQL uses <c>QueryTimeout</c>.</summary>
    public const MySqlErrorCode StatementTimeout = (MySqlErrorCode)1969;

    /// <summary>A Group Replication conflict: another member committed first.</summary>
    private const MySqlErrorCode RolledBackByGroup = (MySqlErrorCode)3101;

    /// <summary>PostgreSQL's SQLSTATE for <c>transaction_timeout</c>.</summary>
    public const string TransactionTimeout = "25P04";

    /// <summary>PostgreSQL's SQLSTATE for <c>idle_in_transaction_session_timeout</c>.</summary>
    private const string IdleInTransaction = "25P03";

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
            // With multiple hosts, Npgsql reports either that no host is the primary, or a separate error for each host.
            NpgsqlException { InnerException: null } noHost
                when noHost.Message.Contains("suitable host", StringComparison.Ordinal) =>
                true,
            NpgsqlException { InnerException: AggregateException perHost } => perHost.InnerExceptions.Any(IsTransient),
            MySqlException error => error.IsTransient
                || error.ErrorCode switch
                {
                    // MySqlConnector has no error code for a broken connection.
                    MySqlErrorCode.None => error.InnerException is not null && !IsTooLarge(error),
                    MySqlErrorCode.ServerShutdown
                    or MySqlErrorCode.NormalShutdown
                    or MySqlErrorCode.QueryInterrupted
                    or MySqlErrorCode.QueryTimeout
                    or StatementTimeout
                    or ConnectionKilled => true,
                    MySqlErrorCode.CommandTimeoutExpired
                    or MySqlErrorCode.TooManyUserConnections
                    or MySqlErrorCode.UserLimitReached
                    or MySqlErrorCode.OptionPreventsStatement
                    or MySqlErrorCode.CannotExecuteInReadOnlyTransaction => true,
                    // A Galera node returns UnknownCommand while it is joining its cluster.
                    MySqlErrorCode.CheckRead or RolledBackByGroup or MySqlErrorCode.UnknownCommand => true,
                    _ => false,
                },
            DbException other => other.IsTransient,
            // MySqlConnector lets some network errors through unwrapped.
            _ => failure is SocketException or IOException or TimeoutException,
        };

    /// <summary>
    /// Whether a statement exceeded <c>max_allowed_packet</c>. The server usually just closes the connection, and only the
    /// driver's message gives the reason.
    /// </summary>
    public static bool IsTooLarge(MySqlException error) =>
        error.ErrorCode == MySqlErrorCode.PacketTooLarge
        || (error.ErrorCode == MySqlErrorCode.None && error.Message.Contains("max_allowed_packet", StringComparison.Ordinal));

    /// <summary>
    /// Runs <paramref name="work"/> with exponential backoff until it succeeds, fails permanently or times out.
    /// </summary>
    /// <param name="work">An idempotent operation. Receives the remaining time.</param>
    /// <param name="timeout">The total time for all tries.</param>
    /// <param name="cancellationToken">Cancels the retries.</param>
    public static async Task<T> RunAsync<T>(Func<TimeSpan, Task<T>> work, TimeSpan timeout, CancellationToken cancellationToken)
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
                when (IsTransient(e) && !cancellationToken.IsCancellationRequested
                    && Stopwatch.GetElapsedTime(startedAt) + delay < timeout)
            {
                await Task.Delay(delay, cancellationToken);
            }
        }
    }

    private static TimeSpan NextDelay(TimeSpan delay) =>
        delay < MinDelay ? MinDelay
        : delay * 2 < MaxDelay ? delay * 2
        : MaxDelay;
}
