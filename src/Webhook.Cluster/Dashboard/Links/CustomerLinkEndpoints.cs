using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Links;

/// <summary><c>/link</c>: exchanges a link's token for a session, or shows what it opens without one.</summary>
internal static class CustomerLinkEndpoints
{
    /// <summary>Where a customer says in time that somebody is still there.</summary>
    public const string ContinuePath = CustomerLinks.Page + "/continue";

    /// <summary>Where the owner of a contact address says that the webhook is theirs.</summary>
    public const string ConfirmPath = CustomerLinks.Page + "/confirm";

    /// <summary>Where they say that it is not.</summary>
    public const string DeclinePath = CustomerLinks.Page + "/decline";

    public static void Map(IEndpointRouteBuilder routes)
    {
        var pages = routes.MapPageForms();
        pages.MapGet(
            CustomerLinks.Page,
            (HttpContext context, [FromQuery] string? from) =>
                Page(StatusCodes.Status200OK, null, from is null ? null : PageForms.LocalAddress(context, from)));
        pages.MapPost(CustomerLinks.Page, OpenAsync);
        pages.MapPost(ContinuePath, ContinueAsync);
        pages.MapPost(ConfirmPath, ConfirmAsync);
        pages.MapPost(DeclinePath, DeclineAsync);
    }

    /// <summary>The page that links lead to.</summary>
    /// <param name="status">The answer's status.</param>
    /// <param name="fault">Why the link opens nothing; null before it was tried.</param>
    /// <param name="from">The page whose session ended.</param>
    public static RazorComponentResult<LinkPage> Page(int status, string? fault, string? from = null) =>
        new(
            new Dictionary<string, object?>
            {
                [nameof(LinkPage.Fault)] = fault,
                [nameof(LinkPage.From)] = from,
            })
        {
            StatusCode = status,
        };

    private static async Task<IResult> OpenAsync(
        HttpContext context, [AsParameters] LinkReader reader, TimeProvider clock, ILoggerFactory logs, [FromForm] string? token)
    {
        var (opened, fault) = await reader.ReadAsync(token, context.RequestAborted);
        return opened is null ? fault!
            : opened.HasRights ? await BeginAsync(context, clock, logs, opened)
            : await StateAsync(context, reader, opened, token!);
    }

    private static async Task<IResult> ConfirmAsync(
        HttpContext context, [AsParameters] LinkReader reader, TimeProvider clock, ILoggerFactory logs, AuditWriter audit,
        [FromForm] string? token)
    {
        var (opened, fault) = await reader.ReadAsync(token, context.RequestAborted);
        if (opened is null)
        {
            return fault!;
        }

        if (!opened.HasRights)
        {
            if (!await HasPortalAccessAsync(context, opened))
            {
                return await StateAsync(context, reader, opened, token!, isDenied: true);
            }

            await reader.Contacts.SaveAnswerAsync(
                opened.View.Id, opened.Link.Contact!, isTheirs: true, context.RequestAborted);
            logs.CreateLogger(AuditLog.Category)
                .LogInformation("The contact of {Subscription} confirmed the address", opened.View.Id);
            audit.Add(
                CustomerSession.IsCustomer(context.User, opened.View.Id)
                    ? AuditEntry.CustomersLink
                    : context.User.Identity?.Name ?? "",
                "verify contact", opened.View.Id, detail: null, isSure: true);
        }

        return await BeginAsync(context, clock, logs, opened);
    }

    private static async Task<IResult> DeclineAsync(
        HttpContext context, [AsParameters] LinkReader reader, ILoggerFactory logs, [FromForm] string? token)
    {
        var (opened, fault) = await reader.ReadAsync(token, context.RequestAborted);
        if (opened is null)
        {
            return fault!;
        }

        if (opened.HasRights)
        {
            return Page(StatusCodes.Status409Conflict, "This address was confirmed. Remove it in the settings of the webhook.");
        }

        await reader.Contacts.SaveAnswerAsync(opened.View.Id, opened.Link.Contact!, isTheirs: false, context.RequestAborted);
        logs.CreateLogger(AuditLog.Category)
            .LogWarning(
                "The contact of {Subscription} says that this webhook is not theirs, and gets no more mails; have the address "
                    + "corrected",
                opened.View.Id);
        return new RazorComponentResult<DeclinedPage>();
    }

    /// <summary>Begins a session with the customer's rights.</summary>
    private static async Task<IResult> BeginAsync(
        HttpContext context, TimeProvider clock, ILoggerFactory logs, OpenedLink opened)
    {
        var (link, until, _, _) = opened;
        // Operators and support see every subscription by their own role, and are in the log by their own name.
        if (!Policies.SeesAll(context.User))
        {
            await Session.AddAsync(context, CustomerSession.Begin(link, until, clock.GetUtcNow()));
            logs.CreateLogger(AuditLog.Category)
                .LogInformation("A link of key {Key} opened {Subscription} to its customer", link.IssuedBy, link.SubscriptionId);
        }

        return Results.LocalRedirect(PageForms.AddressOf(context, $"/subscriptions/{link.SubscriptionId}"));
    }

    private static async Task<IResult> StateAsync(
        HttpContext context, LinkReader reader, OpenedLink opened, string token, bool isDenied = false)
    {
        var attempts = await reader.Client.AskAsync(new GetAttempts(opened.View.Id), context.RequestAborted) as AttemptList;
        return new RazorComponentResult<StatePage>(
            new Dictionary<string, object?>
            {
                [nameof(StatePage.View)] = opened.View,
                [nameof(StatePage.Attempts)] = attempts?.Attempts ?? [],
                [nameof(StatePage.Token)] = token,
                [nameof(StatePage.IsDenied)] = isDenied,
                [nameof(StatePage.HasPortalAccess)] = await HasPortalAccessAsync(context, opened),
            })
        {
            StatusCode = isDenied ? StatusCodes.Status403Forbidden : StatusCodes.Status200OK,
        };
    }

    /// <summary>
    /// Whether this browser may already change the subscription. The emailed link proves access to the mailbox only, and a
    /// mistyped address belongs to a stranger.
    /// </summary>
    private static async Task<bool> HasPortalAccessAsync(HttpContext context, OpenedLink opened) =>
        (await context.RequestServices.GetRequiredService<IAuthorizationService>()
            .AuthorizeAsync(context.User, opened.View, Policies.ChangingOwn)).Succeeded;

    private static async Task<IResult> ContinueAsync(
        HttpContext context, SubscriptionClient client, TimeProvider clock, [FromForm] string? subscription,
        [FromForm] string? from)
    {
        if (CustomerSession.Of(context.User, subscription) is { } session
            && await client.AskAsync(new GetSubscription(subscription!), context.RequestAborted) is SubscriptionView view
            && LinkReader.IsStillFor(CustomerSession.LinkOf(session)!, view)
            && CustomerSession.Continue(session, clock.GetUtcNow()) is { } next)
        {
            await Session.AddAsync(context, next);
        }

        return Results.LocalRedirect(PageForms.LocalAddress(context, from));
    }
}
