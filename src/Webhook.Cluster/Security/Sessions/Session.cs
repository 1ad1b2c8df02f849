using System.Globalization;
using System.Security.Claims;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Authentication;

namespace Webhook.Cluster.Security;

/// <summary>
/// The sessions in a browser's cookie: at most one staff session (API key or single sign-on), and one session for each opened
/// portal link. Each session is an identity with its own id and expiry time. The requested page determines which session applies.
/// </summary>
/// <remarks>
/// A staff session holds a name, a role and a fingerprint of the key or the single sign-on settings, never the key itself.
/// </remarks>
internal static class Session
{
    /// <summary>Part of the cookie's Data Protection purpose, so a change would sign everyone out.</summary>
    public const string SchemeName = "Session";

    public const string SignInPath = "/sign-in";
    public const string ReturnParameter = "from";

    /// <summary>How long a staff session lasts after sign-in. Activity does not extend it.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);

    /// <summary>How long before session expiry pages warn the user and offer to extend the session.</summary>
    public static readonly TimeSpan ExpiryWarning = TimeSpan.FromMinutes(5);

    /// <summary>How long a request waits for the database to check or end a session.</summary>
    public static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Beyond this number, or if the cookie gets too large, the oldest link session is evicted.</summary>
    private const int MaxLinks = 10;

    private const string FingerprintClaim = "key";
    private const string ExpiryClaimType = "end";

    /// <summary>
    /// Creates a staff session. With single sign-on, <paramref name="key"/> stands in for an API key: it has the user's name and
    /// role, and a fingerprint of the sign-on settings.
    /// </summary>
    public static ClaimsIdentity Create(KnownKey key, DateTimeOffset now) => CreateIdentity(key, NewId(), now + Lifetime);

    /// <summary>
    /// Updates a staff session to its key's current name and role. Returns null if the key or the single sign-on provider is no
    /// longer configured, or if the key's new role cannot use the dashboard.
    /// </summary>
    public static ClaimsIdentity? Renew(ClaimsIdentity session, ApiKeyRing keys, SignInOptions signIn)
    {
        if (session.FindFirst(FingerprintClaim) is not { Value: var fingerprint })
        {
            return null;
        }

        if (fingerprint == signIn.Fingerprint)
        {
            return session;
        }

        return keys.FindByFingerprint(fingerprint) is { } key && Policies.CanSignIn(key.Role)
            ? CreateIdentity(key, GetId(session)!, GetExpiry(session))
            : null;
    }

    public static string NewId() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));

    /// <summary>Returns the session id; null on a node without API keys, which needs no sessions.</summary>
    public static string? GetId(ClaimsIdentity session) => session.FindFirst(ClaimTypes.NameIdentifier)?.Value;

    public static DateTimeOffset GetExpiry(ClaimsIdentity session) => GetTime(session, ExpiryClaimType)!.Value;

    public static Claim ExpiryClaim(DateTimeOffset end) => TimeClaim(ExpiryClaimType, end);

    public static Claim TimeClaim(string type, DateTimeOffset time) =>
        new(type, time.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture));

    public static DateTimeOffset? GetTime(ClaimsIdentity session, string type) =>
        session.FindFirst(type) is { } claim
            ? DateTimeOffset.FromUnixTimeSeconds(long.Parse(claim.Value, CultureInfo.InvariantCulture))
            : null;

    /// <summary>
    /// Returns the staff session of <paramref name="user"/>; null for customers, for anonymous users and on a node without API
    /// keys.
    /// </summary>
    public static ClaimsIdentity? FindStaff(ClaimsPrincipal user) =>
        user.Identities.FirstOrDefault(identity => identity.HasClaim(claim => claim.Type == FingerprintClaim));

    /// <summary>Whether <paramref name="user"/> has a staff session that does not need renewing yet.</summary>
    public static bool IsSignedIn(ClaimsPrincipal user, DateTimeOffset now) =>
        FindStaff(user) is { } session && GetExpiry(session) - now > ExpiryWarning;

    /// <summary>
    /// Adds <paramref name="session"/> to the browser's cookie. It replaces the previous staff session, or the previous session
    /// for the same subscription, and takes over its id. A sign-out then also ends the pages and copies of the previous session.
    /// </summary>
    public static async Task AddAsync(HttpContext context, ClaimsIdentity session)
    {
        var link = CustomerSession.GetLink(session)?.SubscriptionId;
        // Authenticate explicitly: the OpenID Connect callback is not a page, so the cookie has not been read yet.
        var user = (await context.AuthenticateAsync(SchemeName)).Principal;
        var others = (user?.Identities ?? []).Where(other => other.AuthenticationType == SchemeName).ToList();
        if (others.Find(other => CustomerSession.GetLink(other)?.SubscriptionId == link) is { } previous)
        {
            others.Remove(previous);
            session.RemoveClaim(session.FindFirst(ClaimTypes.NameIdentifier));
            session.AddClaim(new Claim(ClaimTypes.NameIdentifier, GetId(previous)!));
        }

        others.Add(session);
        var staff = others.FindAll(identity => CustomerSession.GetLink(identity) is null);
        var links = others.Except(staff).TakeLast(MaxLinks).ToList();
        while (links.Count > 1 && !SessionCookie.Fits(context, new ClaimsPrincipal([.. staff, .. links])))
        {
            links.RemoveAt(0);
        }

        // The staff session goes first, because the first identity provides the user's name.
        await context.SignInAsync(SchemeName, new ClaimsPrincipal([.. staff, .. links]));
    }

    private static ClaimsIdentity CreateIdentity(KnownKey key, string id, DateTimeOffset end) => new(
        [
            new Claim(ClaimTypes.NameIdentifier, id),
            new Claim(ClaimTypes.Name, key.Name),
            new Claim(ClaimTypes.Role, key.Role.ToString()),
            new Claim(FingerprintClaim, key.Fingerprint),
            ExpiryClaim(end),
        ],
        SchemeName);
}
