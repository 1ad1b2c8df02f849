using System.Net;

namespace Webhook.Tests.Dashboard;

/// <summary>Chat and email clients often include trailing punctuation in a link.</summary>
public sealed class TrailingPunctuationRedirectTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Theory]
    [InlineData("/cluster.", "/cluster")]
    [InlineData("/).", "/")]
    [InlineData("/subscriptions?phase=Suspended%3E).", "/subscriptions?phase=Suspended")]
    [InlineData("/subscriptions/nobody…", "/subscriptions/nobody")]
    [InlineData("/nowhere,", "/nowhere")]
    [InlineData("/subscriptions/ends-with-a-stop.", null)]
    [InlineData("//example.com/elsewhere.", null)]
    public async Task Trailing_punctuation_redirects_to_the_intended_page_but_never_to_another_site(string address, string? meant)
    {
        await shared.Node.CreateAsync("ends-with-a-stop.", "https://example.com/hook");
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var answer = await visitor.Http.GetAsync(new Uri(visitor.Http.BaseAddress!.GetLeftPart(UriPartial.Authority) + address));
        Assert.Equal(meant, answer.Headers.Location?.ToString());
        Assert.Equal(meant is null, answer.StatusCode != HttpStatusCode.Redirect);
    }
}
