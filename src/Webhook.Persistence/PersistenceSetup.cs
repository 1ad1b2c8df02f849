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

/// <summary>Configures journal and snapshot store.</summary>
public static class PersistenceSetup
{
    /// <summary>Concurrent recoveries where each reads on a connection of its own, and writers need the others.</summary>
    private const int UnsharedRecoveryLimit = 16;

    /// <summary>Adds journal and snapshot store on <paramref name="database"/>.</summary>
    public static AkkaConfigurationBuilder WithPersistence(this AkkaConfigurationBuilder builder, Database database) =>
        builder
            // Not in HOCON, which may be printed as a whole: the options hold the connection string.
            .AddSetup(new DataOptionsSetup(database.Options))
            .AddSetup(new DatabaseSetup(database))
            .AddHocon(For(database), HoconAddMode.Prepend)
            .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append);

    private static Config For(Database database)
    {
        var plugin = $"provider-name = \"{database.Provider}\"";
        if (database.Provider == DatabaseProvider.Sqlite)
        {
            // A file takes one writer at a time. "read-uncommitted" begins a deferred transaction here, which reads a snapshot
            // of the WAL. Any other level would take the write lock for every read.
            plugin += "\nparallelism = 1\nread-isolation-level = read-uncommitted";
        }

        if (database.Provider == DatabaseProvider.MySql)
        {
            // Its default locks the gaps between an actor's rows, where others insert theirs.
            plugin += "\nread-isolation-level = read-committed\nwrite-isolation-level = read-committed";
        }

        // The tables are there: the library would create its indexes again at every start, and lock PostgreSQL's whole table.
        plugin += "\nauto-initialize = off";
        var (journal, snapshots) = database.Provider switch
        {
            DatabaseProvider.PostgreSql => (ClassOf<PostgreSqlJournal>(), ClassOf<PostgreSqlSnapshotStore>()),
            DatabaseProvider.Sqlite => (ClassOf<SqliteJournal>(), ClassOf<SqliteSnapshotStore>()),
            _ => (ClassOf<MySqlJournal>(), ClassOf<MySqlSnapshotStore>()),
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

    private static string ClassOf<T>() => $"\nclass = \"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}\"";
}

/// <summary>Hands the database to journal and snapshot store, which Akka creates by their configuration.</summary>
internal sealed class DatabaseSetup(Database database) : Setup
{
    private Database Database => database;

    /// <summary>The database that <paramref name="system"/> was set up with.</summary>
    public static Database Of(ActorSystem system) => system.Settings.Setup.Get<DatabaseSetup>().Value.Database;
}
