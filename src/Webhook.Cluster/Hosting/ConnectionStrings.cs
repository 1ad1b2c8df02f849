using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Webhook.Cluster.Hosting.Options;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Resolves and validates the configured connection string.</summary>
internal static class ConnectionStrings
{
    private const string DefaultFile = "./data/webhook.db";

    /// <summary>Returns the connection string that is used to open the database.</summary>
    public static string Resolve(PersistenceOptions options) =>
        options.Provider == DatabaseProvider.Sqlite ? ResolveSqlite(options) : options.ConnectionString!;

    /// <summary>Applies the default SQLite file and expands a leading <c>~</c> in its path.</summary>
    private static string ResolveSqlite(PersistenceOptions options)
    {
        var text = new SqliteConnectionStringBuilder(OrDefault(options.ConnectionString));
        text.DataSource = HomePath.Expand(text.DataSource);
        return text.ToString();
    }

    /// <summary>Returns the folder of the SQLite file; null for a database server.</summary>
    public static string? FolderPath(PersistenceOptions options) => Path.GetDirectoryName(FilePath(options));

    /// <summary>Returns the full path of the SQLite file; null for a database server.</summary>
    public static string? FilePath(PersistenceOptions options) =>
        options.Provider == DatabaseProvider.Sqlite
            ? Path.GetFullPath(new SqliteConnectionStringBuilder(ResolveSqlite(options)).DataSource)
            : null;

    // compat: 0.3
    /// <summary>
    /// Returns the SQLite file that version 0.3.0 would use with <paramref name="configuration"/>, if that file exists. That
    /// version did not expand <c>~</c> and did not read <c>appsettings.json</c> from the working directory.
    /// </summary>
    public static string? FindVersion030File(IConfiguration configuration)
    {
        var section = configuration.GetSection($"{WebhookOptions.Section}:{nameof(WebhookOptions.Persistence)}");
        if ((section[nameof(PersistenceOptions.Provider)] ?? DatabaseProvider.Sqlite) != DatabaseProvider.Sqlite)
        {
            return null;
        }

        try
        {
            var file = Path.GetFullPath(
                new SqliteConnectionStringBuilder(OrDefault(section[nameof(PersistenceOptions.ConnectionString)])).DataSource);
            return File.Exists(file) ? file : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static string OrDefault(string? connectionString) =>
        string.IsNullOrWhiteSpace(connectionString) ? $"Data Source={DefaultFile}" : connectionString;

    /// <summary>
    /// Returns a validation error, or null if the connection string is valid. The error never quotes the connection string.
    /// </summary>
    public static string? Validate(PersistenceOptions options)
    {
        try
        {
            return options.Provider switch
            {
                DatabaseProvider.Sqlite => Validate(new SqliteConnectionStringBuilder(ResolveSqlite(options))),
                _ when string.IsNullOrWhiteSpace(options.ConnectionString) => $"is missing. {options.Provider} requires it.",
                DatabaseProvider.PostgreSql => new NpgsqlConnectionStringBuilder(options.ConnectionString).Host is null
                    ? "has no host. Include at least Host=…;Database=…;Username=…."
                    : null,
                _ => Validate(new MySqlConnectionStringBuilder(options.ConnectionString!)),
            };
        }
        catch (Exception e) when (e is ArgumentException or FormatException or InvalidOperationException)
        {
            return $"is malformed. Use keyword=value pairs that {options.Provider} supports, separated by semicolons.";
        }
    }

    /// <summary>
    /// Returns the connection string options that would enable verification of the server's certificate. Returns null if
    /// verification is already enabled or the database is local.
    /// </summary>
    public static string? MissingTlsOptions(PersistenceOptions options)
    {
        switch (options.Provider)
        {
            case DatabaseProvider.PostgreSql:
                var postgres = new NpgsqlConnectionStringBuilder(options.ConnectionString);
                return postgres.SslMode < SslMode.VerifyCA && !IsLocal(postgres.Host!)
                    ? "SSL Mode=VerifyFull (and Root Certificate=PATH for a private CA)"
                    : null;
            case DatabaseProvider.MySql:
                var mySql = new MySqlConnectionStringBuilder(options.ConnectionString!);
                return mySql.SslMode < MySqlSslMode.VerifyCA && !IsLocal(mySql.Server)
                    ? "SSL Mode=VerifyFull (and SSL CA=PATH for a private CA)"
                    : null;
            default:
                return null;
        }
    }

    /// <summary>
    /// Whether all comma-separated <paramref name="hosts"/> are local. A host may have a port or be a Unix socket path.
    /// </summary>
    private static bool IsLocal(string hosts) =>
        hosts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .All(host =>
                host[0] is '/' or '@' || LoopbackHost.Is(host) || LoopbackHost.Is(host.Split(host[0] == '[' ? ']' : ':')[0]));

    private static bool IsInMemory(SqliteConnectionStringBuilder text) =>
        text.Mode == SqliteOpenMode.Memory
        || text.DataSource.Contains(":memory:", StringComparison.OrdinalIgnoreCase)
        || (
            text.DataSource.StartsWith("file:", StringComparison.OrdinalIgnoreCase)
            && text.DataSource.Contains("mode=memory", StringComparison.OrdinalIgnoreCase))
        || (text.TryGetValue("Vfs", out var system) && $"{system}".Equals("memdb", StringComparison.OrdinalIgnoreCase));

    private static string? Validate(MySqlConnectionStringBuilder text) =>
        text.Server.Length == 0 || text.Database.Length == 0
            ? "has no server or no database. Include at least Server=…;Database=…;User ID=…."
            : null;

    private static string? Validate(SqliteConnectionStringBuilder text) =>
        text.DataSource.Length == 0 ? "has no file path. Use a value such as Data Source=./data/webhook.db."
        : IsInMemory(text) ? "specifies an in-memory database, which would lose events. Use a file."
        : text.DataSource.StartsWith("file:", StringComparison.OrdinalIgnoreCase)
            ? "specifies a URI. Use a plain file path, such as Data Source=./data/webhook.db."
        : text.Password.Length > 0
            ? "has a password, but this SQLite build does not support encryption. Remove Password; use disk encryption instead."
        : text.Mode == SqliteOpenMode.ReadOnly ? "opens the database read-only. Remove Mode."
        : text.Cache == SqliteCacheMode.Shared ? "enables the shared cache, in which writers do not wait for locks. Remove Cache."
        : null;
}
