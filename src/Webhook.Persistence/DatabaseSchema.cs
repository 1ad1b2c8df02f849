using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using Akka.Persistence.Sql.Db;
using Akka.Persistence.Sql.Journal.Types;
using Akka.Persistence.Sql.Snapshot;
using LinqToDB;
using LinqToDB.Data;
using Webhook.Persistence.MySql;

namespace Webhook.Persistence;

/// <summary>
/// Creates the Akka.Persistence.Sql tables and the application's own tables. This runs before the actors start, on one node at
/// a time.
/// </summary>
public static class DatabaseSchema
{
    /// <summary>The advisory lock key. The value is arbitrary, but must be unique in this database.</summary>
    private const long AdvisoryLockKey = 0x776562686f6f6b;

    /// <summary>
    /// How long to wait for the schema lock, in seconds. On a cluster's first start, each node waits for the others.
    /// </summary>
    private const int LockTimeout = 120;

    /// <summary>
    /// The unique key rejects a second writer of the same actor. It is checked on every start, because the process may have
    /// been killed between creating the table and the key.
    /// </summary>
    private const string CreateSqliteKey =
        "CREATE UNIQUE INDEX IF NOT EXISTS journal_uq ON journal (persistence_id, sequence_number)";

    /// <summary>
    /// Whether the tables can be tuned. Tuning rewrites them and blocks writers, so only empty tables are tuned automatically;
    /// the rest is left to the operator. The role must own the tables.
    /// </summary>
    private const string IsNewAndUntuned = """
        SELECT to_regclass('journal_uq') IS NOT NULL AND NOT EXISTS (SELECT FROM journal)
            AND (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = 'journal'::regclass)
        """;

    /// <summary>Indexes that Akka.Persistence.Sql creates. No query uses them, and they slow down every insert.</summary>
    private static readonly string[] UnusedIndexes =
        ["journal_created_idx", "journal_sequence_number_idx", "snapshot_created_idx", "snapshot_sequence_number_idx"];

    /// <summary>
    /// Reduces the server's cost per record: one key instead of two; the "C" collation, since locale-aware comparison costs 50%
    /// more; a sequence cache for <c>ordering</c>, which is never read; and lz4 where available, since the default compression
    /// took 10% of the server's time. Payload statistics are disabled, because no query needs them and they would expose sample
    /// payloads to anyone who can read the tables.
    /// </summary>
    private static readonly string PostgreSqlTuning = $"""
        DROP INDEX IF EXISTS {string.Join(", ", UnusedIndexes)};
        ALTER TABLE journal ALTER COLUMN persistence_id TYPE text COLLATE "C";
        ALTER TABLE snapshot ALTER COLUMN persistence_id TYPE text COLLATE "C";
        ALTER TABLE journal DROP CONSTRAINT "PK_journal", DROP CONSTRAINT journal_uq,
          ADD CONSTRAINT "PK_journal" PRIMARY KEY (persistence_id, sequence_number);
        ALTER SEQUENCE journal_ordering_seq CACHE 100;
        ALTER TABLE journal ALTER COLUMN message SET STATISTICS 0;
        ALTER TABLE snapshot ALTER COLUMN snapshot SET STATISTICS 0;
        DO $$ BEGIN
            EXECUTE 'ALTER TABLE journal ALTER COLUMN message SET COMPRESSION lz4';
            EXECUTE 'ALTER TABLE snapshot ALTER COLUMN snapshot SET COMPRESSION lz4';
        EXCEPTION WHEN feature_not_supported THEN NULL;
        END $$
        """;

    /// <summary>Creates any missing journal and snapshot tables, and any missing <paramref name="tables"/>.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable or denied permission.</exception>
    public static Task CreateAsync(
        Database database,
        IReadOnlyCollection<TableDefinition> tables,
        CancellationToken cancellationToken = default
    ) => CreateAsync(database, withJournal: true, tables, cancellationToken);

    /// <summary>Creates one table if it is missing.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable or denied permission.</exception>
    internal static Task CreateAsync(Database database, TableDefinition table, CancellationToken cancellationToken) =>
        CreateAsync(database, withJournal: false, [table], cancellationToken);

