using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.DataProtection;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Security;

/// <summary>
/// Creates and reads the tokens in customer portal links. A token is a <see cref="CustomerLink"/> and an expiry time, encrypted
/// and signed with the cluster's key ring.
/// </summary>
public sealed partial class CustomerLinks(IDataProtectionProvider keys)
{
    /// <summary>
    /// The path that links point to. The token is in the URL fragment, which browsers never send to a server, so it appears in no
    /// access log or <c>Referer</c> header.
    /// </summary>
    public const string Page = "/link";

    /// <summary>The path that invitations point to. The token is in the URL fragment here too.</summary>
    public const string InvitationPage = Page + "/invite";

    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromDays(7);

    /// <summary>The allowed range for a link's lifetime.</summary>
    public static readonly (TimeSpan Min, TimeSpan Max) LifetimeRange = (TimeSpan.FromMinutes(1), TimeSpan.FromDays(30));

    /// <summary>
    /// The Data Protection purpose, which isolates link tokens from everything else that the key ring encrypts. Changing it would
    /// invalidate existing links.
    /// </summary>
    private const string Purpose = "Webhook.Subscriptions.CustomerLink";

    /// <summary>
    /// A separate purpose for emailed links, so that no node can mistake such a link for a portal link, which grants full
    /// access.
    /// </summary>
    private const string ContactPurpose = "Webhook.Subscriptions.ContactLink";

    /// <summary>A separate purpose for invitations, so that no node can mistake an invitation for a portal link.</summary>
    private const string InvitationPurpose = "Webhook.Subscriptions.Invitation";

    /// <summary>For invitations with settings, which version 0.22.0 would accept without saving those.</summary>
    private const string SettingsInvitationPurpose = "Webhook.Subscriptions.InvitationWithSettings";

    /// <summary>Keeps tokens and cookies short. Their JSON is encrypted, so it needs no escapes for HTML.</summary>
    internal static readonly JsonSerializerOptions CompactJson = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    private readonly ITimeLimitedDataProtector _protector = keys.CreateProtector(Purpose).ToTimeLimitedDataProtector();

    private readonly ITimeLimitedDataProtector _contactProtector =
        keys.CreateProtector(ContactPurpose).ToTimeLimitedDataProtector();

    private readonly ITimeLimitedDataProtector _invitationProtector =
        keys.CreateProtector(InvitationPurpose).ToTimeLimitedDataProtector();

    private readonly ITimeLimitedDataProtector _settingsInvitationProtector =
        keys.CreateProtector(SettingsInvitationPurpose).ToTimeLimitedDataProtector();

    [GeneratedRegex("[A-Za-z0-9_-]+")]
    private static partial Regex Token { get; }

    /// <summary>Creates a token for <paramref name="link"/> that contains only letters, digits, <c>-</c> and <c>_</c>.</summary>
    /// <exception cref="CryptographicException">The key ring cannot be read.</exception>
    public string Encrypt(CustomerLink link, DateTimeOffset until) =>
        (link.Contact is null ? _protector : _contactProtector).Protect(JsonSerializer.Serialize(link, CompactJson), until);

    /// <summary>
    /// Decrypts a token and returns its link and expiry time. Returns null if the token is expired, tampered with or malformed.
    /// </summary>
    /// <param name="pasted">
    /// The token, possibly with characters that chat and email clients add, such as a period, a bracket or a line break.
    /// </param>
    public (CustomerLink Link, DateTimeOffset Until)? Decrypt(string pasted) =>
        Decrypt<CustomerLink>(pasted, _protector) ?? Decrypt<CustomerLink>(pasted, _contactProtector);

    /// <summary>Creates the token of an invitation link.</summary>
    /// <exception cref="CryptographicException">The key ring cannot be read.</exception>
    public string EncryptInvitation(Invitation invitation, DateTimeOffset until) =>
        (invitation is { Customer: null, Name: null } ? _invitationProtector : _settingsInvitationProtector)
            .Protect(JsonSerializer.Serialize(invitation, CompactJson), until);

