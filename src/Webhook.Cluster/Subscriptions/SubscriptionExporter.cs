using System.Text.Json.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Reads the settings of all subscriptions. It finds them in the journal, because the list can lag behind.</summary>
public sealed class SubscriptionExporter(JournalReader journal, SubscriptionClient client)
{
    private const int PageSize = 100;

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<ExportPage> PageAsync(string after, CancellationToken cancellation)
    {
        var ids = new List<string>();
        while (ids.Count < PageSize && await journal.NextSubscriptionAsync(ids.LastOrDefault(after), cancellation) is { } id)
        {
            ids.Add(id);
        }

        var replies = await Task.WhenAll(ids.Select(id => client.AskAsync(new GetSubscription(id), cancellation)));
        return new ExportPage(
            [.. replies.Select(reply => reply.Value).OfType<SubscriptionView>().Select(ExportedSubscription.From)],
            [.. ids.Where((_, i) => replies[i].Rejection is { Reason: not CommandError.NotFound })],
            ids.Count == PageSize ? ids[^1] : null);
    }
}

/// <summary>A page of an export.</summary>
/// <param name="Subscriptions">The subscriptions, including cancelled ones.</param>
/// <param name="Unanswered">Subscriptions that timed out, and are missing from this page.</param>
/// <param name="Next">Pass this as <c>after</c> to get the next page. Null on the last page.</param>
public sealed record ExportPage(
    IReadOnlyList<ExportedSubscription> Subscriptions, IReadOnlyList<string> Unanswered, string? Next);

/// <summary>A subscription's settings and state, without its secrets. A setting that is not set is null.</summary>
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
    internal static ExportedSubscription From(SubscriptionView view) => new(
        view.Id, view.CallbackUrl, view.MaxInFlight, view.Transformation, view.ContactEmail,
        view.OAuth is { } oauth ? new ExportedOAuth(oauth.TokenUrl, oauth.ClientId, oauth.Scope, oauth.Audience, true) : null,
        view.Phase == Phase.Paused, view.Phase == Phase.Cancelled, view.AuthorizationSet, view.SecretSet, view.HeadersSet ?? []);
}

/// <summary>An OAuth client without its secret.</summary>
public sealed record ExportedOAuth(string TokenUrl, string ClientId, string? Scope, string? Audience, bool ClientSecretSet);
