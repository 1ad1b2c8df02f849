using System.Text.RegularExpressions;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;
using Webhook.Cluster.Subscriptions;

namespace Webhook.Cluster.Dashboard.Docs;

/// <summary><c>docs/receiving.md</c> rendered as HTML, with its sections for the table of contents.</summary>
internal sealed partial record ReceiverGuide(string Html, IReadOnlyList<(string Id, string Title)> Sections)
{
    /// <summary>Renders the guide, using <paramref name="phrases"/> to replace the default settings.</summary>
    public static ReceiverGuide Create(IReadOnlyDictionary<string, string> phrases)
    {
        // Use GitHub's heading ids, so that anchors work both here and in the repository.
        var pipeline = new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub)
            .DisableHtml().Build();
        var markdown = InlineSamples(GuideSettings.Apply(LessonFiles.Read(LessonFiles.Guide), phrases));
        var document = Markdown.Parse(markdown, pipeline);
        foreach (var code in document.Descendants<CodeInline>())
        {
            // Markdig keeps the backslash that escapes a pipe inside a table.
            code.Content = code.Content.Replace(@"\|", "|", StringComparison.Ordinal);
        }

        using var html = new StringWriter();
        var renderer = new HtmlRenderer(html) { LinkRewriter = RewriteLink };
        pipeline.Setup(renderer);
        renderer.Render(document);
        var sections = document.OfType<HeadingBlock>().Where(h => h.Level == 2)
            .Select(h => (h.GetAttributes().Id!, GetTitle(h))).ToList();
        return new ReceiverGuide(html.ToString(), sections);
    }

    /// <summary>Shows each linked sample file below its paragraph, because customers cannot open the repository.</summary>
    private static string InlineSamples(string markdown) => SampleLink().Replace(markdown, match =>
        $"{match.Groups["text"]}{match.Groups["rest"]}\n\n```\n{LessonFiles.Read(match.Groups["file"].Value)}```");

    /// <summary>Rebases the guide's relative links onto <c>/docs</c>, because pages resolve URLs against the site root.</summary>
    private static string RewriteLink(string link) =>
        link.StartsWith('#') ? $".{DocsEndpoints.Path}{link}"
        : link.Contains("://", StringComparison.Ordinal) ? link
        : $".{DocsEndpoints.Path}/{link}";

    private static string GetTitle(HeadingBlock heading) =>
        string.Concat(heading.Inline!.Descendants<LiteralInline>().Select(text => text.Content.ToString()));

    [GeneratedRegex(@"\[(?<text>[^\]]+)\]\(samples/receivers/(?<file>[^)]+)\)(?<rest>[^\r\n]*)")]
    private static partial Regex SampleLink();
}
