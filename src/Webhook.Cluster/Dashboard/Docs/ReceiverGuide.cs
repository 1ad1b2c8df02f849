using System.Text.RegularExpressions;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;
using Webhook.Cluster.Subscriptions;

namespace Webhook.Cluster.Dashboard.Docs;

/// <summary>The manual's pages for customers, rendered as one HTML page, with the entries of its table of contents.</summary>
internal sealed partial record ReceiverGuide(string Html, IReadOnlyList<(string Id, string Title, bool IsNested)> Sections)
{
    /// <summary>The section that only a platform with a catalog shows. No other section links to it.</summary>
    public const string EventTypesId = "choose-event-types";

    /// <summary>Starts the last part of a page, which needs the CLI or an API key and is not shown to customers.</summary>
    private const string OperatorHeading = "\n## For operators";

    /// <summary>The ids that headings had in earlier releases, by their current id. Old links still use them.</summary>
    private static readonly Dictionary<string, string[]> FormerIds = new(StringComparer.Ordinal)
    {
        ["try-it-locally"] = ["send-it-a-sample"],
        ["payload"] = ["what-you-receive"],
        ["verify-the-signature"] = ["other-languages"],
        ["responses-and-retries"] = ["what-your-answer-does"],
        ["while-your-endpoint-is-down"] = ["if-your-server-is-down"],
        ["duplicates"] = ["duplicates-and-order"],
        ["check-for-missing-events"] = ["check-that-nothing-is-missing", "missing-events", "special-cases"],
        ["recover-missed-events"] =
        [
            "get-what-you-missed", "fill-a-gap", "delivery-is-failing-suspended-or-paused", "events-are-parked",
            "you-lost-events-after-receiving-them", "one-learners-result-is-missing", "your-filter-left-out-too-much",
        ],
        ["nothing-has-ever-arrived"] = ["if-nothing-ever-arrived"],
        ["filter-events"] = ["set-a-filter", "what-a-filter-affects"],
        ["transform-the-payload"] = ["get-the-data-in-another-form", "write-an-expression"],
        ["use-mutual-tls"] = ["use-mutual-tls-or-a-private-ca"],
    };

    /// <summary>The files in <c>docs/</c>: the guide, then its reference pages. Headings must be unique across them.</summary>
    public static IReadOnlyList<string> Pages { get; } =
        ["receiving.md", "receiver-reference.md", "filters.md", "certificates.md"];

    /// <summary>Renders the pages, using <paramref name="phrases"/> to replace the default settings.</summary>
    public static ReceiverGuide Create(IReadOnlyDictionary<string, string> phrases)
    {
        // Use GitHub's heading ids, so that anchors work both here and in the repository.
        var pipeline = new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub)
            .DisableHtml().Build();
        var documents = Pages.ToDictionary(
            page => page, page => Markdown.Parse(InlineSamples(GuideSettings.Apply(ReadPage(page), phrases)), pipeline));
        var titleIds = documents.ToDictionary(page => page.Key, page => GetId(page.Value.OfType<HeadingBlock>().First()));

        using var html = new StringWriter();
        var renderer = new HtmlRenderer(html) { LinkRewriter = link => RewriteLink(link, titleIds) };
        pipeline.Setup(renderer);
        var sections = new List<(string, string, bool)>();
        foreach (var page in Pages)
        {
            var isReference = page != Pages[0];
            foreach (var heading in documents[page].OfType<HeadingBlock>())
            {
                if (heading.Level <= 2)
                {
                    sections.Add((GetId(heading), GetTitle(heading), heading.Level == 2));
                }

                AddFormerIds(heading);
                if (isReference)
                {
                    Demote(heading);
                }
            }

            foreach (var code in documents[page].Descendants<CodeInline>())
            {
                // Markdig keeps the backslash that escapes a pipe inside a table.
                code.Content = code.Content.Replace(@"\|", "|", StringComparison.Ordinal);
            }

            renderer.Render(documents[page]);
        }

        return new ReceiverGuide(html.ToString(), sections);
    }

    /// <summary>Splits <see cref="Html"/> around the section about event types.</summary>
    public (string Before, string Section, string After) SplitAtEventTypes()
    {
        var start = Html.IndexOf($"<h2 id=\"{EventTypesId}\"", StringComparison.Ordinal);
        var end = Html.IndexOf("<h2 ", start + 1, StringComparison.Ordinal);
        return (Html[..start], Html[start..end], Html[end..]);
    }

    /// <summary>The Markdown of a page, without its part for operators.</summary>
    public static string ReadPage(string page) => LessonFiles.Read(page).Split(OperatorHeading)[0];

    /// <summary>
    /// Shows each linked sample file below its paragraph, because customers cannot open the repository.
    /// A file that the page already shows is not repeated.
    /// </summary>
    private static string InlineSamples(string markdown) => SampleLink().Replace(markdown, match =>
    {
        var sample = LessonFiles.Read(match.Groups["file"].Value);
        var block = markdown.Contains(sample, StringComparison.Ordinal) ? "" : $"\n\n```\n{sample}```";
        return $"{match.Groups["text"]}{match.Groups["rest"]}{block}";
    });

    /// <summary>Turns links between pages into anchors under <c>/docs</c>. The site resolves URLs against its root.</summary>
    private static string RewriteLink(string link, Dictionary<string, string> titleIds) => link.Split('#') switch
    {
        _ when link.Contains("://", StringComparison.Ordinal) => link,
        [var page, var id] when page.Length == 0 || titleIds.ContainsKey(page) => $".{DocsEndpoints.Path}#{id}",
        [var page] when titleIds.TryGetValue(page, out var id) => $".{DocsEndpoints.Path}#{id}",
        _ => $".{DocsEndpoints.Path}/{link}",
    };

    private static void AddFormerIds(HeadingBlock heading)
    {
        foreach (var id in FormerIds.GetValueOrDefault(GetId(heading)) ?? [])
        {
            heading.Inline!.AppendChild(new HtmlInline($"<span id=\"{id}\"></span>"));
        }
    }

    /// <summary>Moves a heading down one level, so that the combined page has a single <c>h1</c>.</summary>
    private static void Demote(HeadingBlock heading)
    {
        if (heading.Level == 1)
        {
            heading.GetAttributes().AddClass("title");
        }

        heading.Level++;
    }

    private static string GetId(HeadingBlock heading) => heading.GetAttributes().Id!;

    private static string GetTitle(HeadingBlock heading) =>
        string.Concat(heading.Inline!.Descendants<LiteralInline>().Select(text => text.Content.ToString()));

    [GeneratedRegex(@"\[(?<text>[^\]]+)\]\(samples/receivers/(?<file>[^)]+)\)(?<rest>[^\r\n]*)")]
    private static partial Regex SampleLink();
}
