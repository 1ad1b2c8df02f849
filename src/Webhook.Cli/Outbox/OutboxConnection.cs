using System.CommandLine;
using System.Data.Common;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Webhook.Outbox;
using Webhook.Persistence;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.MySql;

namespace Webhook.Cli;

/// <summary>The service's database, as the outbox commands reach it.</summary>
internal sealed class OutboxConnection(
    string kind, DatabaseEngine engine, SqlDialect dialect, string connectionString, Func<string, DbConnection> connect)
{
    private const string Variable = "WEBHOOK_OUTBOX_DATABASE";

    /// <summary>Polling would otherwise keep reusing a read-only connection, such as one to a former primary.</summary>
    private const string Lifetime = "Connection Lifetime=15";

    private const string Forms =
        "a URL such as postgres://user:password@host/database, mysql://user:password@host/database or sqlite:path, or a "
        + "semicolon-separated connection string with Host= (PostgreSQL), Server= (MySQL) or Data Source= (SQLite)";

    /// <summary>The environment variable is not the option's default value, because help prints defaults.</summary>
    public static readonly Option<string?> Option = new("--database")
    {
        Description = $"Your service's database (environment variable: {Variable}): {Forms}",
    };

    public SqlDialect Dialect => dialect;

    private bool IsUrl { get; init; }

    /// <summary>Includes the kind of database, which is only inferred from a connection string's keywords.</summary>
    public string Description => $"{kind} {engine.DescribeLocation(connectionString)}";

    /// <inheritdoc cref="Parse"/>
    public static OutboxConnection From(ParseResult parsed) =>
        Parse(parsed.GetValue(Option) ?? EnvironmentValue.Read(Variable) ?? "");

    /// <exception cref="InvalidSettingsException">The database is missing or invalid.</exception>
    public static OutboxConnection Parse(string text)
    {
        try
        {
            var url = DatabaseUrl.Parse(text, Environment.GetEnvironmentVariable);
            if (url?.Ignored is [_, ..] ignored)
            {
                Console.Error.WriteLine($"Ignoring these parameters of the database URL: {string.Join(", ", ignored)}.");
            }

            if (url is { UsesSystemCas: true })
            {
                // Npgsql would trust only the file that this variable names, even if it is "system".
                Environment.SetEnvironmentVariable("PGSSLROOTCERT", null);
            }

            var settings = new DbConnectionStringBuilder { ConnectionString = url?.ConnectionString ?? text };
            DatabaseEngine.CheckSeparators(settings.ConnectionString);
            if (url?.Provider == DatabaseProvider.MySql || settings.ContainsKey("Server"))
            {
                return ForMySql(settings.ConnectionString, isUrl: url is not null);
            }

            return settings.ContainsKey("Host")
                ? ForPostgreSql(settings.ConnectionString, isUrl: url is not null)
                : ForSqlite(settings.ConnectionString);
        }
        catch (Exception e) when (e is ArgumentException or FormatException or InvalidOperationException or OverflowException)
        {
            // The drivers' messages quote the value.
            throw new InvalidSettingsException($"The database is missing or invalid. Set {Variable} or --database to {Forms}.");
        }
    }

    public DbConnection Create() => connect(connectionString);

    /// <inheritdoc cref="DatabaseTls.FindFaultAsync"/>
    public Task<string?> FindTlsFaultAsync() => DatabaseTls.FindFaultAsync(engine, connectionString, connect, IsUrl);

    public OutboxTable CreateTable(TimeSpan keep, ILogger log)
    {
        var primary = PrimaryOpener.Create(engine, connectionString, connect, log);
        return new OutboxTable(Create, keep, async (connection, cancellation) =>
        {
            try
            {
                await (primary?.OpenAsync(connection, cancellation) ?? connection.OpenAsync(cancellation));
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                // The outbox would take a DbException for a missing table, and wait for two more timeouts.
                throw new IOException($"Failed to connect to the {Description}: {Explain(e)}.");
            }
        });
    }

    /// <summary>Returns the driver's message and its root cause, without a final period.</summary>
    public static string QuoteDriver(Exception failure) => string.Join(
        ". ", new[] { failure, failure.GetBaseException() }.Select(e => e.Message.Split('\n')[0].TrimEnd('.', '\r')).Distinct());

    private string Explain(Exception failure) => failure switch
    {
        _ when DatabaseFault.IsRefusedWithoutTls(failure) => DatabaseFault.Describe(failure),
        _ when DatabaseTls.Describe(failure, IsUrl) is { } fault => fault,
        // A PostgreSQL server waits for the client's greeting, and a MySQL client for the server's.
        MySqlException when failure.Message.Contains("Connect Timeout", StringComparison.Ordinal) =>
            $"{QuoteDriver(failure)}. If this is a PostgreSQL server, use a postgres:// URL, or Host= instead of Server=",
        _ => QuoteDriver(failure),
    };

    private static OutboxConnection ForPostgreSql(string connectionString, bool isUrl)
    {
        var engine = DatabaseEngine.Get(DatabaseProvider.PostgreSql);
        var settings = engine.ApplySharedDefaults($"{Lifetime};{connectionString}");
        return new("PostgreSQL", engine, SqlDialect.PostgreSql, settings, text => new NpgsqlConnection(text)) { IsUrl = isUrl };
    }

    private static OutboxConnection ForMySql(string connectionString, bool isUrl)
    {
        var engine = DatabaseEngine.Get(DatabaseProvider.MySql);
        var (settings, validate) = MySqlCaFile.Extract(engine.ApplySharedDefaults($"{Lifetime};{connectionString}"), isUrl);
        return new(
            "MySQL", engine, SqlDialect.MySql, settings,
            text => new MySqlConnection(text) { RemoteCertificateValidationCallback = validate })
        {
            IsUrl = isUrl,
        };
    }

    /// <summary>A mistyped path must not create an empty database, and a pool would keep reading a replaced file.</summary>
    private static OutboxConnection ForSqlite(string connectionString)
    {
        var settings = new SqliteConnectionStringBuilder(connectionString) { Mode = SqliteOpenMode.ReadWrite, Pooling = false };
        settings.DataSource = Path.GetFullPath(settings.DataSource);
        var engine = DatabaseEngine.Get(DatabaseProvider.Sqlite);
        return new("SQLite file", engine, SqlDialect.Sqlite, settings.ConnectionString, text => new SqliteConnection(text));
    }
}
