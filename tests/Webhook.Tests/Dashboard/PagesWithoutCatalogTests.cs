namespace Webhook.Tests.Dashboard;

public sealed class PagesWithoutCatalogTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Theory]
    [InlineData("/docs", "Next steps")]
    [InlineData("/link/invite", "each completed lesson")]
    public async Task A_platform_that_sends_only_lessons_offers_no_event_types(string path, string text)
    {
        var html = await shared.Node.Http.GetStringAsync(path);

        Assert.Contains(text, html, StringComparison.Ordinal);
        Assert.DoesNotMatch("choose-event-types|available-types|event_types", html);
    }
}
