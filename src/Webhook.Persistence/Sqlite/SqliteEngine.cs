using System.Data.Common;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.Interceptors;
using Microsoft.Data.Sqlite;

namespace Webhook.Persistence.Sqlite;

internal sealed class SqliteEngine() : DatabaseEngine(DatabaseProvider.Sqlite, "sqlite", "sqlite3")
{
    private const string DefaultFile = "./data/webhook.db";

    /// <summary>How long a statement waits for a lock, in seconds. Must be below the journal's <c>call-timeout</c>.</summary>
    private const int LockTimeout = 10;

    /// <summary>
    /// The unique key rejects a second writer of the same actor. It is checked on every start, because the process may have
    /// been killed between creating the table and the key.
    /// </summary>
    private const string CreateKey =
        "CREATE UNIQUE INDEX IF NOT EXISTS journal_uq ON journal (persistence_id, sequence_number)";

    public override bool IsEmbedded => true;

    public override string IdType => "TEXT";

    public override string TimeType => "TEXT";

    internal override (Type Journal, Type SnapshotStore) Plugins => (typeof(SqliteJournal), typeof(SqliteSnapshotStore));

    // SQLite allows one writer at a time. Here "read-uncommitted" starts a deferred transaction, which reads a WAL snapshot. Any
    // other level would take the write lock for every read.
    internal override string PluginSettings => "parallelism = 1\nread-isolation-level = read-uncommitted";

    internal override string BeginConsistentRead => "BEGIN";

    internal override string TablesQuery => "SELECT name FROM sqlite_master WHERE type = 'table'";

    internal override string UniqueKeysQuery => """
        SELECT t.name, i.name, c.name FROM sqlite_master t, pragma_index_list(t.name) i, pragma_index_info(i.name) c
        WHERE t.type = 'table' AND i."unique" = 1
        """;

    public override string Resolve(string? configured, Func<string, string> expandPath)
    {
        var settings = new SqliteConnectionStringBuilder(
            string.IsNullOrWhiteSpace(configured) ? $"Data Source={DefaultFile}" : configured);
        settings.DataSource = expandPath(settings.DataSource);
        return settings.ToString();
    }

    public override string GetFilePath(string connectionString) =>
        Path.GetFullPath(new SqliteConnectionStringBuilder(connectionString).DataSource);

    public override string? Validate(string connectionString) => Validate(new SqliteConnectionStringBuilder(connectionString));

    public override DbConnectionStringBuilder CreateConnectionStringBuilder() => new SqliteConnectionStringBuilder();

    public override string DescribeLocation(string connectionString) => GetFilePath(connectionString);

    public override async Task VacuumIfMissingAsync(Database database, string table, CancellationToken cancellationToken)
    {
        await using var connection = database.Connect();
        var tables = await connection.QueryToListAsync<string>(
            $"SELECT name FROM sqlite_master WHERE type = 'table' AND name IN ('journal', '{table}')", cancellationToken);
        if (tables is ["journal"])
        {
            await connection.ExecuteAsync("VACUUM", cancellationToken);
        }
    }

    internal override DataOptions Prepare(string connectionString)
    {
        if (Path.GetDirectoryName(GetFilePath(connectionString)) is { } directory)
        {
            DurableFiles.CreateFolder(directory);
        }

        var settings = new SqliteConnectionStringBuilder(connectionString) { DefaultTimeout = LockTimeout, Pooling = true };
        using var connection = new SqliteConnection(settings.ToString());
        connection.Open();
        using var command = connection.CreateCommand();
        // WAL mode is stored in the file. It keeps readers and the writer from blocking each other.
        command.CommandText = "PRAGMA journal_mode=WAL";
        command.ExecuteNonQuery();
        // Never recreate the file from here on: an empty database would hide that the original was deleted.
        settings.Mode = SqliteOpenMode.ReadWrite;
        return new DataOptions().UseConnectionString(Provider, settings.ToString());
    }

    internal override IInterceptor CreateInterceptor() => new SqliteConnections();

    internal override DbConnection CreateUnpooledConnection(string connectionString) =>
        new SqliteConnection($"{connectionString};Pooling=false");

    // SQLITE_ERROR.
    internal override bool IsMissingTable(DbException failure) => failure is SqliteException { SqliteErrorCode: 1 };

    // SQLITE_TOOBIG, SQLITE_CONSTRAINT and SQLITE_MISMATCH.
    internal override bool IsCausedByRow(Exception failure) => failure is SqliteException { SqliteErrorCode: 18 or 19 or 20 };

    internal override async Task<bool> TableExistsAsync(
        DataConnection connection, string table, CancellationToken cancellationToken) =>
        await connection.ExecuteAsync<long>(
            $"SELECT COUNT(*) FROM sqlite_master WHERE type = 'table' AND name = '{table}'", cancellationToken) > 0;

    internal override string GetIndexQuery(string table, string index) =>
        $"SELECT COUNT(*) FROM sqlite_master WHERE type = 'index' AND name = '{index}'";

    internal override async Task CreateJournalAsync(DataConnection connection, CancellationToken cancellationToken)
    {
        await DatabaseSchema.CreateLibraryTablesAsync(connection, this, cancellationToken);
        var drops = DatabaseSchema.UnusedIndexes.Select(index => $"DROP INDEX IF EXISTS {index}");
        await connection.ExecuteAsync(string.Join("; ", drops.Prepend(CreateKey)), cancellationToken);
    }

    internal override Task RunWithSchemaLockAsync(
        Database database, Func<DataConnection, Task> create, CancellationToken cancellationToken) =>
        database.WriteAsync(create, cancellationToken);

    private static bool IsInMemory(SqliteConnectionStringBuilder text) =>
        text.Mode == SqliteOpenMode.Memory
        || text.DataSource.Contains(":memory:", StringComparison.OrdinalIgnoreCase)
        || (
            text.DataSource.StartsWith("file:", StringComparison.OrdinalIgnoreCase)
            && text.DataSource.Contains("mode=memory", StringComparison.OrdinalIgnoreCase))
        || (text.TryGetValue("Vfs", out var system) && $"{system}".Equals("memdb", StringComparison.OrdinalIgnoreCase));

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
