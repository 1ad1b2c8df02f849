using System.Text.RegularExpressions;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Architecture;

/// <summary>Code that only the previous release needs is marked, and must be deleted when the version is raised.</summary>
public sealed partial class CompatibilityMarkTests
{
    private static readonly Version Current = Version.Parse(typeof(Node).Assembly.GetName().Version!.ToString(3));

    private static readonly Version Previous = Directory
        .GetDirectories(Repository.PathOf("tests", "Webhook.System.Tests", "Released"))
        .Select(folder => Version.Parse(Path.GetFileName(folder)))
        .Where(version => version < Current)
        .Max()!;

    [GeneratedRegex(@"(?://|#|\*|<!--) *compat: *(?<version>\d+\.\d+)?")]
    private static partial Regex Mark { get; }

    [Fact]
    public void No_mark_names_a_version_before_the_previous_release()
    {
        var expired =
            from folder in (string[])["src", "bench", "hocon", "monitoring", "packaging", "docker"]
            from file in ListSources(Repository.PathOf(folder))
            from line in File.ReadLines(file).Index()
            where HasExpiredMark(line.Item, Previous)
            select $"{Path.GetRelativePath(Repository.Root, file)}:{line.Index + 1}";

        var places = expired.ToList();
        Assert.True(places.Count == 0, $"{Previous} is the previous release. Delete the code at {string.Join(", ", places)}.");
    }

    [Theory]
    [InlineData("    // compat: 0.9", true)]
    [InlineData("# compat: 0.21.0", true)]
    [InlineData("@* compat: 0.21 *@", true)]
    [InlineData("// compat: older nodes", true)]
    [InlineData("// compat: 0.22", false)]
    [InlineData("// old data: 0.4", false)]
    public void A_mark_has_expired_unless_it_names_the_previous_release_or_a_later_one(string line, bool hasExpired) =>
        Assert.Equal(hasExpired, HasExpiredMark(line, new Version(0, 22, 0)));

    [Fact]
    public void The_oldest_member_that_may_join_is_the_previous_release() =>
        Assert.Equal(Previous.ToString(), MemberVersions.Oldest.ToString());

    private static bool HasExpiredMark(string line, Version previous) =>
        Mark.Match(line) is { Success: true } mark
        && (!Version.TryParse(mark.Groups["version"].ValueSpan, out var named)
            || named < new Version(previous.Major, previous.Minor));

    private static IEnumerable<string> ListSources(string folder) => Directory.EnumerateDirectories(folder)
        .Where(child => Path.GetFileName(child) is not ("bin" or "obj" or "data" or "node_modules"))
        .SelectMany(ListSources)
        .Concat(Directory.EnumerateFiles(folder));
}
