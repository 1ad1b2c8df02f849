using System.Text.Json.Serialization;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Reads the settings of all subscriptions. It finds them in the journal, because the list can lag behind.</summary>
public sealed class SubscriptionExporter(JournalReader journal, SubscriptionClient client, SecretVault vault, TimeProvider clock)
{
    private const int PageSize = 100;

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<ExportPage> PageAsync(string after, bool withSecrets, CancellationToken cancellation)
    {
        var ids = new List<string>();
        while (ids.Count < PageSize && await journal.NextSubscriptionAsync(ids.LastOrDefault(after), cancellation) is { } id)
        {
            ids.Add(id);
        }

        var replies = await Task.WhenAll(ids.Select(id => ReadAsync(id, withSecrets, cancellation)));
        return new ExportPage(
            [.. replies.Select(reply => reply.Value).OfType<ExportedSubscription>()],
            [.. ids.Where((_, i) => replies[i].Rejection is { Reason: not CommandError.NotFound })],
            ids.Count == PageSize ? ids[^1] : null);
    }

    private async Task<Result<ExportedSubscription>> ReadAsync(string id, bool withSecrets, CancellationToken cancellation)
    {
        // compat: 0.7
        // Older nodes cannot reply to GetSettings.
        if (!withSecrets)
        {
            return (await client.AskAsync(new GetSubscription(id), cancellation)).Map(ExportedSubscription.From);
        }

        return (await client.AskAsync(new GetSettings(id), cancellation)).Map(stored =>
            ExportedSubscription.From(id, stored.Settings, stored.Phase) with
            {
                // Reactivating a subscription never restores its secrets.
                EncryptedSecrets = stored.Phase == Phase.Cancelled ? [] : vault.ExportAll(id, stored.Settings, clock.GetUtcNow()),
            });
    }
}

/// <summary>A page of an export.</summary>
/// <param name="Subscriptions">The subscriptions, including cancelled ones.</param>
/// <param name="Unanswered">Subscriptions that timed out, and are missing from this page.</param>
/// <param name="Next">Pass this as <c>after</c> to get the next page. Null on the last page.</param>
public sealed record ExportPage(
    IReadOnlyList<ExportedSubscription> Subscriptions, IReadOnlyList<string> Unanswered, string? Next);

/// <summary>A subscription's settings and state. A setting that is not set is null.</summary>
public sealed record ExportedSubscription(
    string Id,
    string CallbackUrl,
    int MaxInFlight,
    string? Transformation,
    string? ContactEmail,
    [property: JsonPropertyName("oauth")] ExportedOAuth? OAuth,
    bool Paused,
    bool Cancelled,
    bool AuthorizationSet,
    bool SecretSet,
    IReadOnlyList<string> HeadersSet)
{
    /// <summary>The JMESPath condition that leaves out the events for which it is false.</summary>
    public string? Filter { get; init; }

    /// <summary>The client certificate and its issuers, as PEM text.</summary>
    public string? ClientCertificate { get; init; }

    /// <summary>Whether the client certificate's private key is set.</summary>
    public bool ClientKeySet => ClientCertificate is not null;

    /// <summary>The trusted CAs, as PEM text.</summary>
    public string? TrustedCa { get; init; }

    /// <summary>
    /// Only in an export with secrets: each secret by field name, encrypted for this subscription and field. A value is null if
    /// the stored secret cannot be decrypted.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, string?>? EncryptedSecrets { get; init; }

    internal static ExportedSubscription From(SubscriptionView view) => new(
        view.Id, view.CallbackUrl, view.MaxInFlight, view.Transformation, view.ContactEmail, Export(view.OAuth),
        view.Phase == Phase.Paused, view.Phase == Phase.Cancelled, view.AuthorizationSet, view.SecretSet, view.HeadersSet ?? [])
    {
        Filter = view.Filter,
        ClientCertificate = view.ClientCertificate?.Pem,
        TrustedCa = view.TrustedCa is { } trusted ? string.Concat(trusted.Select(ca => ca.Pem)) : null,
    };

    internal static ExportedSubscription From(string id, SubscriptionSettings settings, Phase phase) => new(
        id, settings.CallbackUrl, settings.MaxInFlight, settings.Transformation, settings.ContactEmail,
        Export(settings.OAuth?.View), phase == Phase.Paused, phase == Phase.Cancelled, settings.Authorization is not null,
        settings.SigningSecret is not null, [.. settings.Headers?.Names ?? []])
    {
        Filter = settings.Filter,
        ClientCertificate = settings.Tls?.ClientCertificate,
        TrustedCa = settings.Tls?.TrustedCa,
    };

    private static ExportedOAuth? Export(OAuthView? oauth) =>
        oauth is null ? null : new ExportedOAuth(oauth.TokenUrl, oauth.ClientId, oauth.Scope, oauth.Audience, true);
}

/// <summary>An OAuth client without its secret.</summary>
public sealed record ExportedOAuth(string TokenUrl, string ClientId, string? Scope, string? Audience, bool ClientSecretSet);
