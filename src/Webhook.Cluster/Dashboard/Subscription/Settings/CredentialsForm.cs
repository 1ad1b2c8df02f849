using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The stored credentials that a reactivation on a new host must replace or remove, apart from Authorization.</summary>
internal sealed class CredentialsForm(SubscriptionView view)
{
    /// <summary>Null without OAuth. Removing the secret removes OAuth.</summary>
    public SecretInput? ClientSecret { get; } = view.OAuth is null ? null : new(SecretInput.ClientSecret, isSet: true);

    public IReadOnlyList<SecretInput> Headers { get; } =
        [.. (view.HeadersSet ?? []).Select(name => new SecretInput(name, isSet: true))];

    public CertificateInput Certificate { get; } = new(isClient: true);

    public SettingsChange Change => SettingsChange.None with
    {
        OAuth = OAuth,
        Headers = SecretInput.ToHeaders(Headers),
        ClientCertificate = Certificate.Certificates,
        ClientKey = Certificate.Key,
    };

    private Optional<OAuthChange> OAuth => ClientSecret switch
    {
        { IsRemoved: true } => new Optional<OAuthChange>(true, null),
        { Change.IsGiven: true } => new Optional<OAuthChange>(true, OAuthChange.None with { ClientSecret = ClientSecret.Change }),
        _ => default,
    };

    /// <summary>Tries a password that was entered without choosing Unlock. Returns why the upload is unusable, or null.</summary>
    public CommandRejected? CheckUpload()
    {
        if (Certificate.NeedsPassword)
        {
            Certificate.Read(hasStoredKey: true);
        }

        return Certificate.Problem is { } problem ? new(CommandError.Invalid, "client_certificate", problem) : null;
    }
}
