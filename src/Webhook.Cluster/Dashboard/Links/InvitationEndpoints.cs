using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using MudBlazor;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Dashboard.Links;

/// <summary>
/// <c>/link/invite</c>: the form where an invited customer creates a subscription. The page's script posts the form, so that the
/// <c>Authorization</c> value survives a validation error without being echoed in a response.
/// </summary>
internal static class InvitationEndpoints
{
    private static IResult Expired => Gone("This invitation has expired or is incomplete. Request a new invitation.");

    private static IResult Revoked => Gone("This invitation was revoked. Request a new invitation.");

    private static IResult Used => Gone(
        "This webhook has already been set up. To manage it, open your portal link, or request a new link.");

    private static IResult Unavailable => Problem.Create(
        StatusCodes.Status503ServiceUnavailable, null, "The service is temporarily unavailable. Try again in a few minutes.");

    public static void Map(RouteGroupBuilder pages)
    {
        pages.MapGet(CustomerLinks.InvitationPage, () => new RazorComponentResult<InvitationPage>());
        pages.MapPost($"{CustomerLinks.InvitationPage}/open", OpenAsync);
        pages.MapPost($"{CustomerLinks.InvitationPage}/accept", AcceptAsync);
        pages.MapPost($"{CustomerLinks.InvitationPage}/test", TestAsync);
        pages.MapPost($"{CustomerLinks.InvitationPage}/verify", VerifyAsync);
    }

    private static IResult Gone(string detail) =>
        Problem.Create(StatusCodes.Status410Gone, null, detail, ProblemType.For(StatusCodes.Status409Conflict, null));

    /// <summary>
    /// Validates the invitation before the form is shown, and before each submission. Nothing is stored, so link scanners do no
    /// harm.
    /// </summary>
    private static async Task<IResult> OpenAsync([AsParameters] Visit visit)
    {
        var (invitation, error) = await ReadAsync(visit);
        if (invitation is null)
        {
            return error!;
        }

        var reply = await visit.Client.AskAsync(new GetSubscription(invitation.SubscriptionId), visit.Context.RequestAborted);
        if (reply.Value is { } view)
        {
            return await ResumeAsync(visit, view);
        }

        if (reply.Rejection is not { Reason: CommandError.NotFound })
        {
            return Unavailable;
        }

        if (visit.ValidInvitation is null)
        {
            return Expired;
        }

        visit.Setups.Start(visit.Context, visit.Token, invitation);
        return Results.Ok(new Step(invitation.SubscriptionId, false) { Name = invitation.Name });
    }

    /// <summary>Creates the subscription with a signing secret, and returns that secret with a portal link.</summary>
    private static async Task<IResult> AcceptAsync(
        [AsParameters] Visit visit, SubscriptionOperations operations, [FromForm(Name = "callback_url")] string? url,
        [FromForm] string? authorization, [FromForm(Name = "contact_email")] string? contact,
        [FromForm(Name = EventTypeList.Field)] string? eventTypes)
    {
        var (invitation, error) = await ReadAsync(visit);
        if (invitation is null)
        {
            return error!;
        }

        if (visit.ValidInvitation is not { } valid)
        {
            return await OpenAsync(visit);
        }

        var secret = visit.Setup?.Secret ?? WebhookSignature.GenerateSecret();
        // Lessons alone need no list, and then arrive as they do for any other customer.
        var list = EventTypeList.Parse(eventTypes) is null or [EventType.Lesson] ? null : eventTypes;
        var change = valid.Settings with
        {
            CallbackUrl = new Optional<string>(!string.IsNullOrWhiteSpace(url), url),
            Authorization = new Secret(authorization ?? ""),
            SigningSecret = new Secret(secret),
            ContactEmail = new Optional<string>(!string.IsNullOrWhiteSpace(contact), contact),
            EventTypes = new Optional<string>(list is not null, list),
        };
        switch (await operations.AcceptInvitationAsync(Invited(visit.Context, invitation), invitation.SubscriptionId, change))
        {
            case { Value.View: { } view }:
                var portal = await GrantAccessAsync(visit, invitation, view, visit.Clock.GetUtcNow());
                return Results.Ok(new Step(view.Id, true, portal, view.Warning, secret));
            case { Rejection.Reason: CommandError.Exists }:
                return await OpenAsync(visit);
            case { Rejection: { Reason: CommandError.Invalid } invalid }:
                return Problem.Create(StatusCodes.Status422UnprocessableEntity, invalid.Field, invalid.Detail);
            default:
                return Unavailable;
        }
    }

