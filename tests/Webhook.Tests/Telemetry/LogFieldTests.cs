using System.Text.RegularExpressions;

namespace Webhook.Tests.Telemetry;

/// <summary>
/// Operators query logs by field, so a message's wording may change, but not its placeholders. <c>log-fields.txt</c> has a line
/// for each message that has fields: its class, and the fields in alphabetical order.
/// </summary>
public sealed partial class LogFieldTests
{
    private static readonly string[] Pinned =
        File.ReadAllLines(Repository.PathOf("tests", "Webhook.Tests", "Telemetry", "log-fields.txt"));

    private static readonly string[] Logged = [.. SourceFiles().SelectMany(DescribeMessages)];

    [Fact]
    public void Every_log_message_keeps_its_fields()
    {
        var missing = Subtract(Pinned, Logged);
        Assert.True(missing.Count == 0, $"Never rename or remove a log field. No longer logged:\n{string.Join('\n', missing)}");
    }

    [Fact]
    public void Every_log_message_has_its_fields_pinned()
    {
        var added = Subtract(Logged, Pinned);
        Assert.True(added.Count == 0, $"Add these lines to log-fields.txt:\n{string.Join('\n', added)}");
    }

    /// <summary>Unlike <c>Except</c>, this counts equal lines, because a class can log the same fields in two messages.</summary>
    private static List<string> Subtract(string[] lines, string[] others)
    {
        var rest = lines.ToList();
        foreach (var other in others)
        {
            rest.Remove(other);
        }

        return rest;
    }

    private static IEnumerable<string> SourceFiles() =>
        from path in Directory.EnumerateFiles(Repository.PathOf("src"), "*", SearchOption.AllDirectories)
        where Path.GetExtension(path) is ".cs" or ".razor"
        where !Path.GetRelativePath(Repository.Root, path).Split(Path.DirectorySeparatorChar).Intersect(["bin", "obj"]).Any()
        select path;

    private static IEnumerable<string> DescribeMessages(string path)
    {
        var className = Path.GetFileName(path).Split('.')[0];
        foreach (Match statement in LogStatement().Matches(File.ReadAllText(path)))
        {
            var fields = Placeholder().Matches(statement.Value).Select(field => field.Groups[1].Value).ToList();
            if (fields.Count > 0)
            {
                yield return $"{className}: {string.Join(' ', fields.Order(StringComparer.Ordinal))}";
            }
        }
    }

    [GeneratedRegex(@"(\[LoggerMessage|\.Log(Trace|Debug|Information|Warning|Error|Critical)?)\(.*?;\n", RegexOptions.Singleline)]
    private static partial Regex LogStatement();

    [GeneratedRegex(@"\{([A-Z]\w*)[:}]")]
    private static partial Regex Placeholder();
}
