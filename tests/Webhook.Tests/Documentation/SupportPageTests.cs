namespace Webhook.Tests.Documentation;

/// <summary>Checks what samples and released files rely on in the pages for support.</summary>
public sealed class SupportPageTests
{
    [Fact]
    public void The_erasure_snippet_is_an_excerpt_of_the_outbox_sample()
    {
        var snippet = Assert.Single(GetPage("personal-data.md").CodeIn("csharp"));
        Assert.Contains(snippet.Trim(), Repository.Read("docs", "samples", "outbox", "Program.cs"), StringComparison.Ordinal);
    }

    /// <summary>The alert rules of 0.3.0 link to these anchors in <c>docs/operating.md</c>.</summary>
    [Theory]
    [InlineData("webhookundeliveredgrowing")]
    [InlineData("webhookattemptslate")]
    [InlineData("webhookeventsturnedaway")]
    [InlineData("webhooksubscriptionssuspended")]
    [InlineData("webhookmanysuspensions")]
    [InlineData("webhookjournalfailing")]
    [InlineData("webhooknodeunreachable")]
    [InlineData("webhooknodedown")]
    [InlineData("webhooksummarylagging")]
    public void A_released_runbook_link_leads_to_its_runbook(string anchor)
    {
        Assert.Contains($"<a id=\"{anchor}\"></a>", GetPage("operating.md").Text, StringComparison.Ordinal);
        Assert.Contains(anchor, GetPage("monitoring.md").Anchors);
    }

    private static Page GetPage(string file) => Manual.Pages.Single(page => page.Name == Path.Combine("docs", file));
}
