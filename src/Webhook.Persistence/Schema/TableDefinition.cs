using LinqToDB.Data;

namespace Webhook.Persistence;

/// <summary>Creates the tables that a node needs.</summary>
public interface ITableCreator
{
    /// <summary>Creates missing tables and migrates tables from earlier versions.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable or denied permission.</exception>
    /// <exception cref="InvalidDataException">A column or key is missing that no migration adds.</exception>
    Task CreateAsync(CancellationToken cancellationToken);
}

/// <summary>An application table in the journal's database.</summary>
/// <param name="name">The table name.</param>
/// <param name="getColumns">Returns the column definitions for a database engine.</param>
/// <param name="migrate">
/// Runs after the table is created or found, to add initial rows or missing columns. Prefer plain SQL: on a busy machine,
/// compiling the process's first LINQ query can exceed the idle transaction timeout.
/// </param>
public sealed class TableDefinition(
    string name,
    Func<DatabaseEngine, string> getColumns,
    Func<DataConnection, DatabaseEngine, CancellationToken, Task>? migrate = null)
{
    public string Name => name;

    /// <summary>Adds a column if it is missing. <paramref name="type"/> includes any default and constraints.</summary>
    public static async Task AddColumnAsync(
        DataConnection connection, string table, string column, string type, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(connection);
        List<string> columns;
        await using (var reader = await connection.ExecuteReaderAsync($"SELECT * FROM {table} WHERE 1 = 0", cancellationToken))
        {
            columns = [.. Enumerable.Range(0, reader.Reader!.FieldCount).Select(reader.Reader.GetName)];
        }

        if (!columns.Contains(column))
        {
            await connection.ExecuteAsync($"ALTER TABLE {table} ADD {column} {type}", cancellationToken);
        }
    }

    /// <summary>Adds an index if it is missing. MySQL has no <c>IF NOT EXISTS</c>, and PostgreSQL's needs the owner.</summary>
    public static async Task AddIndexAsync(
        DataConnection connection, DatabaseEngine engine, string table, string index, string columns,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(engine);
        if (await connection.ExecuteAsync<long>(engine.GetIndexQuery(table, index), cancellationToken) == 0)
        {
            await connection.ExecuteAsync($"CREATE INDEX {index} ON {table} ({columns})", cancellationToken);
        }
    }

    /// <summary>Returns the <c>CREATE TABLE IF NOT EXISTS</c> statement, which is not safe to run concurrently.</summary>
    internal string GetCreateStatement(DatabaseEngine engine) =>
        $"CREATE TABLE IF NOT EXISTS {name} ({getColumns(engine)}){engine.TableOptions}";

    internal TableShape GetShape(DatabaseEngine engine) => TableShape.Parse(name, getColumns(engine));

    internal Task MigrateAsync(DataConnection connection, DatabaseEngine engine, CancellationToken cancellationToken) =>
        migrate?.Invoke(connection, engine, cancellationToken) ?? Task.CompletedTask;
}
