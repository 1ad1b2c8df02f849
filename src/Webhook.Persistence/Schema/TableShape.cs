using System.Text.RegularExpressions;

namespace Webhook.Persistence;

/// <summary>The names of a table's columns, and of those in its primary key.</summary>
internal sealed partial record TableShape(string Name, IReadOnlyList<string> Columns, IReadOnlyList<string> Key)
{
    private const string PrimaryKey = "PRIMARY KEY";

    /// <summary>Reads the shape from what <c>CREATE TABLE</c> has in parentheses, so that the two cannot differ.</summary>
    public static TableShape Parse(string name, string definitions)
    {
        var parts = CommaOutsideParentheses().Split(definitions).Select(part => part.Trim()).ToList();
        var key = parts.Single(part => part.Contains(PrimaryKey, StringComparison.Ordinal));
        return new TableShape(
            name,
            [.. parts.Select(FirstWord).Where(word => word is not ("PRIMARY" or "UNIQUE"))],
            key.StartsWith(PrimaryKey, StringComparison.Ordinal)
                ? key[PrimaryKey.Length..].Trim(' ', '(', ')').Split(',', StringSplitOptions.TrimEntries)
                : [FirstWord(key)]);
    }

    private static string FirstWord(string text) => text.Split(' ')[0];

    [GeneratedRegex(@",(?![^(]*\))")]
    private static partial Regex CommaOutsideParentheses();
}
