namespace Webhook.Tests.Documentation;

/// <summary>Checks the samples in the pages for support.</summary>
public sealed class SupportPageTests
{
    [Fact]
    public void The_erasure_snippet_is_an_excerpt_of_the_outbox_sample()
    {
        var snippet = Assert.Single(GetPage("personal-data.md").CodeIn("csharp"));
        Assert.Contains(snippet.Trim(), Repository.Read("docs", "samples", "outbox", "Program.cs"), StringComparison.Ordinal);
    }

    private static Page GetPage(string file) => Manual.Pages.Single(page => page.Name == Path.Combine("docs", file));
}
