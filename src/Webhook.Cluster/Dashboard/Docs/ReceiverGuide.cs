using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;
using Webhook.Cluster.Subscriptions;

namespace Webhook.Cluster.Dashboard.Docs;

/// <summary><c>docs/receiving.md</c> as HTML, with the settings of this node.</summary>
/// <param name="Html">The whole text.</param>
/// <param name="Sections">Id and title of each section, for the table of contents.</param>
internal sealed record ReceiverGuide(string Html, IReadOnlyList<(string Id, string Title)> Sections)
{
    /// <summary>Makes it with the settings that <paramref name="phrases"/> name.</summary>
    public static ReceiverGuide Of(IReadOnlyDictionary<string, string> phrases)
    {
        // The same ids as on the code's own site, so that links within the text work in both places.
        var pipeline = new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub)
            .DisableHtml().Build();
        var document = Markdown.Parse(OwnSettings.Apply(LessonFiles.Read(LessonFiles.Guide), phrases), pipeline);
        foreach (var code in document.Descendants<CodeInline>())
        {
            // In a table this sign needs a backslash, which the library leaves there.
            code.Content = code.Content.Replace(@"\|", "|", StringComparison.Ordinal);
        }

        using var html = new StringWriter();
        var renderer = new HtmlRenderer(html) { LinkRewriter = AddressOf };
        pipeline.Setup(renderer);
        renderer.Render(document);
        var sections = document.OfType<HeadingBlock>().Where(h => h.Level == 2).Select(h => (h.GetAttributes().Id!, TextOf(h)))
            .ToList();
        return new ReceiverGuide(html.ToString(), sections);
    }

    /// <summary>Pages of the node resolve addresses from its root, and the text's own are below <c>/docs</c>.</summary>
    private static string AddressOf(string link) =>
        link.StartsWith('#') ? $".{DocsEndpoints.Path}{link}"
        : link.Contains("://", StringComparison.Ordinal) ? link
        : $".{DocsEndpoints.Path}/{link}";

    private static string TextOf(HeadingBlock heading) =>
        string.Concat(heading.Inline!.Descendants<LiteralInline>().Select(text => text.Content.ToString()));
}
