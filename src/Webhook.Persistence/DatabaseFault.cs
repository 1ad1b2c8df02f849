using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Webhook.Persistence.Sqlite;

namespace Webhook.Persistence;

/// <summary>
/// Describes database errors and how to fix them. Unlike the drivers' messages, these descriptions contain no host names, user
/// names or paths.
/// </summary>
public static class DatabaseFault
{
    /// <summary>MySQL's error code for a transaction that <c>binlog_format=STATEMENT</c> cannot log.</summary>
    private const MySqlErrorCode BinlogStatementUnsupported = (MySqlErrorCode)1665;

    /// <summary>Returns a lower-case description without a final period, for use after a colon.</summary>
    public static string TextOf(Exception failure)
    {
        for (var e = failure; e is not null; e = InnerOf(e))
        {
            if (TryDescribe(e) is { } text)
            {
                return text;
            }
        }

        return failure.GetType().Name;
    }

    /// <summary>Returns the inner exception, or the first inner exception of an <see cref="AggregateException"/>.</summary>
    public static Exception? InnerOf(Exception e) =>
        e is AggregateException aggregate ? aggregate.InnerExceptions.FirstOrDefault() : e.InnerException;

    private static string? TryDescribe(Exception e) =>
        e switch
        {
            PostgresException error => $"{DescribePostgreSql(error)} (SQLSTATE {error.SqlState})",
            SqliteException error => $"{DescribeSqlite(error)} (SQLite's error {error.SqliteErrorCode})",
            MySqlException { ErrorCode: MySqlErrorCode.UnableToConnectToHost } unreachable => DescribeMySqlConnection(
                unreachable.Message),
            MySqlException { ErrorCode: MySqlErrorCode.UnknownError } error
                when error.Message.Contains("GET_LOCK", StringComparison.Ordinal) =>
                "the cluster refuses GET_LOCK, by which one node at a time creates tables; set its pxc_strict_mode to PERMISSIVE "
                    + $"(MySQL's error {error.Number})",
            MySqlException { ErrorCode: > MySqlErrorCode.None } error =>
                $"{DescribeMySql(error.ErrorCode)} (MySQL's error {error.Number})",
            MySqlException broken => DatabaseRetry.IsTooLarge(broken)
                ? DescribeMySql(MySqlErrorCode.PacketTooLarge)
                : "the server did not answer, or its connection broke",
            NpgsqlException { InnerException: null } clientError => DescribeNpgsql(clientError.Message),
            NpgsqlException { InnerException: TimeoutException } timeout => DescribeNpgsql(timeout.Message)
                ?? "the server did not answer in time",
            SocketException unreachable =>
                $"the server cannot be reached ({unreachable.SocketErrorCode}); look at Host and Port, and at what lies between",
            AuthenticationException =>
                "the server and this node did not agree on TLS; look at SSL Mode, and at the server's certificate",
            TimeoutException => "the server did not answer in time",
            _ => null,
        };

    private static string DescribePostgreSql(PostgresException error) =>
        error.SqlState switch
        {
            PostgresErrorCodes.InvalidPassword =>
                "the server does not accept this user with this password; correct Username and Password",
            PostgresErrorCodes.InvalidAuthorizationSpecification =>
                "the server does not let this user in from here; correct Username, or add a line to the server's pg_hba.conf",
            PostgresErrorCodes.InvalidCatalogName => "the server has no database of this name; create it, or correct Database",
            PostgresErrorCodes.InvalidSchemaName =>
                "there is no schema for the tables; create the one that the user's search_path names",
            PostgresErrorCodes.InsufficientPrivilege =>
                $"the user lacks a right, \"{error.MessageText}\"; run the command \"database migrate\" as the role that owns "
                    + "the tables, or grant the right",
            PostgresErrorCodes.ReadOnlySqlTransaction =>
                "the server can only be read, as a standby can; name the primary, or all servers as Host=first,second; if it is "
                    + "the primary, set this user's default_transaction_read_only to off",
            PostgresErrorCodes.LockNotAvailable =>
                "a lock did not become free within this user's lock_timeout; set it to 0 with ALTER ROLE",
            PostgresErrorCodes.QueryCanceled =>
                "the server ended a statement; if it does so again, set this user's statement_timeout to 0 with ALTER ROLE",
            DatabaseRetry.TransactionTimeout =>
                "a transaction took longer than this user's transaction_timeout; set it to 0 with ALTER ROLE",
            PostgresErrorCodes.TooManyConnections =>
                "the server has no connection left; lower Maximum Pool Size, or raise the server's max_connections",
            PostgresErrorCodes.DiskFull => "the server's disk is full",
            PostgresErrorCodes.AdminShutdown or PostgresErrorCodes.CrashShutdown or PostgresErrorCodes.CannotConnectNow =>
                "the server is starting or stopping",
            PostgresErrorCodes.UndefinedTable => "a table is missing; restart the node, or run the command \"database migrate\"",
            PostgresErrorCodes.ProtocolViolation
                when error.MessageText.Contains("startup parameter", StringComparison.Ordinal) =>
                $"the pooler says \"{error.MessageText}\"; leave Options and Search Path out of "
                    + "Webhook:Persistence:ConnectionString, and set them with ALTER ROLE",
            PostgresErrorCodes.ProtocolViolation => "the pooler has no connection to the server",
            _ => "the server refused; its log says more",
        };

