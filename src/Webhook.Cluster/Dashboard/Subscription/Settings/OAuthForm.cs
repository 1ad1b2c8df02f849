using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The model of the OAuth fields.</summary>
internal sealed class OAuthForm(OAuthView? stored)
{
    public OAuthForm(OAuthView? stored, OAuthDraft draft)
        : this(stored)
    {
        // If OAuth has been removed since, the fields keep their text.
        var current = stored ?? draft.Stored;
        IsUsed = draft.IsUsed;
        TokenUrl = SettingsForm.Merge(draft.TokenUrl, draft.Stored?.TokenUrl, current?.TokenUrl);
        ClientId = SettingsForm.Merge(draft.ClientId, draft.Stored?.ClientId, current?.ClientId);
        ClientSecret = SecretInput.From(draft.ClientSecret);
        Scope = SettingsForm.Merge(draft.Scope, draft.Stored?.Scope, current?.Scope);
        Audience = SettingsForm.Merge(draft.Audience, draft.Stored?.Audience, current?.Audience);
    }

    /// <summary>Whether OAuth is used instead of a static Authorization header.</summary>
    public bool IsUsed { get; set; } = stored is not null;

    public string TokenUrl { get; set; } = stored?.TokenUrl ?? "";

    public string ClientId { get; set; } = stored?.ClientId ?? "";

    public SecretInput ClientSecret { get; init; } = new(SecretInput.ClientSecret, stored is not null);

    public string Scope { get; set; } = stored?.Scope ?? "";

    public string Audience { get; set; } = stored?.Audience ?? "";

    public Optional<OAuthChange> Change
    {
        get
        {
            if (!IsUsed)
            {
                return stored is null ? default : new Optional<OAuthChange>(true, null);
            }

            var change = new OAuthChange(
                SettingsForm.IfEdited(TokenUrl, stored?.TokenUrl), SettingsForm.IfEdited(ClientId, stored?.ClientId),
                ClientSecret.Change, SettingsForm.IfEdited(Scope, stored?.Scope))
            {
                Audience = SettingsForm.IfEdited(Audience, stored?.Audience),
            };
            return stored is not null && change == OAuthChange.None ? default(Optional<OAuthChange>) : change;
        }
    }

    public OAuthDraft Draft => new(IsUsed, TokenUrl, ClientId, ClientSecret.Draft, Scope, Audience) { Stored = stored };
}
