using System.Data.Common;
using LinqToDB.Interceptors;
using Npgsql;
using Webhook.Persistence.Hosts;

namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// Configures PostgreSQL connections. As an interceptor, it makes every transaction durable, and sets a timeout on idle
/// transactions: a frozen node's transaction would block the subscription's next owner and then commit when the node resumes.
/// The settings are sent with each statement and are local to the transaction, so they also work behind a pooler.
/// </summary>
internal sealed class PostgreSqlConnections : CommandInterceptor
{
    /// <summary>
    /// Pooled connections per node. With their heartbeats, four nodes use 84 of PostgreSQL's default 100.
    /// </summary>
    public const int PoolSize = 20;

    /// <summary>
    /// The command timeout in seconds. It is below the journal's <c>call-timeout</c>, so that a write cannot commit after it was
    /// reported as failed.
    /// </summary>
    public const int CommandTimeout = 15;

    /// <summary>Prefixes every statement, so that Pgpool-II routes it to the primary instead of a lagging standby.</summary>
    public const string PrimaryHint = "/*NO LOAD BALANCE*/ ";

    /// <summary>The timeout must be below <see cref="WriteGate.Lease"/>, after which a node can be evicted.</summary>
    private const string SetIdleTimeout = "SET LOCAL idle_in_transaction_session_timeout = '5s';\n";

    /// <summary>Follows the statement, because callers read only the first result.</summary>
    private const string SetDurableCommit = $"\n;{PrimaryHint}SELECT {DurableCommit.Settings}";

    /// <summary>The total time for a statement including retries, taken from the connection string's command timeout.</summary>
    public static TimeSpan GetTimeout(string connectionString) =>
        TimeSpan.FromSeconds(
            new NpgsqlConnectionStringBuilder(connectionString).CommandTimeout is > 0 and var seconds ? seconds : CommandTimeout);

    public static ConnectionSlots CreateSlots(string connectionString) =>
        new(new NpgsqlConnectionStringBuilder(connectionString).MaxPoolSize);

    /// <summary>
    /// Adds a node's defaults for options that the connection string does not set. None of them needs session state, so they
    /// work behind a pooler.
    /// </summary>
    public static string ApplyDefaults(string connectionString)
    {
        var settings = ApplySharedDefaults(connectionString);
        // PostgreSqlStatements prepares statements itself when that is safe.
        settings.MaxAutoPrepare = 0;
        SetDefault(settings, "Maximum Pool Size", PoolSize);
        SetDefault(settings, "Command Timeout", CommandTimeout);
        SetDefault(settings, "Application Name", "webhook");
        return settings.ToString();
    }

    /// <inheritdoc cref="DatabaseEngine.ApplySharedDefaults"/>
    public static NpgsqlConnectionStringBuilder ApplySharedDefaults(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        // We never change session state. Behind a pooler, a reset would discard other clients' settings.
        SetDefault(settings, "No Reset On Close", true);
        // Npgsql would try Kerberos first and print an error if that library is missing, as it is in the container image.
        SetDefault(settings, "GSS Encryption Mode", GssEncryptionMode.Disable);
        if (HostList.HasRemote(settings.Host))
        {
            SetDefault(settings, "SSL Mode", SslMode.VerifyFull);
        }

        if (settings.Host?.Contains(',', StringComparison.Ordinal) == true)
        {
            // For ReadOnlyDatabase, which leaves the choice of the host to Npgsql.
            SetDefault(settings, "Target Session Attributes", "Primary");
        }

        return settings;
    }

    public static HostList? ListHosts(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        return HostList.Parse(settings.Host, settings.LoadBalanceHosts, IsSet(settings, "Timeout") ? settings.Timeout : null);
    }

    public static string UseHost(string connectionString, Primary primary)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString) { Host = primary.Host };
        // Npgsql rejects this option for a single host.
        settings.Remove("Target Session Attributes");
        if (primary.HasShortTimeout)
        {
            // A statement that times out fails only once its cancel request has connected, or has used up this timeout.
            settings.Timeout = (int)PrimarySelector.ShortTimeout.TotalSeconds;
        }

        return settings.ToString();
    }

    /// <summary>Npgsql has no codes for client-side errors, so this matches on the message.</summary>
    public static bool IsPoolExhausted(Exception failure) =>
        failure is NpgsqlException && failure.Message.Contains("exhausted", StringComparison.Ordinal);

    public static void ClearPool(string connectionString)
    {
        using var connection = new NpgsqlConnection(connectionString);
        NpgsqlConnection.ClearPool(connection);
    }

    public override DbCommand CommandInitialized(CommandEventData eventData, DbCommand command)
    {
        var statement = $"{IndexPlans.PrefixFor(command.CommandText)}{PrimaryHint}{command.CommandText}";
        command.CommandText = eventData.DataConnection.Transaction is null
            ? statement
            : $"{SetIdleTimeout}{statement}{SetDurableCommit}";
        TextSanitizer.Sanitize(command.Connection, command.Parameters);
        return command;
    }

    private static void SetDefault(NpgsqlConnectionStringBuilder settings, string keyword, object value)
    {
        if (!IsSet(settings, keyword))
        {
            settings[keyword] = value;
        }
    }

    private static bool IsSet(NpgsqlConnectionStringBuilder settings, string keyword) =>
        settings.Keys.Cast<string>().Contains(keyword, StringComparer.Ordinal);
}
