using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;

namespace Webhook.Persistence;

/// <summary>Configures the journal and the snapshot store.</summary>
public static class PersistenceSetup
{
    /// <summary>
    /// A shard restarts if its write times out, and a rewrite of the SQLite file can block writes for longer than the default of
    /// 5 s. This equals the journal's <c>call-timeout</c>. Clusters keep the default, even on SQLite, because the shard
    /// coordinator also waits this long for a dead node, which delays a failover.
    /// </summary>
    private const string StandaloneSqliteSettings = "akka.cluster.sharding.updating-state-timeout = 20s";

    public static AkkaConfigurationBuilder WithPersistence(
        this AkkaConfigurationBuilder builder, Database database, bool isStandalone = true) =>
        builder
            // Passed as a Setup because the options contain the connection string, and HOCON may be logged.
            .AddSetup(new DataOptionsSetup(database.Options))
            .AddSetup(new DatabaseSetup(database))
            .AddHocon(BuildConfig(database.Engine, isStandalone), HoconAddMode.Prepend)
            .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append);

    private static Config BuildConfig(DatabaseEngine engine, bool isStandalone)
    {
        // DatabaseSchema creates the tables. Akka.Persistence.Sql would recreate its indexes on every start, which locks the
        // whole table on PostgreSQL.
        var plugin = $"provider-name = \"{engine.Provider}\"\nauto-initialize = off\n{engine.PluginSettings}";
        return ConfigurationFactory.ParseString($$"""
            akka.persistence {
              max-concurrent-recoveries = {{engine.MaxConcurrentRecoveries}}
              journal.sql { {{plugin}}{{ClassSetting(engine.Plugins.Journal)}} }
              snapshot-store.sql { {{plugin}}{{ClassSetting(engine.Plugins.SnapshotStore)}} }
            }
            {{(engine.IsEmbedded && isStandalone ? StandaloneSqliteSettings : "")}}
            """);
    }

    private static string ClassSetting(Type type) => $"\nclass = \"{type.FullName}, {type.Assembly.GetName().Name}\"";
}

/// <summary>Passes the database to the journal and the snapshot store, which Akka instantiates from configuration.</summary>
internal sealed class DatabaseSetup(Database database) : Setup
{
    private Database Database => database;

    public static Database GetDatabase(ActorSystem system) => system.Settings.Setup.Get<DatabaseSetup>().Value.Database;
}
