using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.MySql;
using Webhook.Persistence.PostgreSql;
using Webhook.Persistence.Sqlite;

namespace Webhook.Persistence;

/// <summary>
/// Describes database errors and how to fix them. Unlike the drivers' messages, these descriptions contain no host names, user
/// names or paths.
/// </summary>
public static class DatabaseFault
{
    /// <summary>MySQL error code for a transaction that <c>binlog_format=STATEMENT</c> cannot log.</summary>
    private const MySqlErrorCode BinlogStatementUnsupported = (MySqlErrorCode)1665;

    private const int SqliteFull = 13;

    private const string NeedsMigration = "a column or table is missing; run \"database migrate\"";

    private const string NoPrimary = "none of the listed servers is currently a primary";

    /// <summary>Returns a lower-case description without a final period, for use after a colon.</summary>
    public static string Describe(Exception failure)
    {
        for (var e = failure; e is not null; e = GetInner(e))
        {
            if ((DatabaseTls.Describe(e) ?? TryDescribe(e)) is { } text)
            {
                return text;
            }
        }

        return failure.GetType().Name;
    }

    /// <summary>Whether <paramref name="failure"/> means that a table or column is missing, or may not be used.</summary>
    public static bool IsSchemaError(Exception failure) => failure switch
    {
        PostgresException error => error.SqlState
            is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedColumn
                or PostgresErrorCodes.InsufficientPrivilege,
        MySqlException error => error.ErrorCode
            is MySqlErrorCode.NoSuchTable or MySqlErrorCode.BadFieldError or MySqlErrorCode.TableAccessDenied
                or MySqlErrorCode.ColumnAccessDenied,
        // SQLite has one error code for all invalid statements.
        SqliteException error => error.Message.Contains("no such ", StringComparison.Ordinal)
            || error.Message.Contains("has no column", StringComparison.Ordinal),
        _ => false,
    };

    /// <summary>
    /// Whether PostgreSQL or PgBouncer refused an unencrypted login. With <c>SSL Mode=Prefer</c>, Npgsql repeats a failed login
    /// without TLS, and this error hides the first.
    /// </summary>
    public static bool IsRefusedWithoutTls(Exception failure) =>
        failure is PostgresException { SqlState: "28000" or PostgresErrorCodes.ProtocolViolation } error
        && Regex.IsMatch(error.MessageText, "no encryption|SSL off|SSL (connection is )?required|connection is insecure");

    internal static bool IsDiskFull(Exception failure) =>
        failure is PostgresException { SqlState: PostgresErrorCodes.DiskFull } or SqliteException { SqliteErrorCode: SqliteFull }
        || (failure is MySqlException error && MySqlErrors.IsDiskFull(error));

    /// <summary>Returns the inner exception, or the first inner exception of an <see cref="AggregateException"/>.</summary>
    public static Exception? GetInner(Exception e) =>
        e is AggregateException aggregate ? aggregate.InnerExceptions.FirstOrDefault() : e.InnerException;

