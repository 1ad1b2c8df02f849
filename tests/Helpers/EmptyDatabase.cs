using Webhook.Harness.Nodes;

namespace Webhook.Tests;

internal static class EmptyDatabase
{
    /// <summary>Creates a database on the provider's shared server, or names a SQLite file in the folder.</summary>
    public static async Task<NodeDatabase> CreateAsync(string provider, TempFolder folder) =>
        provider == "SQLite.MS" ? NodeDatabase.Sqlite(folder.File) : await CreateOnServerAsync(provider);

    public static Task<NodeDatabase> CreateOnServerAsync(string provider) => provider switch
    {
        "PostgreSQL.15" => new SharedPostgres().NewDatabaseAsync(),
        "MySql.8.0" => new SharedMariaDb().NewDatabaseAsync(),
        _ => throw new ArgumentOutOfRangeException(nameof(provider), provider, "This provider has no server."),
    };
}
