using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>The plugins on a PostgreSQL server.</summary>
[Trait("Category", "Gate")]
public sealed class PostgreSqlPluginTests(SharedPostgres postgres) : LibraryTablesSpec, IDisposable, IClassFixture<SharedPostgres>
{
    public void Dispose() => PostgresPools.ClearUnlessKept();

    protected override async Task<Database> NewDatabaseAsync()
    {
        var own = await postgres.NewDatabaseAsync();
        return Database.Open(own.Provider, own.ConnectionString);
    }
}

/// <summary>The plugins on a MariaDB or MySQL server.</summary>
[Trait("Category", "Gate")]
public sealed class MySqlPluginTests(SharedMariaDb mariaDb) : PluginSpec, IClassFixture<SharedMariaDb>
{
    protected override async Task<Database> NewDatabaseAsync()
    {
        var own = await mariaDb.NewDatabaseAsync();
        return Database.Open(own.Provider, own.ConnectionString);
    }
}