    private static string DescribeMySql(MySqlErrorCode code) =>
        code switch
        {
            MySqlErrorCode.AccessDenied =>
                "the server does not accept this user with this password; correct User ID and Password",
            MySqlErrorCode.HostNotPrivileged => "the server lets nobody in from here; create the user for this node's address",
            MySqlErrorCode.UnknownDatabase => "the server has no database of this name; create it, or correct Database",
            MySqlErrorCode.DatabaseAccessDenied =>
                "the user has no right to this database, or there is none of this name; grant the right, or correct Database",
            MySqlErrorCode.TableAccessDenied or MySqlErrorCode.ColumnAccessDenied =>
                "the user lacks a right; run the command \"database migrate\" as a user who may create tables, or grant the "
                    + "right",
            MySqlErrorCode.OptionPreventsStatement or MySqlErrorCode.CannotExecuteInReadOnlyTransaction =>
                "the server can only be read, as a replica can; name the primary",
            MySqlErrorCode.ConnectionCountError or MySqlErrorCode.TooManyUserConnections =>
                "the server has no connection left; lower Maximum Pool Size, or raise the server's max_connections",
            MySqlErrorCode.UserLimitReached => "the user has used up a limit of its account; raise it with ALTER USER",
            MySqlErrorCode.UnknownCommand => "the server takes no statements yet, as a member that joins its cluster",
            MySqlErrorCode.QueryTimeout or DatabaseRetry.StatementTimeout =>
                "a statement took longer than the server allows; raise its max_execution_time (MariaDB: max_statement_time)",
            BinlogStatementUnsupported => "the server's binlog_format is STATEMENT; set it to ROW or MIXED, and restart the node",
            MySqlErrorCode.PacketTooLarge => "the server takes no statement of this size; raise its max_allowed_packet",
            MySqlErrorCode.DiskFull or MySqlErrorCode.RecordFileFull => "the server's disk is full",
            MySqlErrorCode.ServerShutdown or MySqlErrorCode.NormalShutdown => "the server is stopping",
            MySqlErrorCode.NoSuchTable => "a table is missing; restart the node, or run the command \"database migrate\"",
            // MySQL does not log these errors, so the server log would not help.
            _ => "the server refused; its manual explains the error's number",
        };

    /// <summary>MySqlConnector uses one error code for all connection failures, so this matches on the message.</summary>
    private static string DescribeMySqlConnection(string message) =>
        message.Contains("in use", StringComparison.Ordinal)
            ? "no connection of the pool became free in time; raise Maximum Pool Size, if the server has more to give"
        : message.Contains("SSL", StringComparison.Ordinal)
            ? "the server and this node did not agree on TLS; look at SSL Mode, and at the server's certificate"
        : message.Contains("secure connection", StringComparison.Ordinal)
            ? "the server takes the password over TLS only; look at SSL Mode, and at the server's certificate"
        : "the server cannot be reached; look at Server and Port, and at what lies between";

    private static string DescribeSqlite(SqliteException error) => error.SqliteErrorCode switch
    {
        _ when error.SqliteExtendedErrorCode == SqliteConnections.Moved =>
            "the file was deleted or replaced while the node ran; put the right one in its place, and restart the node",
        5 or 6 => "another program holds a lock on the file",
        8 => "the file can only be read; give the user that runs the node the right to write it and its folder",
        10 => "the disk does not read or write; look at the disk, and whether the file is on a network share",
        11 => "the file is damaged; restore a backup",
        13 => "the disk is full",
        14 => "the file cannot be opened; look at its folder and at who may write there",
        26 => "the file is no SQLite database, or is encrypted",
        _ => "the file cannot be used",
    };

    /// <summary>Npgsql has no codes for client-side errors, so this matches on the message.</summary>
    private static string? DescribeNpgsql(string message) =>
        message.Contains("password", StringComparison.OrdinalIgnoreCase)
            ? "the server asks for a password, and the connection string has none; add Password"
        : message.Contains("exhausted", StringComparison.Ordinal)
            ? "no connection of the pool became free in time; raise Maximum Pool Size, if the server has more to give"
        : message.Contains("suitable host", StringComparison.Ordinal) ? "none of the servers is a primary just now"
        : message.Contains("SSL", StringComparison.Ordinal) ? "the server does not offer TLS; look at SSL Mode"
        : null;
}
