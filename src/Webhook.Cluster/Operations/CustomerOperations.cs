using Webhook.Cluster.Actors;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Operations;

/// <summary>Operations on a customer's access: portal links, invitations and the contact address.</summary>
internal sealed class CustomerOperations(
    OperationRunner runner, SubscriptionClient client, LinkIssuer links, ContactVerification verification, ContactTable contacts,
    AuditWriter audit)
{
    /// <summary>Creates a portal link. <paramref name="origin"/> is its base URL, unless a public URL is configured.</summary>
    public Task<Result<IssuedLink>> CreateLinkAsync(
        Caller caller, OperationTarget target, TimeSpan validFor, string origin, PortalOptions? options = null,
        CancellationToken cancellation = default) =>
        RunOnCurrentAsync(
            caller, Operation.CreateLink with { Detail = options?.Actor is { } actor ? $"for {actor}" : null }, target,
            async view => await links.IssueAsync(view, validFor, await NameOfAsync(caller), origin, options), cancellation);

    /// <summary>Creates an invitation. The customer and the name are for the new subscription.</summary>
    public Task<Result<IssuedLink>> InviteAsync(
        Caller caller, string id, TimeSpan validFor, string origin, PortalOptions? options = null, string? customer = null,
        string? name = null, CancellationToken cancellation = default) =>
        runner.RunAsync(
            caller, Operation.CreateLink with { Detail = options?.Actor is { } actor ? $"invitation for {actor}" : "invitation" },
            id, async () =>
            {
                var invitation = new Invitation(id, await NameOfAsync(caller), Revocations: 0)
                {
                    Options = options,
                    Customer = PortalOptions.TrimOrNull(customer),
                    Name = PortalOptions.TrimOrNull(name),
                };
                return await links.InviteAsync(invitation, validFor, origin, await caller.IsApplicationAsync(), cancellation);
            });

    public Task<Result<LinksRevoked>> RevokeLinksAsync(
        Caller caller, OperationTarget target, CancellationToken cancellation = default) =>
        runner.RunAsync(
            caller, Operation.RevokeLinks, target,
            async () => await links.RevokeAsync(target.Id, await caller.IsApplicationAsync(), cancellation));

    public Task<Result<VerificationEmailSent>> SendVerificationEmailAsync(Caller caller, OperationTarget target) =>
        RunOnCurrentAsync(caller, Operation.SendVerificationEmail, target, verification.SendEmailAsync);

    /// <summary>Verifies the contact address without asking its owner, if it is still <paramref name="email"/>.</summary>
    public Task<Result<SubscriptionView>> VerifyContactAsync(Caller caller, OperationTarget target, string email, bool force) =>
        RunOnCurrentAsync(caller, Operation.VerifyContact, target, view => verification.MarkVerifiedAsync(view, email, force));

    /// <summary>Verifies the address in <paramref name="view"/>, whose owner has opened an emailed link.</summary>
    public Task<Result<SubscriptionView>> ConfirmContactAsync(
        Caller caller, SubscriptionView view, CancellationToken cancellation) =>
        runner.RunAsync<SubscriptionView>(caller, Operation.ConfirmContact, view, async () =>
        {
            await contacts.SaveStatusAsync(
                view.Id, CustomerLinks.HashContact(view)!, isVerified: true, force: true, cancellation);
            return view;
        });

    /// <summary>
    /// Stops emails to the address in <paramref name="view"/>, whose owner has opened an emailed link. Returns false if the
    /// address is verified.
    /// </summary>
    public async Task<bool> OptOutAsync(SubscriptionView view)
    {
        var isNew = await contacts.GetStatusAsync(view, default) != ContactStatus.Declined;
        bool? isSaved = null;
        try
        {
            isSaved = await contacts.SaveStatusAsync(
                view.Id, CustomerLinks.HashContact(view)!, isVerified: false, force: false, default);
            return isSaved.Value;
        }
        finally
        {
            if (isNew && isSaved != false)
            {
                // The first generation's hash applies to all later ones, so it also fits a backup from before a reactivation.
                var hash = CustomerLinks.HashContact(view with { Generation = 1 });
                audit.Add(AuditEntry.PortalLink, AuditNames.OptOut, view.Id, hash, isConfirmed: isSaved == true);
            }
        }
    }

    private static async Task<string> NameOfAsync(Caller caller) => (await caller.GetUserAsync()).Identity?.Name ?? "";

    private Task<Result<T>> RunOnCurrentAsync<T>(
        Caller caller, Operation operation, OperationTarget target, Func<SubscriptionView, Task<Result<T>>> work,
        CancellationToken cancellation = default)
        where T : class =>
        runner.RunAsync<T>(caller, operation, target, async () =>
        {
            // A link is for this view's generation, which keeps its customer.
            var reply = await client.AskAsync(new GetSubscription(target.Id), cancellation);
            var view = ApplicationRules.Hide(reply, await caller.IsApplicationAsync());
            if (view.IsRejected)
            {
                return view.Rejection;
            }

            var isOtherGeneration = target.Shown is { } shown && shown.Generation != view.Value.Generation;
            return isOtherGeneration ? OperationRunner.NotVisible : await work(view.Value);
        });
}