    private static string? TryDescribe(Exception e) =>
        e switch
        {
            PostgresException error => $"{DescribePostgreSql(error)} (SQLSTATE {error.SqlState})",
            OlderTimelineException =>
                "the server is on an older timeline than this node has already used, as a former primary is after a failover; "
                    + "fence that server, or restart the nodes after a deliberate restore",
            NoPrimaryException => NoPrimary,
            UnconfirmedCommitException =>
                "the synchronous standby did not confirm a commit; start the standby, or correct synchronous_standby_names",
            WriteGateException held => held.Reason,
            SqliteException error => $"{DescribeSqlite(error)} (SQLite error {error.SqliteErrorCode})",
            MySqlException { ErrorCode: MySqlErrorCode.UnableToConnectToHost } unreachable => DescribeMySqlConnection(
                unreachable.Message),
            MySqlException { ErrorCode: MySqlErrorCode.UnknownError } error
                when error.Message.Contains("GET_LOCK", StringComparison.Ordinal) =>
                "GET_LOCK is prohibited, but is needed to create tables; set pxc_strict_mode to PERMISSIVE "
                    + $"(MySQL error {error.Number})",
            MySqlException error when MySqlErrors.IsDiskFull(error) => $"the server's disk is full (MySQL error {error.Number})",
            MySqlException { ErrorCode: > MySqlErrorCode.None } error =>
                $"{DescribeMySql(error.ErrorCode)} (MySQL error {error.Number})",
            StatementTooLargeException => DescribeMySql(MySqlErrorCode.PacketTooLarge),
            MySqlException broken => MySqlErrors.IsTooLarge(broken)
                ? DescribeMySql(MySqlErrorCode.PacketTooLarge)
                : "the server did not respond, or the connection was lost",
            NpgsqlException { InnerException: null } clientError => DescribeNpgsql(clientError.Message),
            NpgsqlException { InnerException: TimeoutException } timeout => DescribeNpgsql(timeout.Message)
                ?? "timed out waiting for the server",
            EndOfStreamException or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown } =>
                "the server or a proxy closed the connection; see its log, and check whether this machine is overloaded",
            SocketException unreachable =>
                $"cannot connect to the server ({unreachable.SocketErrorCode}); check Host, Port and any firewall",
            AuthenticationException => "TLS handshake failed; check SSL Mode and the server's certificate",
            TimeoutException or OperationCanceledException => "timed out waiting for the server",
            _ => null,
        };

    private static string DescribePostgreSql(PostgresException error) =>
        error.SqlState switch
        {
            PostgresErrorCodes.InvalidPassword =>
                "authentication failed; check Username and Password",
            _ when IsRefusedWithoutTls(error) =>
                "authentication failed; check Username and Password, then the server's pg_hba.conf; to see the server's exact "
                    + "reason, require TLS with SSL Mode=Require (in a URL, sslmode=require)",
            PostgresErrorCodes.InvalidAuthorizationSpecification =>
                "this user is not allowed to connect; check Username, the role's LOGIN attribute and the server's pg_hba.conf",
            PostgresErrorCodes.InvalidCatalogName => "the database does not exist; create it, or check the Database option",
            PostgresErrorCodes.InvalidSchemaName =>
                "the schema does not exist; create the schema named in the user's search_path",
            PostgresErrorCodes.InsufficientPrivilege =>
                $"insufficient privileges, \"{error.MessageText}\"; run \"database migrate\" as the role that owns "
                    + "the tables, or grant the privilege",
            PostgresErrorCodes.ReadOnlySqlTransaction =>
                "the server is read-only; connect to the primary, or list all servers as Host=first,second; if this is "
                    + "the primary, set the user's default_transaction_read_only to off",
            PostgresErrorCodes.LockNotAvailable =>
                "timed out waiting for a lock; set the user's lock_timeout to 0 with ALTER ROLE",
            PostgresErrorCodes.QueryCanceled =>
                "the server cancelled a statement; if this recurs, set the user's statement_timeout to 0 with ALTER ROLE",
            DatabaseRetry.TransactionTimeout =>
                "a transaction timed out; set the user's transaction_timeout to 0 with ALTER ROLE",
            DatabaseRetry.IdleInTransaction =>
                "this process stalled during a transaction, which ends after 5 idle seconds; give it more CPU, and retry",
            PostgresErrorCodes.TooManyConnections =>
                "too many connections; lower Maximum Pool Size, or raise the server's max_connections",
            PostgresErrorCodes.DiskFull => "the server's disk is full",
            PostgresErrorCodes.AdminShutdown or PostgresErrorCodes.CrashShutdown or PostgresErrorCodes.CannotConnectNow =>
                "the server is starting up or shutting down",
            PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedColumn => NeedsMigration,
            PostgresErrorCodes.ProtocolViolation
                when error.MessageText.Contains("startup parameter", StringComparison.Ordinal) =>
                $"the connection pooler returned \"{error.MessageText}\"; remove Options and Search Path from "
                    + "Webhook:Persistence:ConnectionString, and set them with ALTER ROLE",
            PostgresErrorCodes.ProtocolViolation => "the connection pooler cannot reach the server",
            _ => "the server returned an error; see its log for details",
        };

    private static string DescribeMySql(MySqlErrorCode code) =>
        code switch
        {
            MySqlErrorCode.AccessDenied =>
                "authentication failed; check User ID and Password",
            _ when MySqlErrors.IsAccountBlocked(code) => "the user is locked, or its password has expired; use ALTER USER",
            MySqlErrorCode.HostNotPrivileged => "this host is not allowed to connect; create the user for this node's IP address",
            MySqlErrorCode.UnknownDatabase => "the database does not exist; create it, or check the Database option",
            MySqlErrorCode.DatabaseAccessDenied =>
                "access to the database was denied, or it does not exist; grant access, or check the Database option",
            MySqlErrorCode.TableAccessDenied or MySqlErrorCode.ColumnAccessDenied =>
                "insufficient privileges; run \"database migrate\" as a user who can create tables, or grant the privilege",
            _ when MySqlErrors.IsReadOnly(code) => "the server is read-only; connect to the primary",
            MySqlErrors.OfflineMode => "the server is in offline mode; connect to the primary, or turn offline_mode off",
            MySqlErrors.IdleTimeout => "the connection was idle beyond wait_timeout; check whether this machine is overloaded",
            MySqlErrorCode.ConnectionCountError or MySqlErrorCode.TooManyUserConnections =>
                "too many connections; lower Maximum Pool Size, or raise the server's max_connections",
            MySqlErrorCode.UserLimitReached => "the user exceeded a resource limit; raise the limit with ALTER USER",
            MySqlErrorCode.UnknownCommand => "the server is not ready; it may still be joining its cluster",
            MySqlErrorCode.QueryTimeout or MySqlErrors.StatementTimeout =>
                "a statement timed out; raise the server's max_execution_time (MariaDB: max_statement_time)",
            BinlogStatementUnsupported => "the server's binlog_format is STATEMENT; set it to ROW or MIXED, and restart the node",
            MySqlErrorCode.PacketTooLarge => "a statement is too large; raise the server's max_allowed_packet",
            MySqlErrorCode.ServerShutdown or MySqlErrorCode.NormalShutdown => "the server is shutting down",
            MySqlErrorCode.NoSuchTable or MySqlErrorCode.BadFieldError => NeedsMigration,
            // MySQL does not log these errors, so the server log would not help.
            _ => "the server returned an error; look up the code in its manual",
        };

    /// <summary>MySqlConnector uses one error code for all connection failures, so this matches on the message.</summary>
    private static string DescribeMySqlConnection(string message) =>
        message.Contains("in use", StringComparison.Ordinal)
            ? "the connection pool is exhausted; raise Maximum Pool Size if the server allows more connections"
        : message.Contains("SSL", StringComparison.Ordinal)
            ? "TLS handshake failed; check SSL Mode, the SSL CA file and the server's certificate"
        : message.Contains("secure connection", StringComparison.Ordinal)
            ? "the server requires TLS for authentication; check SSL Mode and the server's certificate"
        : "cannot connect to the server; check Server, Port and any firewall";

    private static string DescribeSqlite(SqliteException error) => error.SqliteErrorCode switch
    {
        _ when error.SqliteExtendedErrorCode == SqliteConnections.Moved =>
            "the file was deleted or replaced while the node was running; restore the correct file and restart the node",
        _ when IsSchemaError(error) => NeedsMigration,
        5 or 6 => "the file is locked by another process",
        8 => "the file is read-only; give the node's user write access to the file and its directory",
        10 => "disk I/O error; check the disk, and make sure the file is not on a network share",
        11 => "the file is corrupt; restore a backup",
        SqliteFull => "the disk is full",
        14 => "the file cannot be opened; check that its directory exists and is writable",
        26 => "the file is not a SQLite database, or is encrypted",
        _ => "the file cannot be used",
    };

    /// <summary>Npgsql has no codes for client-side errors, so this matches on the message.</summary>
    private static string? DescribeNpgsql(string message) =>
        message.Contains("password", StringComparison.OrdinalIgnoreCase)
            ? "the server requires a password; add Password to the connection string"
        : message.Contains("exhausted", StringComparison.Ordinal)
            ? "the connection pool is exhausted; raise Maximum Pool Size if the server allows more connections"
        : message.Contains("suitable host", StringComparison.Ordinal) ? NoPrimary
        : message.Contains("SSL", StringComparison.Ordinal) ? "TLS handshake failed; check SSL Mode"
        : null;
}
