using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain.Settings;

public sealed class HostChangeRulesTests
{
    private static readonly Secret Value = new("value");
    private static readonly SubscriptionView Bare = new("a", 1, "https://example.com/hook", false, true, 1, Phase.Idle, 0, 0, 0, null, null, "");
    private static readonly SubscriptionView WithCertificate = Bare with { ClientCertificate = new CertificateView("", "", default, "") };
    private static readonly SubscriptionView WithOAuth = Bare with { OAuth = new OAuthView("https://login.example.com/token", "client", null) };
    private static readonly SettingsChange Move = SettingsChange.None with { CallbackUrl = "https://example.org/hook" };

    [Fact]
    public void Each_stored_credential_must_be_entered_again_or_removed()
    {
        foreach (var (view, entered, removed) in new[]
        {
            (Bare with { AuthorizationSet = true }, Move with { Authorization = Value }, Move with { Authorization = null }),
            (Bare with { HeadersSet = ["X-Key"] }, Move with { Headers = HeaderCollection.None.With("x-key", Value) }, Move with { Headers = null }),
            (WithOAuth, Move with { OAuth = OAuthChange.None with { ClientSecret = Value } }, Move with { OAuth = null }),
            (WithCertificate, Move with { ClientCertificate = "public", ClientKey = Value }, Move with { ClientCertificate = null }),
        })
        {
            Assert.Equal("callback_url", HostChangeRules.Check(view, Move)?.Field);
            Assert.NotNull(HostChangeRules.Check(view, Move with { CallbackUrl = "http://example.com/hook" }));
            Assert.Null(HostChangeRules.Check(view, Move with { CallbackUrl = "https://example.com:8443/hook" }));
            Assert.Null(HostChangeRules.Check(view with { CallbackUrl = "http://example.org/hook" }, Move));
            Assert.Null(HostChangeRules.Check(view, Move with { KeepCredentials = true }));
            Assert.Null(HostChangeRules.Check(view, entered));
            Assert.Null(HostChangeRules.Check(view, removed));
            Assert.Null(HostChangeRules.Check(view, Move with { CallbackUrl = "https://EXAMPLE.com/other" }));
        }

        Assert.Null(HostChangeRules.Check(Bare, Move));
        Assert.NotNull(HostChangeRules.Check(WithCertificate, Move with { ClientCertificate = "public" }));
    }

    [Fact]
    public void New_token_host_needs_only_the_credentials_that_it_would_get()
    {
        var change = SettingsChange.None with { OAuth = OAuthChange.None with { TokenUrl = "https://example.org/token" } };
        Assert.Equal("oauth.token_url", HostChangeRules.Check(WithOAuth, change)?.Field);
        Assert.Equal("oauth.token_url", HostChangeRules.Check(WithCertificate, change)?.Field);
        Assert.Null(HostChangeRules.Check(Bare with { HeadersSet = ["X-Key"] }, change));
        var plain = OAuthChange.None with { TokenUrl = "http://login.example.com/token" };
        Assert.Equal("oauth.token_url", HostChangeRules.Check(WithOAuth, change with { OAuth = plain })?.Field);
        // The callback's host has never seen the client secret.
        Assert.NotNull(HostChangeRules.Check(WithOAuth, change with { OAuth = OAuthChange.None with { TokenUrl = Bare.CallbackUrl } }));
    }
}
