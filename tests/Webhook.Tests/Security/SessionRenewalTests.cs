using System.Security.Claims;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

/// <summary>What changed settings do to the sessions that are already open.</summary>
public sealed class SessionRenewalTests
{
    private const string Key = "key-of-these-session-tests";

    [Fact]
    public void Session_gets_the_new_role_of_its_key_and_keeps_its_expiry()
    {
        var session = Session.Create(CreateKeys(ApiRole.Operator).Find(Key)!, DateTimeOffset.UnixEpoch);

        var renewed = Session.Renew(session, CreateKeys(ApiRole.Support), new SignInOptions())!;

        Assert.Equal("Support", Assert.Single(renewed.FindAll(ClaimTypes.Role)).Value);
        Assert.Equal(DateTimeOffset.UnixEpoch.AddHours(12), Session.GetExpiry(renewed));
    }

    [Theory]
    [InlineData(ApiRole.Reader)]
    [InlineData(ApiRole.Sender)]
    [InlineData(ApiRole.Application)]
    public void Session_ends_when_its_key_can_no_longer_use_the_dashboard(ApiRole role)
    {
        var session = Session.Create(CreateKeys(ApiRole.Operator).Find(Key)!, DateTimeOffset.UnixEpoch);
        Assert.Null(Session.Renew(session, CreateKeys(role), new SignInOptions()));
    }

    [Theory]
    [InlineData(nameof(SignInOptions.Authority))]
    [InlineData(nameof(SignInOptions.ClientId))]
    [InlineData(nameof(SignInOptions.RoleClaim))]
    [InlineData(nameof(SignInOptions.OperatorRole))]
    [InlineData(nameof(SignInOptions.HelpdeskRole))]
    [InlineData(nameof(SignInOptions.SupportRole))]
    public void Single_sign_on_session_ends_when_the_provider_or_a_role_setting_changes(string setting)
    {
        var keys = CreateKeys(ApiRole.Operator);
        var options = new SignInOptions { Authority = "https://login.example.com", ClientId = "webhook" };
        var session = Session.Create(new KnownKey("staff", ApiRole.Operator, options.Fingerprint), DateTimeOffset.UnixEpoch);
        Assert.NotNull(Session.Renew(session, keys, options));

        typeof(SignInOptions).GetProperty(setting)!.SetValue(options, "changed");

        Assert.Null(Session.Renew(session, keys, options));
    }

    private static ApiKeyRing CreateKeys(ApiRole role) => new([new ApiKeyOptions { Name = "staff", Key = Key, Role = role }]);
}
