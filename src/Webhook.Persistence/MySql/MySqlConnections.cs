using System.Data.Common;
using LinqToDB.Interceptors;
using MySqlConnector;
using Webhook.Persistence.Hosts;

namespace Webhook.Persistence.MySql;

/// <summary>
/// Configures MySQL and MariaDB connections. As an interceptor, it applies the session settings that our statements rely on,
/// regardless of server defaults. This adds no round trip, because it replaces the driver's connection reset.
/// </summary>
internal sealed class MySqlConnections : ConnectionInterceptor
{
    /// <summary>Connections per node. Seven nodes fit within the server's default limit of 151.</summary>
    private const uint PoolSize = 20;

    /// <summary>
    /// The command timeout in seconds. It is below the journal's <c>call-timeout</c>, so that a write cannot commit after it was
    /// reported as failed.
    /// </summary>
    private const uint CommandTimeout = 15;

    /// <summary>The maximum number of dead pooled connections to skip, for example after a server restart.</summary>
    private const int MaxDeadConnections = 100;

    // autocommit, completion_type: commit each single statement, and never chain transactions.
    // sql_mode: use backslash escapes, and reject values that do not fit.
    // sql_safe_updates, sql_select_limit, sql_big_selects: disable limits meant for interactive use.
    // net_read_timeout and the two executable comments: end the transaction of a node that has gone silent, so that its locks
    // are released. Only MariaDB runs the first comment, and only MySQL the second. MySQL cannot tell an idle transaction from
    // an idle connection, so its timeout is longer than the interval of the health checks, which keep one connection open.
    // READ COMMITTED: each statement sees all earlier commits.
    private const string Settings = """
        SET NAMES utf8mb4, autocommit = 1, completion_type = 0, sql_mode = 'STRICT_TRANS_TABLES,NO_ENGINE_SUBSTITUTION',
          sql_safe_updates = 0, sql_select_limit = 18446744073709551615, sql_big_selects = 1, net_read_timeout = 12
          /*M! , idle_transaction_timeout = 5 */ /*!50700 , wait_timeout = 12 */;
        SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE
        """;

    /// <summary>The total time for a statement including retries, taken from the connection string's command timeout.</summary>
    public static TimeSpan GetTimeout(string connectionString) =>
        TimeSpan.FromSeconds(
            new MySqlConnectionStringBuilder(connectionString).DefaultCommandTimeout is > 0 and var seconds
                ? seconds
                : CommandTimeout);

    /// <summary>Adds a node's defaults for options that the connection string does not set.</summary>
    public static string ApplyDefaults(string connectionString)
    {
        var settings = ApplySharedDefaults(connectionString);
        settings.ConnectionReset = false;
        // This must match the session's sql_mode.
        settings.NoBackslashEscapes = false;
        SetDefault(settings, "Maximum Pool Size", PoolSize);
        SetDefault(settings, "Default Command Timeout", CommandTimeout);
        SetDefault(settings, "Application Name", "webhook");
        return settings.ConnectionString;
    }

    /// <inheritdoc cref="DatabaseEngine.ApplySharedDefaults"/>
    public static MySqlConnectionStringBuilder ApplySharedDefaults(string connectionString)
    {
        var settings = new MySqlConnectionStringBuilder(connectionString);
        if (settings.Server.Contains(',', StringComparison.Ordinal))
        {
            // With the default round robin, some reads would get stale data from a replica.
            SetDefault(settings, "Load Balance", MySqlLoadBalance.FailOver);
        }

        // With a remote server and a CA file, the mode stays unset, which tells MySqlCaFile to be strict.
        if (!IsRemote(settings))
        {
            SetDefault(settings, "SSL Mode", MySqlSslMode.Preferred);
        }
        else if (settings.SslCa.Length == 0)
        {
            SetDefault(settings, "SSL Mode", MySqlSslMode.VerifyFull);
        }

        if (settings.SslMode == MySqlSslMode.VerifyFull)
        {
            // AiaDownloadLimit=0 blocks revocation lists, so the check would fail for every public certificate.
            SetDefault(settings, "SkipCertificateRevocationCheck", true);
        }

        return settings;
    }

    public static bool IsRemote(MySqlConnectionStringBuilder settings) =>
        settings.ConnectionProtocol != MySqlConnectionProtocol.UnixSocket && HostList.HasRemote(settings.Server);

    public static HostList? ListHosts(string connectionString)
    {
        var settings = new MySqlConnectionStringBuilder(connectionString);
        return HostList.Parse(
            settings.Server, isBalanced: settings.LoadBalance != MySqlLoadBalance.FailOver,
            settings.ContainsKey("Connection Timeout") ? (int)settings.ConnectionTimeout : null);
    }

    public static void ClearPool(string connectionString)
    {
        using var connection = new MySqlConnection(connectionString);
        MySqlCaFile.Apply(connection);
        MySqlConnection.ClearPool(connection);
    }

    public override void ConnectionOpened(ConnectionEventData eventData, DbConnection connection) =>
        Task.Run(() => SetUpAsync(connection, CancellationToken.None)).GetAwaiter().GetResult();

    public override Task ConnectionOpenedAsync(
        ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken) =>
        SetUpAsync(connection, cancellationToken);

    private static void SetDefault(MySqlConnectionStringBuilder settings, string keyword, object value)
    {
        if (!settings.ContainsKey(keyword))
        {
            settings[keyword] = value;
        }
    }

    private static async Task SetUpAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        for (var closed = 0; ; closed++)
        {
            try
            {
                await using var command = connection.CreateCommand();
                command.CommandText = Settings;
                await command.ExecuteNonQueryAsync(cancellationToken);
                return;
            }
            catch (MySqlException e) when (MySqlErrors.IsTimeout(e))
            {
                // Otherwise each pooled connection to the silent server would time out in turn.
                await MySqlConnection.ClearPoolAsync((MySqlConnection)connection, CancellationToken.None);
                throw;
            }
            catch (Exception e) when (closed < MaxDeadConnections && DatabaseRetry.IsTransient(e))
            {
                // The server or a proxy closed this idle connection, so take another from the pool. Akka.Persistence.Sql would
                // not retry its own reads. If sending already fails, the driver does not wrap the I/O error.
                await connection.CloseAsync();
                await connection.OpenAsync(cancellationToken);
            }
        }
    }
}
