using System.Text.RegularExpressions;
using MySqlConnector;

namespace Webhook.Persistence.MySql;

/// <summary>
/// Classifies the errors of MySQL and MariaDB by number, because the driver has no names for the newer ones. The server's
/// <c>perror</c> tool explains each number.
/// </summary>
internal static class MySqlErrors
{
    /// <summary>Since 8.0.24, MySQL sends this error before it closes an idle connection.</summary>
    public const MySqlErrorCode IdleTimeout = (MySqlErrorCode)4031;

    public const MySqlErrorCode OfflineMode = (MySqlErrorCode)3032;

    /// <summary>MariaDB's error code for a statement timeout. MySQL uses <c>QueryTimeout</c>.</summary>
    public const MySqlErrorCode StatementTimeout = (MySqlErrorCode)1969;

    /// <summary>The driver's own list has only deadlocks, lock timeouts and failures to connect.</summary>
    public static bool IsTransient(MySqlException error) =>
        error.IsTransient
        || IsReadOnly(error.ErrorCode)
        || error.ErrorCode is IdleTimeout or OfflineMode or StatementTimeout or MySqlErrorCode.CommandTimeoutExpired
        || error.Number switch
        {
            // The driver has no number for a broken connection.
            0 => error.InnerException is not null && !IsTooLarge(error),
            // The connection was aborted or killed (MariaDB: 1927), or the server failed to read from it or write to it.
            1152 or 1184 or 1927 or 3169 or (>= 1158 and <= 1161) => true,
            // The server is shutting down, or is a Galera node that is joining its cluster (1047).
            1047 or 1053 or 1077 => true,
            // The statement was interrupted or timed out.
            1317 or 3024 => true,
            // The server is out of memory, threads or transaction slots, or the user has reached a limit.
            1037 or 1041 or 1135 or 1637 or 1203 or 1226 => true,
            // A conflict with another transaction, a schema change or a named lock.
            1020 or 1412 or 1689 or 3058 => true,
            // Group Replication: a conflict, or the member is leaving its group or the primary is changing.
            3100 or 3101 or (>= 3781 and <= 3783) or (>= 3796 and <= 3799) or 4094 => true,
            _ => false,
        };

    /// <summary>Whether the client gave up waiting for the server.</summary>
    public static bool IsTimeout(Exception failure) =>
        failure is TimeoutException or MySqlException { ErrorCode: MySqlErrorCode.CommandTimeoutExpired };

    /// <summary>Whether the server (1290, 1836), the transaction (1792) or the schema (3989) is read-only.</summary>
    public static bool IsReadOnly(MySqlErrorCode code) => (int)code is 1290 or 1836 or 1792 or 3989;

    /// <summary>Whether the account is locked (3118; MariaDB: 4151), or its password has expired.</summary>
    public static bool IsAccountBlocked(MySqlErrorCode code) => (int)code is 3118 or 4151 or 1820 or 1862;

    /// <summary>A failed write of another file, such as the binary log, has the system's ENOSPC (28) in its message.</summary>
    public static bool IsDiskFull(MySqlException error) =>
        error.ErrorCode is MySqlErrorCode.DiskFull or MySqlErrorCode.RecordFileFull
        || (error.Number is 3 or 1026 or 1030 && Regex.IsMatch(error.Message, @"(Errcode|errno|error):? 28\b"));

    /// <summary>
    /// Whether a statement exceeded <c>max_allowed_packet</c>. The server usually just closes the connection, and only the
    /// driver's message gives the reason.
    /// </summary>
    public static bool IsTooLarge(MySqlException error) =>
        error.ErrorCode == MySqlErrorCode.PacketTooLarge
        || (error.ErrorCode == MySqlErrorCode.None && error.Message.Contains("max_allowed_packet", StringComparison.Ordinal));
}
