using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>Changing and validating OAuth settings.</summary>
public class OAuthSettingsTests
{
    private static readonly OAuthChange Whole = new("https://login.example.com/token", "client-1", new Secret("hush"), "events:write");

    [Fact]
    public void Omitted_fields_are_unchanged_and_null_removes_OAuth()
    {
        var subscription = TestSubscription.Active();
        Put(subscription, Whole);
        var view = Stored(Put(subscription, OAuthChange.None with { Scope = (string?)null })).OAuth;
        Assert.Equal(new OAuthView("https://login.example.com/token", "client-1", null), view);
        Assert.Equal("hush", subscription.Durable.Settings!.OAuth!.ClientSecret.Value);
        Assert.Null(Stored(Put(subscription, null)).OAuth);
    }

    [Fact]
    public void OAuth_and_a_fixed_Authorization_value_replace_each_other()
    {
        var subscription = TestSubscription.Active();
        subscription.Put(authorization: "Bearer x");
        var view = Stored(Put(subscription, Whole));
        Assert.Equal((false, "client-1"), (view.AuthorizationSet, view.OAuth?.ClientId));
        view = Stored(subscription.Put(authorization: "Bearer x"));
        Assert.Equal((true, null), (view.AuthorizationSet, view.OAuth));
        Stored(Put(subscription, Whole));
        Assert.NotNull(Stored(subscription.Put(authorization: "")).OAuth);
    }

    [Fact]
    public void Setting_both_OAuth_and_Authorization_is_rejected()
    {
        var change = SettingsChange.None with { OAuth = Whole, Authorization = new Secret("Bearer x") };
        var fault = Assert.IsType<CommandRejected>(TestSubscription.Active().Do(new PutSubscription(TestSubscription.Id, change, null)));
        Assert.Equal("oauth", fault.Field);
        Assert.Contains("combined with authorization", fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_change_wakes_a_suspended_subscription()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Minutes(30);
        subscription.Endpoint = _ => End.Ok;
        Put(subscription, Whole);
        Assert.Equal(Phase.Idle, subscription.Phase);
    }

    public static TheoryData<OAuthChange, string, string> Faults() => new()
    {
        { OAuthChange.None with { Scope = "a" }, "oauth.token_url", "is missing" },
        { Whole with { ClientId = default }, "oauth.client_id", "is missing" },
        { Whole with { ClientSecret = new Secret(" ") }, "oauth.client_secret", "is missing" },
        { Whole with { TokenUrl = "login.example.com" }, "oauth.token_url", "absolute" },
        { Whole with { TokenUrl = "http://login.example.com/token" }, "oauth.token_url", "https://" },
        { Whole with { TokenUrl = "https://a:hush@login.example.com/token" }, "oauth.token_url", "client_id and client_secret" },
        { Whole with { ClientId = "a\tb" }, "oauth.client_id", "U+0009" },
        { Whole with { ClientSecret = new Secret("hush\n1") }, "oauth.client_secret", "U+000A" },
        { Whole with { Scope = "a\u200Bb" }, "oauth.scope", "U+200B" },
    };

    [Theory]
    [MemberData(nameof(Faults))]
    public void An_error_names_the_field_and_quotes_no_secret(OAuthChange change, string field, string detail)
    {
        var fault = Assert.IsType<CommandRejected>(Put(TestSubscription.Active(), change));
        Assert.Equal(field, fault.Field);
        Assert.Contains(detail, fault.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", fault.Detail, StringComparison.Ordinal);
    }

    private static object? Put(TestSubscription subscription, OAuthChange? change) =>
        subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { OAuth = change }, null));

    private static SubscriptionView Stored(object? answer) => Assert.IsType<SubscriptionStored>(answer).View;
}