    /// <summary>Decrypts an invitation's token. Returns null if the token is expired, tampered with or malformed.</summary>
    public (Invitation Invitation, DateTimeOffset Until)? DecryptInvitation(string pasted) =>
        Decrypt<Invitation>(pasted, _invitationProtector) ?? Decrypt<Invitation>(pasted, _settingsInvitationProtector);

    /// <summary>
    /// Returns a hash that identifies the subscription's contact address without revealing it; null if there is no contact.
    /// </summary>
    public static string? HashContact(SubscriptionView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        return view.ContactEmail is { } address
            ? Convert.ToHexStringLower(
                SHA256.HashData(Encoding.UTF8.GetBytes($"{view.Id} {view.Generation} {address.ToLowerInvariant()}"))
                    .AsSpan(0, 16))
            : null;
    }

    private static (T Content, DateTimeOffset Until)? Decrypt<T>(string pasted, ITimeLimitedDataProtector protector)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(pasted);
        var token = Token.Match(InvisibleCharacters.Remove(Uri.UnescapeDataString(pasted))).Value;
        try
        {
            return JsonSerializer.Deserialize<T>(protector.Unprotect(token, out var until)) is { } content
                ? (content, until)
                : null;
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}

/// <summary>
/// The contents of a portal link, which grants access to one generation of one subscription. The JSON names must not change,
/// because links that customers already have contain them.
/// </summary>
/// <param name="SubscriptionId">The subscription id.</param>
/// <param name="Generation">The subscription's generation. The link stops working if the subscription is recreated.</param>
/// <param name="IssuedBy">The name of the API key that created the link, for logging.</param>
/// <param name="Revocations">The number in <see cref="LinkRevocations"/> when the link was created.</param>
public sealed record CustomerLink(
    [property: JsonPropertyName("SubscriptionId")] string SubscriptionId,
    [property: JsonPropertyName("Generation")] int Generation,
    [property: JsonPropertyName("IssuedBy")] string IssuedBy,
    [property: JsonPropertyName("Revocations"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        int Revocations = 0)
{
    /// <summary>
    /// For an emailed link, the recipient's hash (<see cref="CustomerLinks.HashContact"/>); otherwise null. An emailed link stops
    /// working when the contact changes, and opens only a status page until the address is verified.
    /// </summary>
    [JsonPropertyName("Contact"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Contact { get; init; }

    [JsonPropertyName("Options")]
    public PortalOptions? Options { get; init; }

    /// <summary>Whether the link still applies: an emailed link is void once the contact address changes.</summary>
    public bool MatchesContact(SubscriptionView view) => Contact is null || Contact == CustomerLinks.HashContact(view);
}

/// <summary>
/// The contents of an invitation link, which lets a customer create one subscription. The JSON names must not change.
/// </summary>
/// <param name="SubscriptionId">The id of the subscription to create.</param>
/// <param name="IssuedBy">The name of the API key that created the invitation, for logging.</param>
/// <param name="Revocations">The number in <see cref="LinkRevocations"/> when the invitation was created.</param>
public sealed record Invitation(
    [property: JsonPropertyName("SubscriptionId")] string SubscriptionId,
    [property: JsonPropertyName("IssuedBy")] string IssuedBy,
    [property: JsonPropertyName("Revocations")] int Revocations)
{
    /// <summary>How long the customer's portal link lasts after acceptance. Null in older invitations.</summary>
    [JsonPropertyName("ValidFor")]
    public TimeSpan? ValidFor { get; init; }

    /// <summary>The new subscription's customer, which the invitation's holder cannot choose.</summary>
    [JsonPropertyName("Customer")]
    public string? Customer { get; init; }

    /// <summary>The new subscription's name.</summary>
    [JsonPropertyName("Name")]
    public string? Name { get; init; }

    /// <summary>The settings that the invitation gives to the new subscription.</summary>
    internal SettingsChange Settings => SettingsChange.None with
    {
        Customer = new Optional<string>(Customer is not null, Customer),
        Name = new Optional<string>(Name is not null, Name),
    };

    /// <summary>Applies to the acceptance, and to the portal link that follows it.</summary>
    [JsonPropertyName("Options")]
    public PortalOptions? Options { get; init; }
}
