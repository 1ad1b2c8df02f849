using System.Text.RegularExpressions;

namespace Webhook.Tests;

/// <summary>README, CONTRIBUTING, the changelog and all pages of <c>docs/</c>.</summary>
internal static class Manual
{
    private static readonly string[] RootPages = ["README.md", "CONTRIBUTING.md", "CHANGELOG.md"];

    public static IReadOnlyList<Page> Pages { get; } =
    [
        .. RootPages.Select(name => Repository.PathOf(name))
            .Concat(Directory.GetFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories))
            .Select(path => new Page(Path.GetRelativePath(Repository.Root, path), File.ReadAllText(path))),
    ];
}

/// <summary>A Markdown page, named by its path in the repository.</summary>
internal sealed partial record Page(string Name, string Text)
{
    /// <summary>The targets of relative links and images.</summary>
    public IEnumerable<string> Links =>
        Link().Matches(Prose)
            .Select(link => link.Groups[1].Value)
            .Where(target => !target.Contains("://", StringComparison.Ordinal));

    /// <summary>All inline code spans.</summary>
    public IEnumerable<string> Names => InlineCode().Matches(Prose).Select(name => name.Groups[1].Value);

    /// <summary>The shell commands that run one of this repository's programs.</summary>
    public IEnumerable<(string Project, string Arguments)> Commands => CodeIn("sh").SelectMany(block => Command().Matches(block)).Select(line =>
        (line.Groups["project"] is { Success: true } project ? project.Value : "src/Webhook.Cluster", line.Groups["arguments"].Value.Trim()));

    /// <summary>The headings' ids, as GitHub generates them, and the ids that keep former headings' links working.</summary>
    public IEnumerable<string> Anchors => Heading().Matches(Prose)
        .Select(heading => NonAnchorCharacter().Replace(heading.Groups[1].Value.ToLowerInvariant(), "").Replace(' ', '-'))
        .Concat(FormerId().Matches(Prose).Select(anchor => anchor.Groups[1].Value));

    private string Prose => Block().Replace(Text, "");

    /// <summary>The fenced code blocks whose language matches the regex <paramref name="language"/>.</summary>
    public IReadOnlyList<string> CodeIn(string language) =>
        [.. Regex.Matches(Text, $"^```{language}\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline).Select(block => block.Groups[1].Value)];

    [GeneratedRegex(@"^(webhook|dotnet run --project (?<project>\S+)( -c Release)? --) (?<arguments>(""[^""\n]*""|[^#&<>\n])+)", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex("`([^`\n]+)`")]
    private static partial Regex InlineCode();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("<a id=\"([^\"]+)\"></a>")]
    private static partial Regex FormerId();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NonAnchorCharacter();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();
}
