using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Links;

/// <summary>
/// <c>/link</c>: exchanges a link token for a portal session, or shows unverified contacts the delivery status.
/// </summary>
internal static class CustomerLinkEndpoints
{
    /// <summary>The route that extends a customer's session before it expires.</summary>
    public const string ContinuePath = CustomerLinks.Page + "/continue";

    /// <summary>The route that verifies a contact's email address.</summary>
    public const string ConfirmPath = CustomerLinks.Page + "/confirm";

    /// <summary>The route that lets the recipient of a misdirected email opt out.</summary>
    public const string DeclinePath = CustomerLinks.Page + "/decline";

    /// <summary>Tells the subscription page that a portal link was opened on a node without API keys.</summary>
    public const string KeylessQuery = "?via=link";

    public static void Map(IEndpointRouteBuilder routes)
    {
        var pages = routes.MapPageForms();
        pages.MapGet(
            CustomerLinks.Page,
            (HttpContext context, [FromQuery] string? from) =>
                Page(StatusCodes.Status200OK, null, from is null ? null : PageForms.LocalUrl(context, from)));
        pages.MapPost(CustomerLinks.Page, OpenAsync);
        pages.MapPost(ContinuePath, ContinueAsync);
        pages.MapPost(ConfirmPath, ConfirmAsync);
        pages.MapPost(DeclinePath, DeclineAsync);
        InvitationEndpoints.Map(pages);
    }

    /// <summary>Renders the landing page of portal links.</summary>
    /// <param name="status">The HTTP status code.</param>
    /// <param name="error">Why the link was rejected; null if no token has been submitted yet.</param>
    /// <param name="from">The page to return to after a session has ended.</param>
    public static RazorComponentResult<LinkPage> Page(int status, string? error, string? from = null) =>
        new(
            new Dictionary<string, object?>
            {
                [nameof(LinkPage.Error)] = error,
                [nameof(LinkPage.From)] = from,
            })
        {
            StatusCode = status,
        };

    private static async Task<IResult> OpenAsync(
        HttpContext context, [AsParameters] LinkReader reader, TimeProvider clock, ILoggerFactory logs, [FromForm] string? token)
    {
        var (opened, error) = await reader.ReadAsync(token, context.RequestAborted);
        return opened is null ? error!
            : opened.GrantsAccess ? await SignInAsync(context, clock, logs, opened)
            : await StateAsync(context, reader, opened, token!);
    }

    private static async Task<IResult> ConfirmAsync(
        HttpContext context, [AsParameters] LinkReader reader, TimeProvider clock, ILoggerFactory logs,
        CustomerOperations customers, [FromForm] string? token)
    {
        var (opened, error) = await reader.ReadAsync(token, context.RequestAborted);
        if (opened is null)
        {
            return error!;
        }

        if (!opened.GrantsAccess)
        {
            var confirmed = await customers.ConfirmContactAsync(
                Caller.From(context, Via.Link), opened.View, context.RequestAborted);
            if (confirmed.Rejection is { } rejected)
            {
                return rejected.Reason == CommandError.Unavailable
                    ? Page(StatusCodes.Status503ServiceUnavailable, rejected.Detail)
                    : await StateAsync(context, reader, opened, token!, isDenied: true);
            }

            logs.CreateLogger(AuditLog.Category)
                .LogInformation("Contact address of {Subscription} verified", opened.View.Id);
        }

        return await SignInAsync(context, clock, logs, opened);
    }

    private static async Task<IResult> DeclineAsync(
        HttpContext context, [AsParameters] LinkReader reader, ILoggerFactory logs, CustomerOperations customers,
        [FromForm] string? token)
    {
        var (opened, error) = await reader.ReadAsync(token, context.RequestAborted);
        if (opened is null)
        {
            return error!;
        }

        if (opened.GrantsAccess || !await customers.OptOutAsync(opened.View))
        {
            return Page(StatusCodes.Status409Conflict, "This address is verified. To stop emails, remove it in the webhook's "
                + "settings.");
        }

        logs.CreateLogger(AuditLog.Category)
            .LogWarning(
                "Contact of {Subscription} reported that the webhook is not theirs; emails are stopped until the address is "
                    + "corrected",
                opened.View.Id);
        return new RazorComponentResult<DeclinedPage>();
    }

    /// <summary>Starts a customer portal session.</summary>
    private static async Task<IResult> SignInAsync(
        HttpContext context, TimeProvider clock, ILoggerFactory logs, OpenedLink opened)
    {
        var (link, until, _, _) = opened;
        // Staff need no customer session: their role covers every subscription, and the log records their own name.
        if (!Policies.CanViewAll(context.User))
        {
            await Session.AddAsync(context, CustomerSession.Open(context.User, link, until, clock.GetUtcNow()));
            logs.CreateLogger(AuditLog.Category)
                .LogInformation("Portal link issued by {Key} opened {Subscription}", link.IssuedBy, link.SubscriptionId);
        }

        var query = context.RequestServices.GetRequiredService<ApiKeyRing>().IsEmpty ? KeylessQuery : "";
        return Results.LocalRedirect(PageForms.UrlFor(context, $"/subscriptions/{link.SubscriptionId}") + query);
    }

    private static async Task<IResult> StateAsync(
        HttpContext context, LinkReader reader, OpenedLink opened, string token, bool isDenied = false)
    {
        var attempts = await reader.Client.AskAsync(new GetAttempts(opened.View.Id), context.RequestAborted);
        var view = await context.RequestServices.GetRequiredService<StatusReader>()
            .AddToAsync(opened.View, context.RequestAborted);
        return new RazorComponentResult<StatePage>(
            new Dictionary<string, object?>
            {
                [nameof(StatePage.View)] = view,
                [nameof(StatePage.Attempts)] = attempts.Value?.Attempts ?? [],
                [nameof(StatePage.Token)] = token,
                [nameof(StatePage.IsDenied)] = isDenied,
                [nameof(StatePage.HasPortalAccess)] = await HasPortalAccessAsync(context, opened.View),
            })
        {
            StatusCode = isDenied ? StatusCodes.Status403Forbidden : StatusCodes.Status200OK,
        };
    }

    /// <summary>
    /// Whether this browser is already authorized to change the subscription. An emailed link is not enough: it only proves
    /// access to the mailbox, which may be a stranger's if the address was mistyped.
    /// </summary>
    public static async Task<bool> HasPortalAccessAsync(HttpContext context, SubscriptionView view) =>
        (await context.RequestServices.GetRequiredService<IAuthorizationService>()
            .AuthorizeAsync(context.User, view, Operation.ConfirmContact.Policy)).Succeeded;

    private static async Task<IResult> ContinueAsync(
        HttpContext context, TimeProvider clock, [FromForm] string? subscription, [FromForm] string? from)
    {
        if (CustomerSession.Find(context.User, subscription) is { } session
            && CustomerSession.Extend(session, clock.GetUtcNow()) is { } next)
        {
            await Session.AddAsync(context, next);
        }

        return Results.LocalRedirect(PageForms.LocalUrl(context, from));
    }
}
