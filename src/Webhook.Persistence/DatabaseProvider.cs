namespace Webhook.Persistence;

/// <summary>The supported databases, by their Akka.Persistence.Sql provider names.</summary>
public static class DatabaseProvider
{
    public const string Sqlite = "SQLite.MS";

    /// <summary>PostgreSQL 15 or later.</summary>
    public const string PostgreSql = "PostgreSQL.15";

    /// <summary>MySQL 8 or later, or MariaDB.</summary>
    public const string MySql = "MySql.8.0";

    public static IEnumerable<string> All => DatabaseEngine.All.Select(engine => engine.Provider);
}
