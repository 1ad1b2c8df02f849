using System.Diagnostics.CodeAnalysis;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Dashboard.Links;

/// <summary>Validates link tokens against the subscription's current state.</summary>
[SuppressMessage("Performance", "CA1812", Justification = "Instantiated by [AsParameters] binding.")]
internal sealed record LinkReader(
    CustomerLinks Links, LinkRevocations Revocations, SubscriptionClient Client, ContactTable Contacts)
{
    /// <summary>Returns the validated link, or an error page that explains why <paramref name="token"/> was rejected.</summary>
    public async Task<(OpenedLink? Opened, IResult? Error)> ReadAsync(string? token, CancellationToken cancellation)
    {
        if (Links.Decrypt(token ?? "") is not var (link, until))
        {
            const string Expired = "This link has expired or is incomplete. Request a new link.";
            return (null, CustomerLinkEndpoints.Page(StatusCodes.Status410Gone, Expired));
        }

        var (opened, status, error) = await CheckAsync(link, until, cancellation);
        return (opened, opened is null ? CustomerLinkEndpoints.Page(status, error) : null);
    }

    /// <summary>Whether <paramref name="link"/> is known to have been revoked, or to have lost its subscription.</summary>
    public async Task<bool> HasEndedAsync(CustomerLink link, CancellationToken cancellation) =>
        (await CheckAsync(link, until: default, cancellation)).Status == StatusCodes.Status410Gone;

    private async Task<(OpenedLink? Opened, int Status, string? Error)> CheckAsync(
        CustomerLink link, DateTimeOffset until, CancellationToken cancellation)
    {
        var reply = await Client.AskAsync(new GetSubscription(link.SubscriptionId), cancellation);
        if (reply.Rejection is { Reason: not CommandError.NotFound } rejected)
        {
            return Error(StatusCodes.Status503ServiceUnavailable, rejected.Detail);
        }

        if (reply.Value is not { } view || view.Generation != link.Generation)
        {
            return Error(StatusCodes.Status410Gone, "The subscription for this link no longer exists. Request a new link.");
        }

        if (!link.MatchesContact(view))
        {
            return Error(
                StatusCodes.Status410Gone,
                "This link was sent to an address that is no longer this webhook's contact. Request a new link.");
        }

        try
        {
            return await Revocations.ReadAsync(link.SubscriptionId, cancellation) != link.Revocations
                ? Error(StatusCodes.Status410Gone, "This link was revoked. Request a new link.")
                : (
                    new OpenedLink(
                        link, until, view,
                        link.Contact is null || await Contacts.GetStatusAsync(view, cancellation) == ContactStatus.Confirmed),
                    StatusCodes.Status200OK, null);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return Error(
                StatusCodes.Status503ServiceUnavailable,
                "The service is temporarily unavailable. Open the link again in a moment.");
        }
    }

    private static (OpenedLink? Opened, int Status, string? Error) Error(int status, string text) => (null, status, text);
}

/// <summary>A link whose token is valid. Without <paramref name="GrantsAccess"/>, it shows only the delivery status.</summary>
internal sealed record OpenedLink(CustomerLink Link, DateTimeOffset Until, SubscriptionView View, bool GrantsAccess);
