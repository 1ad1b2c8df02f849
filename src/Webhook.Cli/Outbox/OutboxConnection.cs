using System.CommandLine;
using System.Data.Common;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Webhook.Outbox;
using Webhook.Persistence;

namespace Webhook.Cli;

/// <summary>The service's database, as the outbox commands reach it.</summary>
internal sealed record OutboxConnection(Func<DbConnection> Create, SqlDialect Dialect)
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

    /// <inheritdoc cref="Parse"/>
    public static OutboxConnection From(ParseResult parsed) =>
        Parse(parsed.GetValue(Option) ?? Environment.GetEnvironmentVariable(Variable) ?? "");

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

            var settings = new DbConnectionStringBuilder { ConnectionString = url?.ConnectionString ?? text };
            DatabaseEngine.CheckSeparators(settings.ConnectionString);
            if (url?.Provider == DatabaseProvider.MySql || settings.ContainsKey("Server"))
            {
                var mySql = new MySqlConnectionStringBuilder($"{Lifetime};{settings.ConnectionString}").ConnectionString;
                return new(() => new MySqlConnection(mySql), SqlDialect.MySql);
            }

            return settings.ContainsKey("Host") ? ForPostgreSql(settings.ConnectionString) : ForSqlite(settings.ConnectionString);
        }
        catch (Exception e) when (e is ArgumentException or FormatException or InvalidOperationException or OverflowException)
        {
            // The drivers' messages quote the value.
            throw new InvalidSettingsException($"The database is missing or invalid. Set {Variable} or --database to {Forms}.");
        }
    }

    private static OutboxConnection ForPostgreSql(string connectionString)
    {
        // Npgsql would try Kerberos first, and print an error where that library is missing.
        var settings = new NpgsqlConnectionStringBuilder($"GSS Encryption Mode=Disable;{Lifetime};{connectionString}");
        if (settings.Host!.Contains(',', StringComparison.Ordinal))
        {
            settings.TargetSessionAttributes ??= "primary";
        }

        var text = settings.ConnectionString;
        return new(() => new NpgsqlConnection(text), SqlDialect.PostgreSql);
    }

    /// <summary>A mistyped path must not create an empty database, and a pool would keep reading a replaced file.</summary>
    private static OutboxConnection ForSqlite(string connectionString)
    {
        var settings = new SqliteConnectionStringBuilder(connectionString) { Mode = SqliteOpenMode.ReadWrite, Pooling = false };
        settings.DataSource = Path.GetFullPath(settings.DataSource);
        var text = settings.ConnectionString;
        return new(() => new SqliteConnection(text), SqlDialect.Sqlite);
    }
}
