using System.Data.Common;
using LinqToDB.Data;
using Webhook.Persistence.MySql;

namespace Webhook.Persistence;

/// <summary>Compares a database with the definitions of its tables, without changing it.</summary>
public static class SchemaCheck
{
    /// <summary>MySQL cannot restore in one transaction, so this table exists while the manual's command runs.</summary>
    private const string RestoreTable = "webhook_restoring";

    private delegate Task<List<string[]>> Query(string sql);

    /// <summary>Describes each missing table, column and key among the journal's tables and <paramref name="tables"/>.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public static Task<List<string>> FindProblemsAsync(
        Database database, IEnumerable<TableDefinition> tables, CancellationToken cancellationToken) => database.ReadAsync(
        async connection =>
        {
            var keys = await ReadKeysAsync(database.Engine, sql => QueryAsync(connection, sql, cancellationToken));
            var problems = CheckRestore(keys);
            var shapes = ShapesOf(database.Engine, tables).ToLookup(table => keys.ContainsKey(table.Name));
            if (shapes[false].Select(table => table.Name).ToList() is { Count: > 0 } missing)
            {
                var names = string.Join(", ", missing);
                problems.Add(missing.Count == 1 ? $"the table {names} is missing" : $"the tables {names} are missing");
            }

            foreach (var table in shapes[true])
            {
                if ((await CheckColumnsAsync(connection, table, cancellationToken) ?? CheckKey(table, keys)) is { } problem)
                {
                    problems.Add(problem);
                }
            }

            return problems;
        },
        cancellationToken);

    /// <summary>Describes missing keys and an unfinished restore, but no missing tables: older versions have fewer.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public static async Task<List<string>> FindMissingKeysAsync(
        ReadOnlyDatabase database, IEnumerable<TableDefinition> tables, CancellationToken cancellationToken)
    {
        var keys = await ReadKeysAsync(
            database.Engine,
            async sql => await database.QueryAsync(sql, [], ReadRow, cancellationToken).ToListAsync(cancellationToken));
        return
        [
            .. CheckRestore(keys),
            .. ShapesOf(database.Engine, tables).Where(table => keys.ContainsKey(table.Name))
                .Select(table => CheckKey(table, keys)).OfType<string>(),
        ];
    }

    /// <summary>The journal's tables have the same columns and unique keys on every database.</summary>
    private static IEnumerable<TableShape> ShapesOf(DatabaseEngine engine, IEnumerable<TableDefinition> tables) =>
        MySqlTables.All.Concat(tables).Select(table => table.GetShape(engine));

    private static List<string> CheckRestore(Dictionary<string, List<HashSet<string>>> keys) =>
        keys.ContainsKey(RestoreTable) ? [$"the table {RestoreTable} shows that a restore has not finished"] : [];

    private static string? CheckKey(TableShape table, Dictionary<string, List<HashSet<string>>> keys) =>
        keys[table.Name].Exists(key => key.SetEquals(table.Key))
            ? null
            : $"the table {table.Name} has no primary key on ({string.Join(", ", table.Key)})";

    private static async Task<string?> CheckColumnsAsync(
        DataConnection connection, TableShape table, CancellationToken cancellationToken)
    {
        if (await CanSelectAsync(string.Join(", ", table.Columns)))
        {
            return null;
        }

        if (!await CanSelectAsync("1"))
        {
            return $"this user may not read the table {table.Name}";
        }

        var missing = new List<string>();
        foreach (var column in table.Columns)
        {
            if (!await CanSelectAsync(column))
            {
                missing.Add(column);
            }
        }

        // A concurrent migration may have added the columns.
        return missing.Count == 0 ? null : $"the table {table.Name} has no column {string.Join(" or ", missing)}";

        async Task<bool> CanSelectAsync(string columns)
        {
            try
            {
                await connection.ExecuteAsync($"SELECT {columns} FROM {table.Name} WHERE 1 = 0", cancellationToken);
                return true;
            }
            catch (DbException e) when (DatabaseFault.IsSchemaError(e))
            {
                return false;
            }
        }
    }

    /// <summary>Returns the columns of each unique key, by table.</summary>
    private static async Task<Dictionary<string, List<HashSet<string>>>> ReadKeysAsync(DatabaseEngine engine, Query query)
    {
        var names = await query(engine.TablesQuery);
        var columns = (await query(engine.UniqueKeysQuery)).ToLookup(row => row[0]);
        return names.Select(row => row[0]).Distinct().ToDictionary(
            table => table,
            table => columns[table].GroupBy(row => row[1], row => row[2]).Select(key => key.ToHashSet()).ToList());
    }

    private static Task<List<string[]>> QueryAsync(DataConnection connection, string sql, CancellationToken cancellationToken) =>
        connection.QueryToListAsync(ReadRow, sql, cancellationToken);

    private static string[] ReadRow(DbDataReader row) =>
        [.. Enumerable.Range(0, row.FieldCount).Select(i => row.IsDBNull(i) ? "" : row.GetString(i))];
}
