using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using Webhook.Persistence.MySql;
using Webhook.Persistence.PostgreSql;
using Webhook.Persistence.Sqlite;

namespace Webhook.Persistence;

/// <summary>Configures the journal and the snapshot store.</summary>
public static class PersistenceSetup
{
    /// <summary>
    /// The maximum number of concurrent recoveries when each needs its own connection. The rest are left for writes.
    /// </summary>
    private const int UnsharedRecoveryLimit = 16;

    public static AkkaConfigurationBuilder WithPersistence(this AkkaConfigurationBuilder builder, Database database) =>
        builder
            // Passed as a Setup because the options contain the connection string, and HOCON may be logged.
            .AddSetup(new DataOptionsSetup(database.Options))
            .AddSetup(new DatabaseSetup(database))
            .AddHocon(BuildConfig(database), HoconAddMode.Prepend)
            .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append);

    private static Config BuildConfig(Database database)
    {
        var plugin = $"provider-name = \"{database.Provider}\"";
        if (database.Provider == DatabaseProvider.Sqlite)
        {
            // SQLite allows one writer at a time. Here "read-uncommitted" starts a deferred transaction, which reads a WAL
            // snapshot. Any other level would take the write lock for every read.
            plugin += "\nparallelism = 1\nread-isolation-level = read-uncommitted";
        }

        if (database.Provider == DatabaseProvider.MySql)
        {
            // The default isolation level takes gap locks, which block other actors' inserts.
            plugin += "\nread-isolation-level = read-committed\nwrite-isolation-level = read-committed";
        }

        // DatabaseSchema creates the tables. Akka.Persistence.Sql would recreate its indexes on every start, which locks the
        // whole table on PostgreSQL.
        plugin += "\nauto-initialize = off";
        var (journal, snapshots) = database.Provider switch
        {
            DatabaseProvider.PostgreSql => (ClassSetting<PostgreSqlJournal>(), ClassSetting<PostgreSqlSnapshotStore>()),
            DatabaseProvider.Sqlite => (ClassSetting<SqliteJournal>(), ClassSetting<SqliteSnapshotStore>()),
            _ => (ClassSetting<MySqlJournal>(), ClassSetting<MySqlSnapshotStore>()),
        };
        var recoveries =
            database.Provider == DatabaseProvider.PostgreSql ? RecoveryPrefetcher.ConcurrencyLimit : UnsharedRecoveryLimit;
        return ConfigurationFactory.ParseString($$"""
            akka.persistence {
              max-concurrent-recoveries = {{recoveries}}
              journal.sql { {{plugin}}{{journal}} }
              snapshot-store.sql { {{plugin}}{{snapshots}} }
            }
            """);
    }

    private static string ClassSetting<T>() => $"\nclass = \"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}\"";
}

/// <summary>Passes the database to the journal and the snapshot store, which Akka instantiates from configuration.</summary>
internal sealed class DatabaseSetup(Database database) : Setup
{
    private Database Database => database;

    public static Database GetDatabase(ActorSystem system) => system.Settings.Setup.Get<DatabaseSetup>().Value.Database;
}
