using System.Buffers.Text;
using System.Text;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>Suspicious pasted values are used as entered, but cause a warning.</summary>
public sealed class SettingsWarningsTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 9, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("https://example.com/invoke?api-version=1&amp;sig=abc", "HTML entities")]
    [InlineData("https://example.com/invoke?api-version=1\\u0026sig=abc", "backslash")]
    [InlineData("https://example.com\\/hook", "backslash")]
    [InlineData("https://example.com/webhooks?token=abc_x000D__x000A_", "line break")]
    [InlineData("https://example.com/a,https://example.com/b", "two URLs")]
    [InlineData("https://example.com/hooks/catch/12345/ab…", "truncated")]
    [InlineData("https://example.com/hooks/catch/****/ab", "masked")]
    [InlineData("https://example.com/hooks/<token>", "placeholder")]
    [InlineData("https://example.com/hooks/%3Ctoken%3E", "placeholder")]
    [InlineData("https://example.com/hooks/{{token}}", "placeholder")]
    [InlineData("https://example.com/hooks/$WEBHOOK_TOKEN", "placeholder")]
    [InlineData("https://your-domain.com/hook", "placeholder")]
    [InlineData("https://example.com/webhook-test/15891c0a", "/webhook/")]
    [InlineData("https://script.google.com/macros/s/AKfy/dev", "/exec")]
    [InlineData("https://eur01.safelinks.protection.outlook.com/?url=https%3A%2F%2Fexample.com", "email client")]
    [InlineData("https://zapier.com/editor/123/published", "web page")]
    [InlineData("https://prod-33.westeurope.logic.azure.com:443/workflows/a/triggers/manual/paths/invoke?api-version=2016-06-01", "“sig=”")]
    [InlineData("https://example.com/invoke?sp=%252Ftriggers%252Frun", "encoded twice")]
    [InlineData("https://example.com/hook?token=abc%0D%0A", "stray")]
    [InlineData("https://example.com/%E2%80%8Bhook", "stray")]
    [InlineData("https://example.com/hook?a=3D1&token=3Dabc", "source of an email")]
    [InlineData("https://example.com/hooks/undefined", "“undefined”")]
    [InlineData("https://example.com/hook)", "punctuation")]
    [InlineData("https://example.com/web–hook", "dash")]
    [InlineData("https://example.com/hook.", "punctuation")]
    public void A_suspicious_URL_causes_a_warning(string url, string warning) => AssertWarns(SettingsChange.None with { CallbackUrl = url }, warning);

    [Theory]
    [InlineData("https://example.com")]
    [InlineData("https://hooks.zapier.com/hooks/catch/1234567/abc123/")]
    [InlineData("https://hook.eu1.make.com/abcdefghijklmnop")]
    [InlineData(
        "https://prod-33.westeurope.logic.azure.com:443/workflows/a/triggers/manual/paths/invoke?api-version=2016-06-01&sp=%2Ftriggers%2Fmanual%2Frun&sv=1.0&sig=abc-_x")]
    [InlineData("https://script.google.com/macros/s/AKfy/exec")]
    [InlineData("https://example.com/hook?ids[]=7&ids[]=8&$filter=a&next=https://example.org/")]
    [InlineData("https://www123.your-server.de/hook")]
    [InlineData("https://example.com/über?q=100%25")]
    [InlineData("https://example.com/hook(1)?view=3D&q=null-island")]
    public void A_plausible_URL_causes_no_warning(string url) => Assert.Null(SettingsWarnings.ForUrl(url));

    [Theory]
    [InlineData("Basic webhook:database", "base64 of name:password")]
    [InlineData("Basic ZGF0YWJhc2U=", "base64 of name:password")]
    [InlineData("Bearer: abc", "colon")]
    [InlineData("Bearer Bearer abc", "same word twice")]
    [InlineData("Bearer  abc", "two spaces")]
    [InlineData("Bearer", "incomplete")]
    [InlineData("Bearer undefined", "“undefined”")]
    [InlineData("Bearer <your value>", "placeholder")]
    [InlineData("Bearer your-token", "placeholder")]
    [InlineData("Bearer ${TOKEN}", "placeholder")]
    [InlineData("Bearer eyJhbGciOi…", "truncated")]
    [InlineData("Bearer ••••••••", "masked")]
    [InlineData("Bearer \"abc\"", "quotes around the token")]
    [InlineData("-H 'Authorization: Bearer abc'", "header's name")]
    [InlineData("{\"Authorization\": \"Bearer abc\"}", "header's name")]
    [InlineData("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "signing secret")]
    public void A_suspicious_header_value_causes_a_warning(string value, string warning)
    {
        AssertWarns(SettingsChange.None with { Authorization = new Secret(value) }, warning);
        var headers = HeaderCollection.None.With("X-Key", new Secret(value));
        AssertWarns(SettingsChange.None with { Headers = headers }, "The value of X-Key ");
    }

    [Theory]
    [InlineData("Basic webhook:hush")]
    [InlineData("Basic hush")]
    [InlineData("Bearer: hush")]
    [InlineData("Bearer Bearer hush")]
    [InlineData("Bearer  hush")]
    [InlineData("Bearer <hush>")]
    [InlineData("Bearer hush…")]
    [InlineData("Bearer \"hush\"")]
    [InlineData("X-Key: hush")]
    [InlineData("-H 'Authorization: Bearer hush'")]
    [InlineData("whsec_hush9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    public void A_warning_does_not_quote_the_header_value(string value)
    {
        var secret = new Secret(value);
        var change = SettingsChange.None with { Authorization = secret, Headers = HeaderCollection.None.With("X-Key", secret) };

        var warnings = SettingsWarnings.For(change, Now);

        Assert.Matches("header value.*value of X-Key", warnings);
        Assert.DoesNotContain("hush", warnings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("webhook:abc", "base64")]
    [InlineData("svc-webhook:abc def", "base64")]
    [InlineData("ann@example.com:abc", "base64")]
    [InlineData("X-Api-Key: abc", "custom header")]
    [InlineData("x-api-key:abc", "custom header")]
    [InlineData("apikey: abc", "custom header")]
    [InlineData("Ocp-Apim-Subscription-Key: abc", "custom header")]
    [InlineData("-H 'X-Api-Key: abc'", "custom header")]
    public void A_password_or_another_header_is_suspicious_only_as_the_Authorization_value(string value, string warning)
    {
        var change = SettingsChange.None with { Authorization = new Secret(value) };
        AssertWarns(change, warning);
        Assert.DoesNotContain("abc", SettingsWarnings.For(change, Now), StringComparison.Ordinal);
        Assert.Null(SettingsWarnings.For(SettingsChange.None with { Headers = HeaderCollection.None.With("X-Key", new Secret(value)) }, Now));
        Assert.Null(SettingsWarnings.For(SettingsChange.None with { OAuth = OAuthChange.None with { ClientSecret = new Secret(value) } }, Now));
    }

    [Theory]
    [InlineData("abc", "^The header name api_key has an underscore")]
    [InlineData("<token>", "placeholder.*underscore")]
    public void An_underscore_in_a_header_name_causes_a_warning_that_hides_no_other(string value, string warning)
    {
        var change = SettingsChange.None with { Headers = HeaderCollection.None.With("api_key", new Secret(value)) };
        Assert.Matches(warning, SettingsWarnings.For(change, Now));
    }

    [Fact]
    public void Removing_a_header_with_an_underscore_causes_no_warning() =>
        Assert.Null(
            SettingsWarnings.For(SettingsChange.None with { Headers = HeaderCollection.None.With("api_key", null) }, Now));

    [Fact]
    public void A_custom_header_value_that_repeats_the_name_causes_a_warning() =>
        AssertWarns(SettingsChange.None with { Headers = HeaderCollection.None.With("X-Api-Key", new Secret("x-api-key: abc")) }, "header's name");

    [Theory]
    [InlineData("Bearer 123:abc")]
    [InlineData("key=AAAA:abc")]
    [InlineData("ApiKey abc")]
    [InlineData("Basic d2ViaG9vazpkYXRhYmFzZQ==")]
    [InlineData("Token token=\"abc\", user=\"7\"")]
    [InlineData("AWS4-HMAC-SHA256 Credential=a/b, SignedHeaders=host, Signature=c")]
    [InlineData("SharedAccessSignature sr=a%2Fb&sig=c%3D&se=1")]
    [InlineData("")]
    public void A_plausible_header_value_causes_no_warning(string value) =>
        Assert.Null(SettingsWarnings.For(SettingsChange.None with { Authorization = new Secret(value) }, Now));

    [Theory]
    [InlineData(-1, "expired on 30 January 2026")]
    [InlineData(1, "expires on 1 February 2026")]
    [InlineData(100, null)]
    public void A_token_that_expires_soon_causes_a_warning(int days, string? warning)
    {
        var claims = Base64Url.EncodeToString(Encoding.UTF8.GetBytes($$"""{"sub":"7","exp":{{Now.AddDays(days).ToUnixTimeSeconds()}}}"""));
        var said = SettingsWarnings.For(SettingsChange.None with { Authorization = new Secret($"Bearer eyJhbGciOiJIUzI1NiJ9.{claims}.c2lnbmF0dXJl") }, Now);
        Assert.Equal(warning is null, said is null);
        Assert.Contains(warning ?? "", said ?? "", StringComparison.Ordinal);
    }

    private static void AssertWarns(SettingsChange change, string warning) =>
        Assert.Contains(warning, SettingsWarnings.For(change, Now), StringComparison.Ordinal);
}
