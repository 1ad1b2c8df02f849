using System.Security.Cryptography;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Security;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Issues and revokes customer portal links and invitations. Links start with <paramref name="publicUrl"/> if it is configured,
/// and otherwise with the request's origin.
/// </summary>
public sealed class LinkIssuer(
    SubscriptionClient client, CustomerLinks links, LinkRevocations revocations, RepairBarrier repair, TimeProvider clock,
    DeliveryPolicy policy, string? publicUrl)
{
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(5);

    private static readonly CommandRejected DatabaseUnavailable = new(
        CommandError.Unavailable, null, "The database is unavailable. Retry shortly.");

    /// <summary>Issues a portal link, for which the API key <paramref name="issuedBy"/> is accountable.</summary>
    public async Task<Result<IssuedLink>> IssueAsync(
        SubscriptionView view, TimeSpan validFor, string issuedBy, string requestOrigin, PortalOptions? options = null) =>
        CheckVersions(options)
        ?? await CreateLinkAsync(new(view.Id, view.Generation, issuedBy) { Options = options }, validFor, requestOrigin);

    /// <summary>
    /// Issues a link to email to the subscription's contact. The link shows only the delivery status until the email address is
    /// verified.
    /// </summary>
    public Task<Result<IssuedLink>> IssueToContactAsync(SubscriptionView view, TimeSpan validFor) =>
        CreateLinkAsync(new(view.Id, view.Generation, "mail") { Contact = CustomerLinks.HashContact(view) }, validFor, "");

    /// <summary>Issues a portal link for access that a customer already has.</summary>
    public Task<Result<IssuedLink>> ReissueAsync(CustomerLink link, DateTimeOffset expiry, string requestOrigin) =>
        CreateAsync(CustomerLinks.Page, expiry, requestOrigin, until => Task.FromResult(links.Encrypt(link, until)));

    /// <summary>
    /// Issues a link to a form where the customer creates the subscription. Adds the lifetime and the current revocation number
    /// to <paramref name="invitation"/>.
    /// </summary>
    public async Task<Result<IssuedLink>> InviteAsync(
        Invitation invitation, TimeSpan validFor, string requestOrigin, bool byApplication, CancellationToken cancellation)
    {
        var id = invitation.SubscriptionId;
        if (Ids.CheckSubscriptionId(id) is { } error)
        {
            return new CommandRejected(CommandError.Invalid, "id", error);
        }

        if (byApplication && invitation.Customer is null)
        {
            return ApplicationRules.CustomerRequired;
        }

        var rejection = CustomerRules.CheckCustomer(invitation.Customer)
            ?? CustomerRules.CheckName(invitation.Name)
            ?? CustomerRules.CheckVersions(policy, invitation.Settings)
            ?? CheckVersions(invitation.Options);
        if (rejection is not null)
        {
            return rejection;
        }

        return await client.AskAsync(new GetSubscription(id), cancellation) switch
        {
            { Rejection.Reason: CommandError.NotFound } => await CreateAsync(
                CustomerLinks.InvitationPage, clock.GetUtcNow() + validFor, requestOrigin, async until =>
                {
                    await revocations.RecordInvitationAsync(id, cancellation);
                    return links.EncryptInvitation(
                        invitation with { Revocations = await ReadRevocationsAsync(id), ValidFor = validFor }, until);
                }),
            { Rejection: { } rejected } => rejected,
            _ when byApplication => ApplicationRules.IdTaken,
            { Value.Phase: Phase.Cancelled } => new CommandRejected(
                CommandError.Conflict, null,
                "This id belongs to a cancelled subscription, and invitations are only for new ids. Reactivate the subscription, "
                    + "or choose another id."),
            _ => new CommandRejected(
                CommandError.Conflict, null,
                "A subscription with this id already exists. Create a customer portal link instead, or choose another id."),
        };
    }

    /// <summary>
    /// Revokes all existing links, invitations and their sessions: immediately on this node, and within seconds on other nodes.
    /// </summary>
    public async Task<Result<LinksRevoked>> RevokeAsync(string id, bool byApplication, CancellationToken cancellation)
    {
        var reply = await client.AskAsync(new GetSubscription(id), cancellation);
        try
        {
            var isInvited = reply.Rejection is { Reason: CommandError.NotFound }
                && Ids.CheckSubscriptionId(id) is null
                && await revocations.WasInvitedAsync(id, cancellation);
            if (!isInvited && ApplicationRules.Hide(reply, byApplication).Rejection is { } rejection)
            {
                return rejection;
            }

            await revocations.RevokeAsync(id, cancellation);
            return new LinksRevoked(id);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return DatabaseUnavailable;
        }
    }

    // compat: 0.22
    /// <summary>An older node opens the link, but leaves its actor out of the audit log.</summary>
    private CommandRejected? CheckVersions(PortalOptions? options) =>
        options is not null && policy.HasOlderMember()
            ? new CommandRejected(
                CommandError.Conflict, options.Actor is null ? PortalOptions.ReturnUrlField : PortalOptions.ActorField,
                "A return URL or an actor needs version 0.23.0 or later on every node. Retry when the upgrade is complete.")
            : null;

    private Task<Result<IssuedLink>> CreateLinkAsync(CustomerLink link, TimeSpan validFor, string requestOrigin) =>
        CreateAsync(CustomerLinks.Page, clock.GetUtcNow() + validFor, requestOrigin, async until =>
            links.Encrypt(link with { Revocations = await ReadRevocationsAsync(link.SubscriptionId) }, until));

    /// <summary>
    /// An earlier revocation that is repeated after a failover would end the new link too. If the repair takes too long, a link
    /// that may end is better than none.
    /// </summary>
    private async Task<int> ReadRevocationsAsync(string id)
    {
        await repair.WaitAsync(RepairTimeout, CancellationToken.None);
        return await revocations.ReadAsync(id);
    }

    private async Task<Result<IssuedLink>> CreateAsync(
        string page, DateTimeOffset until, string requestOrigin, Func<DateTimeOffset, Task<string>> createToken)
    {
        try
        {
            var origin = string.IsNullOrEmpty(publicUrl) ? requestOrigin : publicUrl;
            return new IssuedLink($"{origin.TrimEnd('/')}{page}#{await createToken(until)}", until);
        }
        catch (CryptographicException)
        {
            return new CommandRejected(
                CommandError.Unavailable, null, "The key ring for portal links is temporarily unavailable. Retry shortly.");
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return DatabaseUnavailable;
        }
    }
}

/// <summary>A customer portal link or an invitation.</summary>
/// <param name="Link">Share only with the customer: anyone who has the link has the customer's access.</param>
/// <param name="ValidUntil">When the link expires (UTC).</param>
public sealed record IssuedLink(string Link, DateTimeOffset ValidUntil);

/// <summary>Confirms that the links and invitations of a subscription id were revoked.</summary>
public sealed record LinksRevoked(string SubscriptionId);
