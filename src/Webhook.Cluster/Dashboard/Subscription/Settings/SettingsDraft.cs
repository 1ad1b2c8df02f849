using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>
/// Unsaved input of the settings form. Unedited fields are null, so that restoring a draft does not undo another user's changes.
/// </summary>
/// <param name="CallbackUrl">The callback URL.</param>
/// <param name="Authorization">The Authorization header.</param>
/// <param name="Headers">Custom headers, in form order.</param>
/// <param name="Transformation">The lessons' JMESPath expression.</param>
/// <param name="ContactEmail">The contact's email address.</param>
/// <param name="MaxInFlight">The maximum number of concurrent requests.</param>
public sealed record SettingsDraft(
    string? CallbackUrl, HeaderDraft Authorization, IReadOnlyList<HeaderDraft> Headers, string? Transformation,
    string? ContactEmail, string? MaxInFlight)
{
    internal const string NotRestored =
        "Your unsaved settings were not restored, because the subscription was cancelled and created again.";

    public string? Name { get; init; }

    public string? Customer { get; init; }

    /// <summary>The edited transformations of other event types, by type.</summary>
    public IReadOnlyDictionary<string, string>? OtherTransformations { get; init; }

    /// <summary>The OAuth fields; null if unedited.</summary>
    public OAuthDraft? OAuth { get; init; }

    /// <summary>The settings that the form started from; null if a stored draft lacks them.</summary>
    public SettingsBaseline? Baseline { get; init; }

    /// <summary>The generation that the input is meant for; null if a stored draft lacks it.</summary>
    public int? Generation { get; init; }

    public bool EditsClientCertificate { get; init; }

    public bool EditsTrustedCa { get; init; }

    /// <summary>The draft's key in <see cref="Drafts"/>.</summary>
    public static string NameFor(SubscriptionView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        return $"settings-draft/{view.Id}";
    }
}

/// <summary>Unsaved input of the OAuth fields.</summary>
/// <param name="IsUsed">Whether OAuth is used instead of a static Authorization header.</param>
/// <param name="TokenUrl">The token endpoint's URL.</param>
/// <param name="ClientId">The OAuth client id.</param>
/// <param name="ClientSecret">The OAuth client secret.</param>
/// <param name="Scope">The scope to request.</param>
/// <param name="Audience">The audience to request.</param>
public sealed record OAuthDraft(
    bool IsUsed, string TokenUrl, string ClientId, HeaderDraft ClientSecret, string Scope, string Audience)
{
    /// <summary>The values that the fields started from.</summary>
    public OAuthView? Stored { get; init; }
}

/// <summary>Unsaved input for one secret. Its value is left out: it may be incomplete, and the field would hide that.</summary>
/// <param name="Name">The header's name.</param>
/// <param name="IsSet">Whether the header has a stored value.</param>
/// <param name="IsRemoved">Whether the stored value is marked for removal.</param>
/// <param name="IsEdited">Whether the user entered a value.</param>
public sealed record HeaderDraft(string Name, bool IsSet, bool IsRemoved, bool IsEdited);
