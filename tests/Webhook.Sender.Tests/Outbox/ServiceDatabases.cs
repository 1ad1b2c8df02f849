using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>Creates service databases with an outbox table.</summary>
public sealed class ServiceDatabases : IDisposable
{
    public const string Sqlite = "SQLite";
    public const string PostgreSql = "PostgreSQL";

    /// <summary>MariaDB, or the MySQL server that <c>MYSQL_BIN</c> selects.</summary>
    public const string MariaDb = "MySQL";

    private readonly TempFolder _folder = new();
    private readonly SharedPostgres _postgres = new();
    private readonly SharedMariaDb _mariaDb = new();
    private int _files;

    public void Dispose() => _folder.Dispose();

    /// <summary>Creates a database with an empty outbox.</summary>
    internal async Task<ServiceDatabase> NewAsync(string kind, TimeSpan keepAccepted = default)
    {
        var text = kind switch
        {
            // A pooled connection caches the schema, and reports a new table as missing while another connection holds the lock.
            Sqlite => $"Data Source={_folder.File}.{Interlocked.Increment(ref _files)};Pooling=False",
            PostgreSql => (await _postgres.NewDatabaseAsync()).ConnectionString,
            _ => await WithOwnUserAsync((await _mariaDb.NewDatabaseAsync()).ConnectionString),
        };
        var database = new ServiceDatabase(() => kind switch
        {
            Sqlite => new SqliteConnection(text),
            PostgreSql => new NpgsqlConnection(text),
            _ => new MySqlConnection(text),
        });
        await new LessonOutbox(database.Connect, new LessonOutboxOptions { KeepAccepted = keepAccepted }).CreateTableAsync();
        return database;
    }

    /// <summary>The shared server's user would see other tests' outboxes, and report them as stray tables.</summary>
    private static async Task<string> WithOwnUserAsync(string connectionString)
    {
        var settings = new MySqlConnectionStringBuilder(connectionString) { UserID = $"u{Guid.NewGuid():N}"[..32] };
        await new ServiceDatabase(() => new MySqlConnection($"{connectionString};Pooling=false")).ExecuteAsync(
            $"CREATE USER {settings.UserID} IDENTIFIED BY '{settings.Password}'; "
                + $"GRANT ALL ON `{settings.Database}`.* TO {settings.UserID}");
        return settings.ConnectionString;
    }
}

/// <summary>A service's database.</summary>
/// <param name="Connect">Creates a closed connection.</param>
internal sealed record ServiceDatabase(Func<DbConnection> Connect)
{
    public async Task<DbConnection> OpenAsync()
    {
        var connection = Connect();
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Completes lessons in one transaction.</summary>
    public async Task CommitAsync(LessonOutbox outbox, params IEnumerable<LessonCompleted> lessons)
    {
        await using var connection = await OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await outbox.AddAsync(lessons, transaction);
        await transaction.CommitAsync();
    }

    /// <summary>Adds events of any type in one transaction.</summary>
    public async Task CommitEventsAsync(LessonOutbox outbox, params IEnumerable<RenderedEvent> events)
    {
        await using var connection = await OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await outbox.AddEventAsync(events, transaction);
        await transaction.CommitAsync();
    }

    public async Task ExecuteAsync(string sql)
    {
        await using var connection = await OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Expires the lease, as if its holder had crashed ten seconds ago.</summary>
    public Task EndLeaseAsync() => ExecuteAsync("UPDATE lesson_outbox SET expires_at = '2000-01-01 00:00:00' WHERE id = 0");

    /// <summary>The reasons of the rejected events, in row order.</summary>
    public Task<List<string>> ReasonsAsync() => ReadAsync("SELECT reason FROM lesson_outbox WHERE reason IS NOT NULL ORDER BY id");

    public Task<List<string>> KeptIdsAsync() => ReadAsync("SELECT event_id FROM lesson_outbox_kept ORDER BY id");

    /// <summary>Inserts a kept event with an id such as <c>47-hours-old</c>.</summary>
    public Task InsertKeptAsync(int hoursAgo) => ExecuteAsync(
        "INSERT INTO lesson_outbox_kept (id, subscription_id, event_id, payload, accepted, received_at) "
            + $"VALUES ({hoursAgo}, 'a', '{hoursAgo}-hours-old', '', TRUE, {ToSql(DateTimeOffset.UtcNow.AddHours(-hoursAgo))})");

    public async Task<int> CountExpiringAsync(DateTimeOffset from, DateTimeOffset until) =>
        (await ReadAsync($"SELECT id FROM lesson_outbox WHERE expires_at BETWEEN {ToSql(from)} AND {ToSql(until)}")).Count;

    /// <summary>Waits until the outbox has no unsent events.</summary>
    public Task UntilHandedOverAsync() => Eventually.TrueAsync(
        async () => await ReadAsync("SELECT count(*) FROM lesson_outbox WHERE expires_at IS NULL") is ["0"], "no event waits in the outbox");

    public async Task<List<string>> ReadAsync(string sql)
    {
        await using var connection = await OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await using var reader = await command.ExecuteReaderAsync();
        var values = new List<string>();
        while (await reader.ReadAsync())
        {
            values.Add(Convert.ToString(reader.GetValue(0), CultureInfo.InvariantCulture)!);
        }

        return values;
    }

    private string ToSql(DateTimeOffset time)
    {
        using var connection = Connect();
        return (connection is NpgsqlConnection ? SqlDialect.PostgreSql : SqlDialect.Sqlite).Literal(time);
    }
}