    /// <summary>Responds for a subscription that exists. Only the browser that created it gets the secret again.</summary>
    private static async Task<IResult> ResumeAsync(Visit visit, SubscriptionView view)
    {
        // Reactivating keeps the secret, but ends all links.
        if (visit.Setup is { } setup && view is { Generation: 1, Phase: not Phase.Cancelled })
        {
            if (await visit.Client.AskAsync(new GetSettings(view.Id), visit.Context.RequestAborted) is not { Value: { } stored })
            {
                return Unavailable;
            }

            if (stored.Settings.SigningSecret is { } secret && visit.Vault.HaveSameValue(secret, new Secret(setup.Secret)))
            {
                var portal = await GrantAccessAsync(visit, setup.Invitation, view, setup.StartedAt);
                return Results.Ok(new Step(view.Id, true, portal, Secret: setup.Secret) { Repeated = true });
            }
        }

        return await CustomerLinkEndpoints.HasPortalAccessAsync(visit.Context, view)
            ? Results.Ok(new Step(view.Id, true, await SessionLinkAsync(visit, view)) { Repeated = true })
            : Used;
    }

    /// <summary>
    /// Starts a portal session, and returns a link for later visits. Both have the invitation's issuer and revocation number,
    /// and its lifetime starts again at <paramref name="acceptedAt"/>. Returns null if that lifetime is over.
    /// </summary>
    private static async Task<IssuedLink?> GrantAccessAsync(
        Visit visit, Invitation invitation, SubscriptionView view, DateTimeOffset acceptedAt)
    {
        var now = visit.Clock.GetUtcNow();
        var until = acceptedAt + (invitation.ValidFor ?? CustomerLinks.DefaultLifetime);
        if (until <= now)
        {
            return null;
        }

        var link = new CustomerLink(view.Id, view.Generation, invitation.IssuedBy, invitation.Revocations)
        {
            Options = invitation.Options,
        };
        if (!visit.Context.User.IsInRole(nameof(ApiRole.Operator)))
        {
            await Session.AddAsync(visit.Context, CustomerSession.Create(link, until, now));
        }

        return await ReissueAsync(visit, link, until);
    }

    private static Task<IResult> TestAsync([AsParameters] Visit visit, SubscriptionOperations operations) =>
        FollowUpAsync(visit, (caller, view) => operations.TestAsync(caller, view), DescribeTest);

    private static Task<IResult> VerifyAsync([AsParameters] Visit visit, CustomerOperations customers) =>
        FollowUpAsync(
            visit, (caller, view) => customers.SendVerificationEmailAsync(caller, view),
            (sent, _) => new Notice("info", ChangeResult.From(sent).Text));

    /// <summary>
    /// Runs a slow step for the browser that accepted the invitation. This is a separate request, so that a connection lost
    /// during the step loses neither the session cookie nor the portal link.
    /// </summary>
    private static async Task<IResult> FollowUpAsync<T>(
        Visit visit, Func<Caller, SubscriptionView, Task<Result<T>>> run, Func<T, SubscriptionView, Notice> describe)
        where T : class
    {
        var (invitation, error) = await ReadAsync(visit);
        if (invitation is null)
        {
            return error!;
        }

        var id = invitation.SubscriptionId;
        if (await visit.Client.AskAsync(new GetSubscription(id), visit.Context.RequestAborted) is not { Value: { } view })
        {
            return Unavailable;
        }

        var reply = await run(Invited(visit.Context, invitation), view);
        return !reply.IsRejected ? Results.Ok(describe(reply.Value, view))
            : reply.Rejection == OperationRunner.NotAllowed ? Used
            : Results.Ok(new Notice("warn", reply.Rejection.Detail));
    }

