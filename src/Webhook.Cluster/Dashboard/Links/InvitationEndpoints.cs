using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using MudBlazor;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Dashboard.Links;

/// <summary>
/// <c>/link/invite</c>: the form where an invited customer creates a subscription. The page's script posts the form, so that the
/// <c>Authorization</c> value survives a validation error without being echoed in a response.
/// </summary>
internal static class InvitationEndpoints
{
    private static IResult Expired => Problem.Create(
        StatusCodes.Status410Gone, null, "This invitation has expired, was revoked or is incomplete. Request a new invitation.",
        ProblemType.For(StatusCodes.Status409Conflict, null));

    private static IResult Used => Problem.Create(
        StatusCodes.Status410Gone, null,
        "This webhook has already been set up, so the invitation is no longer valid. To manage the webhook, open the portal "
            + "link that was shown after setup.",
        ProblemType.For(StatusCodes.Status409Conflict, null));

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

    /// <summary>Validates the invitation before the form is shown. Nothing is changed, so link scanners do no harm.</summary>
    private static async Task<IResult> OpenAsync(
        HttpContext context, [AsParameters] LinkReader reader, LinkIssuer links, [FromForm] string? token)
    {
        var (invitation, error) = await ReadAsync(reader, token);
        return invitation is null
            ? error!
            : await reader.Client.AskAsync(new GetSubscription(invitation.SubscriptionId), context.RequestAborted) switch
            {
                { Rejection.Reason: CommandError.NotFound } => Results.Ok(new Step(invitation.SubscriptionId, false)),
                { Value: { } view } => await CustomerLinkEndpoints.HasPortalAccessAsync(context, view)
                    ? Results.Ok(new Step(view.Id, true, await SessionLinkAsync(context, links, view)))
                    : Used,
                _ => Unavailable,
            };
    }

    /// <summary>
    /// Creates the subscription with a signing secret, starts a portal session, and returns a portal link for later visits.
    /// The session and the link have the invitation's issuer and revocation count, and its lifetime starts again for them.
    /// </summary>
    private static async Task<IResult> AcceptAsync(
        HttpContext context, [AsParameters] LinkReader reader, SubscriptionOperations operations, LinkIssuer links,
        TimeProvider clock, [FromForm] string? token, [FromForm(Name = "callback_url")] string? url,
        [FromForm] string? authorization, [FromForm(Name = "contact_email")] string? contact)
    {
        var (invitation, error) = await ReadAsync(reader, token);
        if (invitation is null)
        {
            return error!;
        }

        var (id, issuedBy, revocations) = invitation;
        var secret = WebhookSignature.GenerateSecret();
        var change = SettingsChange.None with
        {
            CallbackUrl = new Optional<string>(!string.IsNullOrWhiteSpace(url), url),
            Authorization = new Secret(authorization ?? ""),
            SigningSecret = new Secret(secret),
            ContactEmail = new Optional<string>(!string.IsNullOrWhiteSpace(contact), contact),
        };
        switch (await operations.AcceptInvitationAsync(Invited(context, invitation), id, change))
        {
            case { Value.View: { } view }:
                var link = new CustomerLink(id, view.Generation, issuedBy, revocations);
                var until = clock.GetUtcNow() + (invitation.ValidFor ?? CustomerLinks.DefaultLifetime);
                if (!context.User.IsInRole(nameof(ApiRole.Operator)))
                {
                    await Session.AddAsync(context, CustomerSession.Create(link, until, clock.GetUtcNow()));
                }

                return Results.Ok(new Step(id, true, await ReissueAsync(context, links, link, until), view.Warning, secret));
            case { Rejection.Reason: CommandError.Exists }:
                return Used;
            case { Rejection: { Reason: CommandError.Invalid } invalid }:
                return Problem.Create(StatusCodes.Status422UnprocessableEntity, invalid.Field, invalid.Detail);
            default:
                return Unavailable;
        }
    }

    private static Task<IResult> TestAsync(
        HttpContext context, [AsParameters] LinkReader reader, SubscriptionOperations operations, [FromForm] string? token) =>
        FollowUpAsync(context, reader, token, (caller, view) => operations.TestAsync(caller, view), DescribeTest);

    private static Task<IResult> VerifyAsync(
        HttpContext context, [AsParameters] LinkReader reader, CustomerOperations customers, [FromForm] string? token) =>
        FollowUpAsync(
            context, reader, token, (caller, view) => customers.SendVerificationEmailAsync(caller, view),
            (sent, _) => new Notice("info", ChangeResult.From(sent).Text));

    /// <summary>
    /// Runs a slow step for the browser that accepted the invitation. This is a separate request, so that a connection lost
    /// during the step loses neither the session cookie nor the portal link.
    /// </summary>
    private static async Task<IResult> FollowUpAsync<T>(
        HttpContext context, LinkReader reader, string? token, Func<Caller, SubscriptionView, Task<Result<T>>> run,
        Func<T, SubscriptionView, Notice> describe)
        where T : class
    {
        var (invitation, error) = await ReadAsync(reader, token);
        if (invitation is null)
        {
            return error!;
        }

        var id = invitation.SubscriptionId;
        if (await reader.Client.AskAsync(new GetSubscription(id), context.RequestAborted) is not { Value: { } view })
        {
            return Unavailable;
        }

        var reply = await run(Invited(context, invitation), view);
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
    /// may come from a link that expires before the invitation, so the invitation's expiry does not apply.
    /// </summary>
    private static async Task<IssuedLink?> SessionLinkAsync(HttpContext context, LinkIssuer links, SubscriptionView view) =>
        CustomerSession.Find(context.User, view.Id) is { } session && CustomerSession.GetLinkExpiry(session) is { } until
            ? await ReissueAsync(context, links, CustomerSession.GetLink(session)!, until)
            : null;

    private static async Task<IssuedLink?> ReissueAsync(
        HttpContext context, LinkIssuer links, CustomerLink link, DateTimeOffset until)
    {
        var origin = UriHelper.BuildAbsolute(context.Request.Scheme, context.Request.Host, context.Request.PathBase);
        return (await links.ReissueAsync(link, until, origin)).Value;
    }

    private static async Task<(Invitation? Invitation, IResult? Error)> ReadAsync(LinkReader reader, string? token)
    {
        try
        {
            return reader.Links.DecryptInvitation(token ?? "") is var (invitation, _)
                && await reader.Revocations.ReadAsync(invitation.SubscriptionId) == invitation.Revocations
                    ? (invitation, null)
                    : (null, Expired);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return (null, Unavailable);
        }
    }

    private static Caller Invited(HttpContext context, Invitation invitation) =>
        Caller.From(context, Via.Link) with { Invitation = invitation };

    /// <summary>How far the customer has got.</summary>
    /// <param name="Subscription">The subscription id.</param>
    /// <param name="Created">Whether the subscription exists and this browser can open its portal.</param>
    /// <param name="Portal">The portal link for the customer to keep.</param>
    /// <param name="Warning">Why the saved settings are unlikely to work.</param>
    /// <param name="Secret">The signing secret, only in the response that creates the subscription.</param>
    private sealed record Step(
        string Subscription, bool Created, IssuedLink? Portal = null, string? Warning = null, string? Secret = null);

    /// <summary>A step's result for display.</summary>
    /// <param name="Tone">The severity, as the suffix of a <c>tone-</c> CSS class.</param>
    /// <param name="Text">The outcome, with advice if the step failed.</param>
    private sealed record Notice(string Tone, string Text);
}
