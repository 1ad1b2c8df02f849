namespace Webhook.Cluster.Dashboard.Layout;

/// <summary>Without <c>@key</c>, a click that arrives after a list has changed reaches the row that took its place.</summary>
internal static class RowKeys
{
    /// <summary>Numbers the rows that share an identity, because a duplicate key crashes the page.</summary>
    public static IEnumerable<(T Row, object Key)> Keyed<T>(this IEnumerable<T> rows, Func<T, object> identify)
    {
        var counts = new Dictionary<object, int>();
        foreach (var row in rows)
        {
            var identity = identify(row);
            counts[identity] = counts.GetValueOrDefault(identity) + 1;
            yield return (row, (identity, counts[identity]));
        }
    }
}
