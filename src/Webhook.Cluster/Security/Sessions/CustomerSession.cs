using System.Globalization;
using System.Security.Claims;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Security;

/// <summary>
/// The session that a portal link is exchanged for. The session has no role and is limited to one generation of one subscription.
/// </summary>
internal static class CustomerSession
{
    /// <summary>How long a session lasts after the link is opened, however soon the link expires.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private const string SubscriptionClaim = "subscription";
    private const string GenerationClaim = "generation";
    private const string IssuerClaim = "issued_by";
    private const string RevocationsClaim = "revocations";
    private const string LinkExpiryClaim = "link_end";
    private const string ContactClaim = "contact";
    private const string ReturnUrlClaim = "return_url";
    private const string ActorClaim = "actor";
    private const string UncheckedClaim = "unchecked";

    public static ClaimsIdentity Create(CustomerLink link, DateTimeOffset linkExpiry, DateTimeOffset now) => new(
        [
            new Claim(ClaimTypes.NameIdentifier, Session.NewId()),
            new Claim(ClaimTypes.Name, $"customer of {link.SubscriptionId}"),
            new Claim(SubscriptionClaim, link.SubscriptionId),
            new Claim(GenerationClaim, link.Generation.ToString(CultureInfo.InvariantCulture)),
            new Claim(IssuerClaim, link.IssuedBy),
            new Claim(RevocationsClaim, link.Revocations.ToString(CultureInfo.InvariantCulture)),
            Session.TimeClaim(LinkExpiryClaim, linkExpiry),
            Session.ExpiryClaim(now + Lifetime),
            .. OptionalClaim(ContactClaim, link.Contact),
            .. OptionalClaim(ReturnUrlClaim, link.Options?.ReturnUrl),
            .. OptionalClaim(ActorClaim, link.Options?.Actor),
        ],
        Session.SchemeName);

    /// <summary>
    /// Creates the session for a link that <paramref name="user"/> has opened. An emailed link does not replace the session
    /// of a portal link, because only that session has the link's options, and survives a change of the contact address.
    /// </summary>
    public static ClaimsIdentity Open(ClaimsPrincipal user, CustomerLink link, DateTimeOffset linkExpiry, DateTimeOffset now)
    {
        if (link.Contact is not null
            && Find(user, link.SubscriptionId) is { } session
            && GetLink(session) is { Contact: null } portalLink
            && (portalLink.Generation, portalLink.Revocations) == (link.Generation, link.Revocations))
        {
            var kept = Extend(session, now) ?? Mark(session, isUnchecked: false);
            if (Session.GetExpiry(kept) - now > Session.ExpiryWarning)
            {
                return kept;
            }
        }

        return Create(link, linkExpiry, now);
    }

    /// <summary>Whether <paramref name="user"/> would lose access with the contact address of <paramref name="next"/>.</summary>
    public static bool WouldEnd(ClaimsPrincipal user, SubscriptionView next) =>
        IsCustomer(user, next.Id) && !GetLink(Find(user, next.Id)!)!.MatchesContact(next);

    /// <summary>Returns the link that <paramref name="session"/> was opened with; null for a staff session.</summary>
    public static CustomerLink? GetLink(ClaimsIdentity session) =>
        session.FindFirst(SubscriptionClaim) is { } subscription
            ? new CustomerLink(
                subscription.Value, GetNumber(session, GenerationClaim), session.FindFirst(IssuerClaim)!.Value,
                GetNumber(session, RevocationsClaim))
            {
                Contact = session.FindFirst(ContactClaim)?.Value,
                Options = PortalOptions.Create(session.FindFirst(ReturnUrlClaim)?.Value, session.FindFirst(ActorClaim)?.Value),
            }
            : null;

    /// <summary>Returns the options of the link that <paramref name="user"/> has opened for the subscription, if any.</summary>
    public static PortalOptions? GetOptions(ClaimsPrincipal user, string? subscription) =>
        Find(user, subscription) is { } session ? GetLink(session)!.Options : null;

    /// <summary>
    /// Returns the customer session that <paramref name="user"/> has for <paramref name="subscription"/>, or null.
    /// </summary>
    public static ClaimsIdentity? Find(ClaimsPrincipal user, string? subscription) =>
        user.Identities.FirstOrDefault(identity => GetLink(identity) is { } link && link.SubscriptionId == subscription);

    /// <summary>Returns the subscriptions that <paramref name="user"/> can access through portal links.</summary>
    public static IEnumerable<string> GetSubscriptions(ClaimsPrincipal user) =>
        user.Identities.Select(GetLink).OfType<CustomerLink>().Select(link => link.SubscriptionId);

    /// <summary>
    /// Creates the replacement for <paramref name="session"/> when the customer chooses to stay signed in. Returns null if the
    /// link has expired.
    /// </summary>
    public static ClaimsIdentity? Extend(ClaimsIdentity session, DateTimeOffset now) =>
        CanExtend(session, now) ? Create(GetLink(session)!, GetLinkExpiry(session)!.Value, now) : null;

    /// <summary>Returns when the link that <paramref name="session"/> was opened with expires.</summary>
    public static DateTimeOffset? GetLinkExpiry(ClaimsIdentity session) => Session.GetTime(session, LinkExpiryClaim);

    /// <summary>Whether the link of <paramref name="session"/> is still valid.</summary>
    public static bool CanExtend(ClaimsIdentity session, DateTimeOffset now) => GetLinkExpiry(session) > now;

    /// <summary>
    /// Returns the name of the key that is accountable for an action of <paramref name="user"/> on <paramref name="target"/>: an
    /// operator's own key, or the key that created the customer's link.
    /// </summary>
    public static string? GetKeyName(ClaimsPrincipal user, string target) =>
        IsCustomer(user, target) ? GetLink(Find(user, target)!)!.IssuedBy : user.Identity?.Name;

    /// <summary>
    /// Whether <paramref name="user"/> has a portal session for <paramref name="subscription"/> and is not an operator.
    /// </summary>
    public static bool IsCustomer(ClaimsPrincipal user, string subscription) =>
        !user.IsInRole(nameof(ApiRole.Operator)) && Find(user, subscription) is not null;

    /// <summary>
    /// Whether the latest check could not tell if <paramref name="session"/> has ended. The session grants nothing meanwhile.
    /// </summary>
    public static bool IsUnchecked(ClaimsIdentity? session) => session?.FindFirst(UncheckedClaim) is not null;

    /// <summary>Whether <paramref name="user"/> is a customer with a session that could not be checked.</summary>
    public static bool IsPortalUnavailable(ClaimsPrincipal user) =>
        !Policies.CanViewAll(user) && user.Identities.Any(IsUnchecked);

    /// <summary>Returns a copy of <paramref name="session"/> with the result of its latest check.</summary>
    public static ClaimsIdentity Mark(ClaimsIdentity session, bool isUnchecked)
    {
        var claims = session.Claims.Where(claim => claim.Type != UncheckedClaim);
        return new ClaimsIdentity(isUnchecked ? claims.Append(new Claim(UncheckedClaim, "")) : claims, Session.SchemeName);
    }

    private static Claim[] OptionalClaim(string type, string? value) => value is null ? [] : [new Claim(type, value)];

    // old data: 0.3
    /// <summary>Returns 0 if the claim is missing. Sessions created by version 0.3.0 have no revocation count.</summary>
    private static int GetNumber(ClaimsIdentity session, string type) =>
        session.FindFirst(type) is { } claim ? int.Parse(claim.Value, CultureInfo.InvariantCulture) : 0;
}
