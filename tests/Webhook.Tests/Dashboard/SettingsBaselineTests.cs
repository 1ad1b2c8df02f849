using System.Text.Json;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Dashboard;

public sealed class SettingsBaselineTests
{
    private static readonly Secret Token = new("new-token");
    private static readonly OAuthView OAuth = new("https://login.example.com/token", "client-1", "events");
    private static readonly CertificateView Certificate = new("CN=Theirs", "CN=Root", default, "their PEM");

    private static readonly SubscriptionView Opened =
        new("customer-1", 1, "https://example.com/hook", false, true, 1, Phase.Idle, 0, 0, 0, null, null, "127.0.0.1:4053")
        {
            OAuth = OAuth,
            HeadersSet = ["X-Api-Key"],
        };

    /// <summary>A colleague's change of each visible setting.</summary>
    private static readonly Dictionary<string, SubscriptionView> Theirs = new()
    {
        ["Callback URL"] = Opened with { CallbackUrl = "https://other.example.com/hook" },
        ["Authorization header"] = Opened with { AuthorizationSet = true },
        ["Token URL"] = Opened with { OAuth = OAuth with { TokenUrl = "https://other.example.com/token" } },
        ["Client ID"] = Opened with { OAuth = OAuth with { ClientId = "theirs" } },
        ["Scope"] = Opened with { OAuth = OAuth with { Scope = null } },
        ["Audience"] = Opened with { OAuth = OAuth with { Audience = "theirs" } },
        ["X-Api-Key header"] = Opened with { HeadersSet = null },
        ["X-New header"] = Opened with { HeadersSet = ["X-Api-Key", "X-New"] },
        ["Client certificate"] = Opened with { ClientCertificate = Certificate },
        ["Trusted CA"] = Opened with { TrustedCa = [Certificate] },
        ["Transformation"] = Opened with { Transformation = "lesson" },
        ["Filter"] = Opened with { Filter = "score > `0`" },
        ["Contact email"] = Opened with { ContactEmail = "theirs@example.com" },
        ["Max concurrent requests"] = Opened with { MaxInFlight = 8 },
    };

    private static readonly Dictionary<string, SettingsChange> Mine = new()
    {
        ["URL"] = SettingsChange.None with { CallbackUrl = "https://example.com/mine" },
        ["token"] = SettingsChange.None with { Authorization = Token },
        ["client secret"] = SettingsChange.None with { OAuth = OAuthChange.None with { ClientSecret = Token } },
        ["scope"] = SettingsChange.None with { OAuth = OAuthChange.None with { Scope = "mine" } },
        ["no OAuth"] = SettingsChange.None with { OAuth = (OAuthChange?)null },
        ["header"] = SettingsChange.None with { Headers = HeaderCollection.None.With("X-Api-Key", Token) },
        ["new header"] = SettingsChange.None with { Headers = HeaderCollection.None.With("x-new", Token) },
        ["no header"] = SettingsChange.None with { Headers = HeaderCollection.None.With("X-Api-Key", null) },
        ["certificate"] = SettingsChange.None with { ClientCertificate = "my PEM", ClientKey = Token },
        ["CA"] = SettingsChange.None with { TrustedCa = "my PEM" },
        ["transformation"] = SettingsChange.None with { Transformation = "user" },
        ["same transformation"] = SettingsChange.None with { Transformation = " lesson\n" },
        ["no filter"] = SettingsChange.None with { Filter = "" },
        ["contact"] = SettingsChange.None with { ContactEmail = "mine@example.com" },
        ["concurrency"] = SettingsChange.None with { MaxInFlight = 4 },
    };

