using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>Validation of callback URLs.</summary>
public class CallbackUrlTests
{
    [Theory]
    [InlineData("https://example.com")]
    [InlineData("https://example.com:8443/hook?customer=1&x=%20")]
    [InlineData("HTTPS://EXAMPLE.COM/Hook")]
    [InlineData("https://bücher.example/hook")]
    [InlineData("https://[2001:db8::1]/hook")]
    public void An_absolute_https_URL_is_stored_as_entered(string url)
    {
        var stored = Assert.IsType<SubscriptionStored>(TestSubscription.Missing().Put(url: url));
        Assert.Equal(url, stored.View.CallbackUrl);
    }

    [Theory]
    [InlineData("")]
    [InlineData("   ")]
    [InlineData("example.com/hook")]
    [InlineData("/hook")]
    [InlineData("//example.com/hook")]
    [InlineData("https:example.com")]
    [InlineData("https://")]
    [InlineData("https://example.com:99999/")]
    [InlineData("ftp://example.com/hook")]
    [InlineData("file:///etc/passwd")]
    [InlineData("javascript:alert(1)")]
    [InlineData("https://user@example.com/hook")]
    [InlineData("https://user:pass@example.com/hook")]
    [InlineData("https://example.com/hook#part")]
    [InlineData("https://example.com/hook#")]
    [InlineData("https://example.com/a b")]
    [InlineData(" https://example.com/")]
    [InlineData("https://example.com/\r\nX: y")]
    [InlineData("https://example.com/\0")]
    [InlineData("https://xn--a\uFFFD.example/")]
    public void An_invalid_URL_is_rejected_with_the_field_name(string url) =>
        InvalidSetting.AssertFault("callback_url", TestSubscription.Missing().Put(url: url));

    [Theory]
    [InlineData("https://example.com/a b", "Character 22 is a space (U+0020)", "%20")]
    [InlineData("https://example.com/a\u200Bb", "Character 22 is a zero width space (U+200B)", "%E2%80%8B")]
    [InlineData("https://example.com/\r\nb", "Character 21 is a line break (U+000D)", "%0D")]
    [InlineData("https://exa\u00ADmple.com/", "Character 12 is a soft hyphen (U+00AD)", "%C2%AD")]
    public void An_invisible_character_inside_a_URL_is_named(string url, string name, string instead)
    {
        var detail = InvalidSetting.AssertFault("callback_url", TestSubscription.Missing().Put(url: url)).Detail;
        Assert.StartsWith(name, detail, StringComparison.Ordinal);
        Assert.Contains(instead, detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://https://example.com/hook")]
    [InlineData("https://http://example.com/hook")]
    [InlineData("HTTPS://HTTPS://example.com/hook")]
    [InlineData("https://https//example.com/hook")]
    [InlineData("https:https://example.com/hook")]
    public void A_URL_with_two_schemes_is_rejected_with_the_reason(string url) =>
        Assert.Contains(
            "repeats its scheme",
            InvalidSetting.AssertFault("callback_url", TestSubscription.Missing().Put(url: url)).Detail,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("POST https://example.com/hook")]
    [InlineData("curl -X POST 'https://example.com/hook'")]
    [InlineData("https://example.com/a https://example.com/b")]
    public void A_URL_next_to_other_text_is_rejected_with_the_reason(string url) =>
        Assert.Contains("single URL", InvalidSetting.AssertFault("callback_url", TestSubscription.Missing().Put(url: url)).Detail, StringComparison.Ordinal);

    [Theory]
    [InlineData("https://example.com/https://example.org/")]
    [InlineData("https://https.example.com/?next=https://https://")]
    [InlineData("https://httpbin.example/hook")]
    public void A_URL_that_contains_another_URL_is_accepted(string url) => Assert.IsType<SubscriptionStored>(TestSubscription.Missing().Put(url: url));

    [Fact]
    public void A_URL_has_at_most_2048_characters()
    {
        var longest = TestSubscription.Url + "?" + new string('x', 2_048 - TestSubscription.Url.Length - 1);
        Assert.IsType<SubscriptionStored>(TestSubscription.Missing().Put(url: longest));
        InvalidSetting.AssertFault("callback_url", TestSubscription.Missing().Put(url: longest + "x"));
    }

    [Fact]
    public void Plain_http_is_rejected_and_only_operators_see_the_setting_that_allows_it()
    {
        var fault = InvalidSetting.AssertFault("callback_url", TestSubscription.Missing().Put(url: "http://example.com/hook"));
        Assert.Contains("https://", fault.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("AllowHttp", fault.Detail, StringComparison.Ordinal);
        Assert.Contains("Webhook:Delivery:AllowHttp", OperatorHint.AddTo(fault.Detail, fault.ErrorKind), StringComparison.Ordinal);
        var allowing = TestSubscription.Missing(TestSubscription.Standard with { AllowHttp = true });
        Assert.IsType<SubscriptionStored>(allowing.Put(url: "http://example.com/hook"));
    }

    [Fact]
    public void The_URL_is_required_and_cannot_be_removed()
    {
        InvalidSetting.AssertFault("callback_url", TestSubscription.Missing().Put(authorization: "Bearer x"));
        InvalidSetting.AssertFault("callback_url", TestSubscription.Active().Put(url: ""));
    }
}
