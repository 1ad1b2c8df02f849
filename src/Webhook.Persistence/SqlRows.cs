using LinqToDB.Data;

namespace Webhook.Persistence;

/// <summary>Builds multi-row inserts, which are atomic and take one round trip.</summary>
public static class SqlRows
{
    /// <summary>SQLite binds named parameters in quadratic time, and has no round trips to save.</summary>
    private const int MaxEmbeddedRows = 5;

    /// <summary>Inserts rows in the connection's transaction, and sets <paramref name="updated"/> on a conflict.</summary>
    public static async Task UpsertAsync(
        DataConnection connection, DatabaseEngine engine, string table, string key, IEnumerable<string> columns,
        IEnumerable<string> updated, IEnumerable<object?[]> rows, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(engine);
        var insert = $"INSERT INTO {table} ({key}, {string.Join(", ", columns)})";
        var onConflict = engine.OnConflictUpdate(table, key, updated);
        foreach (var chunk in rows.Chunk(engine.IsEmbedded ? MaxEmbeddedRows : int.MaxValue))
        {
            var (text, values) = Build(chunk);
            await connection.ExecuteAsync($"{insert} VALUES {text} {onConflict}", cancellationToken, values);
        }
    }

    /// <summary>Returns a <c>VALUES</c> list such as <c>(@p0, @p1), (@p2, @p3)</c>, and its parameters.</summary>
    public static (string Text, DataParameter[] Values) Build(IEnumerable<object?[]> rows)
    {
        var values = new List<DataParameter>();
        var text = string.Join(", ", rows.Select(row => $"({string.Join(", ", row.Select(AddParameter))})"));
        return (text, [.. values]);

        string AddParameter(object? value)
        {
            var name = $"p{values.Count}";
            values.Add(new DataParameter(name, value));
            return $"@{name}";
        }
    }
}
