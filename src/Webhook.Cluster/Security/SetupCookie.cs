using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.DataProtection;
using Webhook.Delivery;

namespace Webhook.Cluster.Security;

/// <summary>
/// Keeps the signing secret of an invitation in an encrypted cookie, from before its form is submitted. If the subscription then
/// has that secret, this browser created it, and may get the result again after a lost response or a reload.
/// </summary>
internal sealed class SetupCookie(IDataProtectionProvider keys, SecureCookies secure, TimeProvider clock)
{
    private const string Name = "webhook-setup";

    /// <summary>Limits the size of the cookie. The oldest setup is evicted.</summary>
    private const int MaxSetups = 3;

    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private readonly IDataProtector _protector = keys.CreateProtector("Webhook.Subscriptions.Setup");

    /// <summary>Returns this browser's setup for an invitation's token, even if the invitation has expired since.</summary>
    public InvitationSetup? Find(HttpContext context, string? token) => Read(context).Find(setup => setup.Token == Hash(token));

    /// <summary>Starts a setup, or renews it. A renewal keeps the secret, which an earlier request may still store.</summary>
    public void Start(HttpContext context, string? token, Invitation invitation)
    {
        var secret = Find(context, token)?.Secret ?? WebhookSignature.GenerateSecret();
        // Only the token creates a subscription, so the cookie needs no room for its settings.
        var setup = new InvitationSetup(Hash(token), invitation with { Customer = null, Name = null }, secret, clock.GetUtcNow());
        var setups = Read(context).Where(other => other.Token != setup.Token).Append(setup).TakeLast(MaxSetups).ToList();
        while (setups.Count > 1 && Encrypt(setups).Length > SessionCookie.MaxLength)
        {
            setups.RemoveAt(0);
        }

        var options = OptionsFor(context);
        options.MaxAge = Lifetime;
        context.Response.Cookies.Append(Name, Encrypt(setups), options);
    }

    public void Delete(HttpContext context) => context.Response.Cookies.Delete(Name, OptionsFor(context));

    private static string Hash(string? token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token ?? "")).AsSpan(0, 16));

    private string Encrypt(List<InvitationSetup> setups) =>
        _protector.Protect(JsonSerializer.Serialize(setups, CustomerLinks.CompactJson));

    private List<InvitationSetup> Read(HttpContext context)
    {
        if (context.Request.Cookies[Name] is not { } cookie)
        {
            return [];
        }

        try
        {
            return JsonSerializer.Deserialize<List<InvitationSetup>>(_protector.Unprotect(cookie))!
                .FindAll(setup => clock.GetUtcNow() < setup.StartedAt + Lifetime);
        }
        catch (CryptographicException)
        {
            return [];
        }
    }

    private CookieOptions OptionsFor(HttpContext context) => new()
    {
        Path = context.Request.PathBase.ToUriComponent() + CustomerLinks.InvitationPage,
        HttpOnly = true,
        SameSite = SameSiteMode.Strict,
        Secure = secure.ApplyTo(context.Request),
    };
}

/// <summary>One browser's use of an invitation.</summary>
/// <param name="Token">A hash of the invitation's token.</param>
/// <param name="Invitation">The token's contents, without the new subscription's settings.</param>
/// <param name="Secret">The signing secret that the subscription gets if this browser creates it.</param>
/// <param name="StartedAt">When the form was last opened or submitted before the subscription existed.</param>
internal sealed record InvitationSetup(string Token, Invitation Invitation, string Secret, DateTimeOffset StartedAt)
{
    /// <summary>Keeps the secret out of logs.</summary>
    public override string ToString() => nameof(InvitationSetup);
}
