using System.Text.RegularExpressions;

namespace Webhook.Tests;

/// <summary>Extracts sections and code from the receiver guide.</summary>
internal static class GuideText
{
    /// <summary>The text and code blocks under <paramref name="heading"/>.</summary>
    public static (string Text, IReadOnlyList<string> Code) Section(string heading)
    {
        var text = Repository.Read("docs", "receiving.md");
        var section = Regex.Match(text, $"^##+ {Regex.Escape(heading)}\n(.*?)(?=^##|\\z)", RegexOptions.Multiline | RegexOptions.Singleline);
        Assert.True(section.Success, $"docs/receiving.md has no section {heading}");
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
