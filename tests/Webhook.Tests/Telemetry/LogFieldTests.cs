using System.Text.RegularExpressions;

namespace Webhook.Tests.Telemetry;

/// <summary>
/// Operators query logs by field, so a message may change its wording and get more placeholders, but must keep the released ones.
/// <c>log-fields.txt</c> has a line for each released message that has fields: its class, and the fields in alphabetical order.
/// </summary>
public sealed partial class LogFieldTests
{
    private static readonly string ReleasedPath = Repository.PathOf("tests", "Webhook.Tests", "Telemetry", "log-fields.txt");

    [Fact]
    public void Every_released_log_message_keeps_its_fields()
    {
        List<string> logged = [.. SourceFiles().SelectMany(DescribeMessages).Order(StringComparer.Ordinal)];

        var missing = FindMissing(File.ReadAllLines(ReleasedPath), logged);

        Assert.True(missing.Count == 0, $"Never rename or remove a log field. No longer logged:\n{string.Join('\n', missing)}");
        if (Environment.GetEnvironmentVariable("WRITE_LOG_FIELDS") == "1")
        {
            File.WriteAllLines(ReleasedPath, logged);
        }
    }

    [Fact]
    public void A_new_field_or_message_is_allowed_but_one_message_cannot_stand_in_for_two()
    {
        string[] released = ["Sweep: Fault", "Sweep: Count Fault"];

        Assert.Empty(FindMissing(released, ["Sweep: Count Fault Id", "Sweep: Fault Id", "Other: Id"]));
        Assert.Equal(["Sweep: Fault"], FindMissing(released, ["Sweep: Count Fault", "Other: Fault"]));
    }

    private static List<string> FindMissing(string[] released, List<string> logged)
    {
        var unmatched = logged.Select(line => line.Split(' ')).OrderBy(words => words.Length).ToList();
        var missing = new List<string>();
        foreach (var line in released.OrderByDescending(line => line.Count(c => c == ' ')))
        {
            var match = unmatched.Find(words => line.Split(' ').All(words.Contains));
            if (match is null || !unmatched.Remove(match))
            {
                missing.Add(line);
            }
        }

        return missing;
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