    private static Notice DescribeTest(TestSent sent, SubscriptionView view)
    {
        var (outcome, result) = (ChangeResult.From(sent), sent.Result);
        return outcome.Severity switch
        {
            Severity.Success => new Notice("good", outcome.Text),
            Severity.Warning => new Notice("warn", outcome.Text),
            _ => new Notice(
                "bad", $"{outcome.Text} {DeliveryStatus.AdviceFor(result.Status, result.ErrorKind, view).Advice}".TrimEnd()),
        };
    }

    /// <summary>
    /// Returns the link behind this browser's session, for a customer whose page reloaded before the link was saved. The session
    /// may come from a link that expires before the invitation, so the invitation's expiry does not apply. Returns null if
    /// the session has outlived its link.
    /// </summary>
    private static async Task<IssuedLink?> SessionLinkAsync(Visit visit, SubscriptionView view) =>
        CustomerSession.Find(visit.Context.User, view.Id) is { } session && CustomerSession.GetLinkExpiry(session) is { } until
            && until > visit.Clock.GetUtcNow()
            ? await ReissueAsync(visit, CustomerSession.GetLink(session)!, until)
            : null;

    private static async Task<IssuedLink?> ReissueAsync(Visit visit, CustomerLink link, DateTimeOffset until)
    {
        var request = visit.Context.Request;
        var origin = UriHelper.BuildAbsolute(request.Scheme, request.Host, request.PathBase);
        return (await visit.Issuer.ReissueAsync(link, until, origin)).Value;
    }

    /// <summary>Returns an expired invitation too if this browser has begun to use it. It must then create nothing.</summary>
    private static async Task<(Invitation? Invitation, IResult? Error)> ReadAsync(Visit visit)
    {
        try
        {
            if ((visit.ValidInvitation ?? visit.Setup?.Invitation) is not { } invitation)
            {
                return (null, Expired);
            }

            var isRevoked = await visit.Revocations.ReadAsync(invitation.SubscriptionId) != invitation.Revocations;
            return isRevoked ? (null, Revoked) : (invitation, null);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return (null, Unavailable);
        }
    }

    private static Caller Invited(HttpContext context, Invitation invitation) =>
        Caller.From(context, Via.Link) with { Invitation = invitation };

    /// <summary>A request from the invitation page, with the services that its steps share.</summary>
    [SuppressMessage("Performance", "CA1812", Justification = "Instantiated by [AsParameters] binding.")]
    private sealed record Visit(
        HttpContext Context, [FromForm] string? Token, CustomerLinks Links, LinkIssuer Issuer, LinkRevocations Revocations,
        SetupCookie Setups, SubscriptionClient Client, SecretVault Vault, TimeProvider Clock)
    {
        /// <summary>Null if the token has expired or is malformed.</summary>
        public Invitation? ValidInvitation => Links.DecryptInvitation(Token ?? "")?.Invitation;

        public InvitationSetup? Setup => Setups.Find(Context, Token);
    }

    /// <summary>How far the customer has got.</summary>
    /// <param name="Subscription">The subscription id.</param>
    /// <param name="Created">Whether the subscription exists and this browser can open its portal.</param>
    /// <param name="Portal">The portal link for the customer to keep.</param>
    /// <param name="Warning">Why the saved settings are unlikely to work.</param>
    /// <param name="Secret">The signing secret, only for the browser that created the subscription.</param>
    private sealed record Step(
        string Subscription, bool Created, IssuedLink? Portal = null, string? Warning = null, string? Secret = null)
    {
        /// <summary>Whether the subscription existed before this request, which has therefore saved nothing.</summary>
        public bool Repeated { get; init; }

        /// <summary>The name that the form shows instead of the id.</summary>
        public string? Name { get; init; }
    }

    /// <summary>A step's result for display.</summary>
    /// <param name="Tone">The severity, as the suffix of a <c>tone-</c> CSS class.</param>
    /// <param name="Text">The outcome, with advice if the step failed.</param>
    private sealed record Notice(string Tone, string Text);
}
