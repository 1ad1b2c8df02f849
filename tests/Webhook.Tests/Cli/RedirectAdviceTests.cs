using Webhook.Cli;

namespace Webhook.Tests.Cli;

public sealed class RedirectAdviceTests
{
    private const string Route = "v1/subscriptions/v1/events/a%3Ab";

    [Theory]
    [InlineData("http://old.test/", $"https://new.test/{Route}?limit=5", "https://new.test")]
    [InlineData("http://old.test/", "https://new.test:8443/v1/subscriptions/v1/events/a:b", "https://new.test:8443")]
    [InlineData("http://old.test/", $"/hooks/{Route}", "http://old.test/hooks")]
    [InlineData("http://old.test/v1/hooks/", $"https://name:secret@[::1]/v1/hooks/{Route}", "https://[::1]/v1/hooks")]
    public void A_moved_API_is_named_by_its_base_URL(string baseUrl, string location, string moved) =>
        Assert.EndsWith($"--url {moved}", Advise(baseUrl, location), StringComparison.Ordinal);

    [Theory]
    [InlineData($"https://login.test/start?token=secret&next=/{Route}")]
    [InlineData("/login")]
    [InlineData("/")]
    [InlineData($"/{Route}?token=secret")]
    public void A_sign_in_page_is_not_offered_as_the_URL(string location)
    {
        var advice = Advise("http://old.test/", location);

        Assert.Contains("sign-in", advice, StringComparison.Ordinal);
        Assert.DoesNotMatch("--url http|secret", advice);
    }

    private static string Advise(string baseUrl, string location) => RedirectAdvice.For(
        new Uri(baseUrl),
        new Uri($"{baseUrl}{Route}?limit=5"),
        new Uri(location, location.StartsWith('/') ? UriKind.Relative : UriKind.Absolute));
}
