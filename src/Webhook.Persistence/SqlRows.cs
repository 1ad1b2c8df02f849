using LinqToDB.Data;

namespace Webhook.Persistence;

/// <summary>Builds multi-row inserts, which are atomic and take one round trip.</summary>
public static class SqlRows
{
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
