namespace Webhook.Harness.Nodes;

/// <summary>The database of a node or of a cluster.</summary>
/// <param name="Provider">The provider's name, as <c>Persistence:Provider</c> takes it.</param>
/// <param name="ConnectionString">How the node reaches it.</param>
public sealed record NodeDatabase(string Provider, string ConnectionString)
{
    /// <summary>A SQLite file.</summary>
    public static NodeDatabase Sqlite(string file) => new("SQLite.MS", $"Data Source={file}");

    /// <summary>A MySQL or MariaDB server.</summary>
    public static NodeDatabase MySql(string connectionString) => new("MySql.8.0", connectionString);

    /// <summary>A PostgreSQL server.</summary>
    public static NodeDatabase PostgreSql(string connectionString) => new("PostgreSQL.15", connectionString);
}
