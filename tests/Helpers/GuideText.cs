using System.Text.RegularExpressions;

namespace Webhook.Tests;

/// <summary>Extracts sections and code from the receiver guide and its reference pages.</summary>
internal static class GuideText
{
    /// <summary>The pages that nodes serve to customers.</summary>
    public static IReadOnlyList<string> Pages { get; } = ["receiving.md", "receiver-reference.md", "filters.md", "certificates.md"];

    public static string All => string.Join('\n', Pages.Select(page => Repository.Read("docs", page)));

    /// <summary>The text and code blocks under <paramref name="heading"/>.</summary>
    public static (string Text, IReadOnlyList<string> Code) Section(string heading)
    {
        var pattern = $"^#+ {Regex.Escape(heading)}\n(.*?)(?=^##|\\z)";
        var section = Assert.Single(
            Pages.Select(
                page => Regex.Match(Repository.Read("docs", page), pattern, RegexOptions.Multiline | RegexOptions.Singleline)),
            match => match.Success);
        return (section.Value, CodeIn(section.Value, "[a-z]+"));
    }

    /// <summary>The sample files that the section under <paramref name="heading"/> links to.</summary>
    public static IReadOnlyList<(string File, string Code)> Samples(string heading) =>
    [
        .. Regex.Matches(Section(heading).Text, @"\]\((samples/[^)]+)\)")
            .Select(link => (Path.GetFileName(link.Groups[1].Value), Repository.Read("docs", link.Groups[1].Value))),
    ];

    /// <summary>The fenced code blocks whose language matches the regex <paramref name="language"/>.</summary>
    public static IReadOnlyList<string> CodeIn(string markdown, string language) =>
        [.. Regex.Matches(markdown, $"^```{language}\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline).Select(block => block.Groups[1].Value)];
}