    /// <summary>
    /// Creates any missing journal and snapshot tables from the Akka.Persistence.Sql definitions, in the open transaction of
    /// <paramref name="within"/>.
    /// </summary>
    internal static async Task CreateLibraryTablesAsync(
        DataConnection within, string provider, CancellationToken cancellationToken)
    {
        var options = new DataOptions().UseProvider(provider).UseTransaction(within.DataProvider, within.Transaction!);
        // Without a provider name, Akka.Persistence.Sql omits keys and indexes.
        var config = ConfigurationFactory.ParseString($"provider-name = \"{provider}\", use-clone-connection = off");
        var journal = new JournalConfig(config.WithFallback(SqlPersistence.DefaultJournalConfiguration)).WithDataOptions(options);
        var snapshots = new SnapshotConfig(config.WithFallback(SqlPersistence.DefaultSnapshotConfiguration)).WithDataOptions(
            options);
        await using (var connection = new AkkaPersistenceDataConnectionFactory(journal).GetConnection())
        {
            await CreateLibraryTableAsync<JournalRow>(
                    connection, journal.TableConfig.EventJournalTable.Name, journal.GenerateJournalFooter());
            await CreateLibraryTableAsync<JournalTagRow>(
                    connection, journal.TableConfig.TagTable.Name, journal.GenerateTagFooter());
        }

        await using (var connection = new AkkaPersistenceDataConnectionFactory(snapshots).GetConnection())
        {
            await CreateLibraryTableAsync<LongSnapshotRow>(
                    connection, snapshots.TableConfig.SnapshotTable.Name, snapshots.GenerateSnapshotFooter());
        }

        async Task CreateLibraryTableAsync<T>(AkkaDataConnection connection, string table, string? footer)
            where T : notnull
        {
            if (!await ExistsAsync(within, provider, table, cancellationToken))
            {
                await connection.CreateTableAsync<T>(TableOptions.CreateIfNotExists, footer, cancellationToken);
            }
        }
    }

    private static async Task CreateJournalAsync(DataConnection connection, string provider, CancellationToken cancellationToken)
    {
        if (provider == DatabaseProvider.MySql)
        {
            await CreateMissingAsync(connection, provider, MySqlTables.All, cancellationToken);
            return;
        }

        await CreateLibraryTablesAsync(connection, provider, cancellationToken);
        if (provider == DatabaseProvider.Sqlite)
        {
            var drops = UnusedIndexes.Select(index => $"DROP INDEX IF EXISTS {index}");
            await connection.ExecuteAsync(string.Join("; ", drops.Prepend(CreateSqliteKey)), cancellationToken);
        }
        else if (await connection.ExecuteAsync<bool>(IsNewAndUntuned, cancellationToken))
        {
            await connection.ExecuteAsync(PostgreSqlTuning, cancellationToken);
        }
    }

    private static async Task CreateAsync(
        Database database, bool withJournal, IReadOnlyCollection<TableDefinition> tables, CancellationToken cancellationToken)
    {
        var provider = database.Provider;
        await RunAsync(
            database,
            async connection =>
            {
                if (withJournal)
                {
                    await CreateJournalAsync(connection, provider, cancellationToken);
                }

                await CreateMissingAsync(connection, provider, tables, cancellationToken);
            },
            cancellationToken);
        foreach (var table in tables)
        {
            database.MarkCreated(table);
        }
    }

    private static async Task CreateMissingAsync(
        DataConnection connection, string provider, IReadOnlyCollection<TableDefinition> tables,
        CancellationToken cancellationToken)
    {
        foreach (var table in tables)
        {
            if (!await ExistsAsync(connection, provider, table.Name, cancellationToken))
            {
                await connection.ExecuteAsync(table.GetCreateStatement(provider), cancellationToken);
            }

            await table.MigrateAsync(connection, provider, cancellationToken);
        }
    }

    private static async Task<bool> ExistsAsync(
        DataConnection connection,
        string provider,
        string table,
        CancellationToken cancellationToken
    ) =>
        provider switch
        {
            DatabaseProvider.PostgreSql => await connection
                .ExecuteAsync<bool>($"SELECT to_regclass('{table}') IS NOT NULL", cancellationToken),
            DatabaseProvider.Sqlite => await connection
                .ExecuteAsync<long>(
                    $"SELECT COUNT(*) FROM sqlite_master WHERE type = 'table' AND name = '{table}'", cancellationToken)
                 > 0,
            _ => await connection
                .ExecuteAsync<long>(
                    $"SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = '{table}'",
                    cancellationToken)
                 > 0,
        };

    /// <summary>Creates tables under a lock, because concurrent <c>CREATE TABLE IF NOT EXISTS</c> statements can fail.</summary>
    private static async Task RunAsync(Database database, Func<DataConnection, Task> create, CancellationToken cancellationToken)
    {
        if (database.Provider == DatabaseProvider.Sqlite)
        {
            await database.WriteAsync(create, cancellationToken);
            return;
        }

        // Use a single connection, because a pooler may not have a second one available.
        await using var connection = database.Connect();
        if (database.Provider == DatabaseProvider.MySql)
        {
            await MySqlTables.RunLockedAsync(connection, create, LockTimeout, cancellationToken);
            return;
        }

        connection.CommandTimeout = LockTimeout;
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        // Disable the role's timeouts, which are meant for ordinary statements, while waiting for the lock.
        await connection
            .ExecuteAsync(
                $"SET LOCAL lock_timeout = 0; SET LOCAL statement_timeout = 0; SELECT pg_advisory_xact_lock({AdvisoryLockKey})",
                cancellationToken);
        await create(connection);
        await transaction.CommitAsync(cancellationToken);
    }
}