    [Theory]
    [InlineData("URL", "Callback URL")]
    [InlineData("token", "Callback URL, Authorization header, Token URL, Client ID, Audience")]
    [InlineData("client secret", "Callback URL, Authorization header, Token URL")]
    [InlineData("scope", "Authorization header, Scope")]
    [InlineData("no OAuth", "Token URL, Client ID, Audience")]
    [InlineData("header", "Callback URL, X-Api-Key header")]
    [InlineData("new header", "Callback URL, X-New header")]
    [InlineData("no header", "")]
    [InlineData("certificate", "Callback URL, Token URL, Client certificate")]
    [InlineData("CA", "Trusted CA")]
    [InlineData("transformation", "Transformation")]
    [InlineData("same transformation", "")]
    [InlineData("no filter", "Filter")]
    [InlineData("contact", "Contact email")]
    [InlineData("concurrency", "Max concurrent requests")]
    public void A_save_conflicts_only_with_what_it_replaces_or_sends_a_credential_to(string change, string expected)
    {
        var baseline = JsonSerializer.Deserialize<SettingsBaseline>(JsonSerializer.Serialize(SettingsBaseline.From(Opened)))!;

        var conflicts = Theirs.Values.SelectMany(current => baseline.FindConflicts(current, Mine[change]));

        Assert.Equal(expected, string.Join(", ", conflicts.Select(conflict => conflict.Label)));
        Assert.Empty(baseline.FindConflicts(Opened, Mine[change]));
    }

    [Fact]
    public void A_URL_that_is_changed_back_after_a_warning_is_still_a_conflict()
    {
        var baseline = SettingsBaseline.From(Opened).MarkChanges(Theirs["Callback URL"]);

        Assert.Equal("Callback URL", Assert.Single(baseline.FindConflicts(Opened, Mine["token"])).Label);
        Assert.Empty(baseline.FindConflicts(Opened, Mine["scope"]));
    }

    [Fact]
    public void Accepting_a_conflict_does_not_cover_another_certificate_with_the_same_subject()
    {
        var baseline = SettingsBaseline.From(Opened);
        var renewed = Opened with { ClientCertificate = Certificate with { Pem = "renewed PEM" } };

        var accepted = baseline.FindConflicts(Theirs["Client certificate"], Mine["certificate"]);

        Assert.Equal(accepted, baseline.FindConflicts(Theirs["Client certificate"], Mine["certificate"]));
        Assert.Single(baseline.FindConflicts(renewed, Mine["certificate"]).Except(accepted));
    }

    [Fact]
    public void After_a_conflict_the_form_shows_their_changes_and_saves_only_what_was_typed()
    {
        foreach (var current in Theirs.Values)
        {
            var form = new SettingsForm(Opened) { ContactEmail = "mine@example.com" };
            form.OAuth.ClientSecret.Value = "new-token";
            var typed = form.Change;

            form.Rebase(current);

            Assert.Equal(typed, form.Change);
            Assert.Equal(current.CallbackUrl, form.CallbackUrl);
            Assert.Equal(current.OAuth!.TokenUrl, form.OAuth.TokenUrl);
            Assert.Equal(current.HeadersSet ?? [], form.Headers.Select(header => header.Name));
        }
    }

    [Fact]
    public void A_typed_token_stays_in_the_form_if_a_colleague_has_switched_to_OAuth()
    {
        var form = new SettingsForm(Opened with { OAuth = null });
        form.Authorization.Value = "new-token";

        form.Rebase(Opened);

        Assert.Equal(SettingsChange.None with { Authorization = Token, OAuth = (OAuthChange?)null }, form.Change);
    }

    [Fact]
    public void The_form_asks_for_the_client_secret_if_a_colleague_has_removed_OAuth()
    {
        var form = new SettingsForm(Opened);
        form.OAuth.Scope = "mine";

        form.Rebase(Opened with { OAuth = null, AuthorizationSet = true });

        Assert.Equal(OAuth.TokenUrl, form.OAuth.TokenUrl);
        Assert.Equal("oauth.client_secret", form.Problem?.Field);
    }

    [Fact]
    public void A_restored_draft_keeps_a_colleagues_change_of_another_OAuth_field()
    {
        var form = new SettingsForm(Opened);
        form.OAuth.Scope = "mine";
        var restored = new SettingsForm(Theirs["Client ID"]);

        restored.Restore(JsonSerializer.Deserialize<SettingsDraft>(JsonSerializer.Serialize(form.Draft))!);

        Assert.Equal(Mine["scope"], restored.Change);
    }
}
