using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using Akka.Persistence.Sql.Db;
using Akka.Persistence.Sql.Journal.Types;
using Akka.Persistence.Sql.Snapshot;
using LinqToDB;
using LinqToDB.Data;

namespace Webhook.Persistence;

/// <summary>
/// Creates the Akka.Persistence.Sql tables and the application's own tables. This runs before the actors start, on one node at
/// a time.
/// </summary>
public static class DatabaseSchema
{
    /// <summary>Indexes that Akka.Persistence.Sql creates. No query uses them, and they slow down every insert.</summary>
    internal static readonly string[] UnusedIndexes =
        ["journal_created_idx", "journal_sequence_number_idx", "snapshot_created_idx", "snapshot_sequence_number_idx"];

    /// <summary>Creates any missing journal and snapshot tables, and any missing <paramref name="tables"/>.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable or denied permission.</exception>
    public static Task CreateAsync(
        Database database,
        IReadOnlyCollection<TableDefinition> tables,
        CancellationToken cancellationToken = default
    ) => CreateAsync(database, withJournal: true, tables, cancellationToken);

    /// <summary>Retries transient errors. On a busy machine, a new process can exceed the idle transaction timeout.</summary>
    public static Task RetryAsync(Database database, Func<Task> create, CancellationToken token) => database.RetryAsync(
        async _ =>
        {
            await create();
            return true;
        },
        database.Timeout, token);

    /// <summary>Creates one table if it is missing.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable or denied permission.</exception>
    internal static Task CreateAsync(Database database, TableDefinition table, CancellationToken cancellationToken) =>
        CreateAsync(database, withJournal: false, [table], cancellationToken);

    /// <summary>
    /// Creates any missing journal and snapshot tables from the Akka.Persistence.Sql definitions, in the open transaction of
    /// <paramref name="within"/>.
    /// </summary>
    internal static async Task CreateLibraryTablesAsync(
        DataConnection within, DatabaseEngine engine, CancellationToken cancellationToken)
    {
        var provider = engine.Provider;
        var options = new DataOptions().UseProvider(provider).UseTransaction(within.DataProvider, within.Transaction!);
        var (journal, snapshots) = ConfigureLibrary(provider, options);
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
            if (!await engine.TableExistsAsync(within, table, cancellationToken))
            {
                await connection.CreateTableAsync<T>(TableOptions.CreateIfNotExists, footer, cancellationToken);
            }
        }
    }

    private static (JournalConfig Journal, SnapshotConfig Snapshots) ConfigureLibrary(string provider, DataOptions options)
    {
        // Without a provider name, Akka.Persistence.Sql omits keys and indexes.
        var config = ConfigurationFactory.ParseString($"provider-name = \"{provider}\", use-clone-connection = off");
        return (
            new JournalConfig(config.WithFallback(SqlPersistence.DefaultJournalConfiguration)).WithDataOptions(options),
            new SnapshotConfig(config.WithFallback(SqlPersistence.DefaultSnapshotConfiguration)).WithDataOptions(options));
    }

    /// <summary>Loading and compiling the libraries' code can exceed the idle transaction timeout. Sends no query.</summary>
    private static void WarmUpLibrary(Database database)
    {
        var (journal, _) = ConfigureLibrary(database.Provider, database.Options);
        using var connection = new AkkaPersistenceDataConnectionFactory(journal).GetConnection();
        _ = connection.GetTable<JournalRow>().ToSqlQuery();
    }

    private static async Task CreateAsync(
        Database database, bool withJournal, IReadOnlyCollection<TableDefinition> tables, CancellationToken cancellationToken)
    {
        var engine = database.Engine;
        if (withJournal && engine.Provider == DatabaseProvider.PostgreSql)
        {
            WarmUpLibrary(database);
        }

        await engine.RunWithSchemaLockAsync(
            database,
            async connection =>
            {
                if (withJournal)
                {
                    await engine.CreateJournalAsync(connection, cancellationToken);
                }

                await CreateMissingAsync(connection, engine, tables, cancellationToken);
            },
            cancellationToken);
        foreach (var table in tables)
        {
            database.MarkCreated(table);
        }
    }

    internal static async Task CreateMissingAsync(
        DataConnection connection, DatabaseEngine engine, IReadOnlyCollection<TableDefinition> tables,
        CancellationToken cancellationToken)
    {
        foreach (var table in tables)
        {
            if (!await engine.TableExistsAsync(connection, table.Name, cancellationToken))
            {
                await connection.ExecuteAsync(table.GetCreateStatement(engine), cancellationToken);
            }

            await table.MigrateAsync(connection, engine, cancellationToken);
        }
    }
}
