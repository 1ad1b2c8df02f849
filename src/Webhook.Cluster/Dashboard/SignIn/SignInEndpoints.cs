using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Webhook.Cluster.Security;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.SignIn;

/// <summary><c>/sign-in</c> and <c>/sign-out</c>. Both work without JavaScript.</summary>
internal static class SignInEndpoints
{
    private const string RoleHint = "Sign in with an operator, helpdesk or support key.";

    public static void Map(IEndpointRouteBuilder routes)
    {
        var pages = routes.MapPageForms();
        pages.MapGet(Session.SignInPath, Show);
        pages.MapPost(Session.SignInPath, SignInAsync);
        pages.MapPost("/sign-out", SignOutAsync);
        if (routes.ServiceProvider.GetRequiredService<SignInOptions>().IsOn)
        {
            pages.MapGet(
                OpenIdSignIn.Path,
                (HttpContext context, [FromServices] SignInUrls urls, ILoggerFactory logs, [FromQuery] string? from) =>
                    OpenIdSignIn.BeginAsync(context, urls, logs, from));
        }
    }

    /// <summary>Renders the sign-in page.</summary>
    /// <param name="context">The request.</param>
    /// <param name="status">The HTTP status code.</param>
    /// <param name="error">Why the previous sign-in failed; null on the first visit.</param>
    /// <param name="from">The page that was originally requested.</param>
    /// <param name="isSso">Whether the error concerns single sign-on instead of an API key.</param>
    public static RazorComponentResult<SignInPage> Page(
        HttpContext context, int status, string? error, string? from, bool isSso = false) =>
        new(
            new Dictionary<string, object?>
            {
                [isSso ? nameof(SignInPage.SsoError) : nameof(SignInPage.Error)] = error,
                [nameof(SignInPage.From)] = PageForms.LocalUrl(context, from),
            })
        {
            StatusCode = status,
        };

    /// <summary>Redirects users who are already signed in, unless their session is about to expire and needs renewing.</summary>
    private static IResult Show(HttpContext context, ApiKeyRing keys, TimeProvider clock, [FromQuery] string? from) =>
        keys.IsEmpty || Session.IsSignedIn(context.User, clock.GetUtcNow())
            ? Results.LocalRedirect(PageForms.LocalUrl(context, from))
            : Page(context, StatusCodes.Status200OK, null, from);

    private static async Task<IResult> SignInAsync(
        HttpContext context,
        ApiKeyRing keys,
        TimeProvider clock,
        ILoggerFactory logs,
        [FromForm] string? key,
        [FromForm] string? from)
    {
        if (keys.IsEmpty)
        {
            return Results.LocalRedirect(PageForms.LocalUrl(context, from));
        }

        switch (keys.Find(InvisibleCharacters.Trim(key ?? "")))
        {
            case null:
                return Page(
                    context, StatusCodes.Status401Unauthorized,
                    PastedKey.Check(key ?? "") ?? "Unknown API key. Check the key in the node's configuration.", from);
            case { Role: ApiRole.Sender }:
                return Page(
                    context, StatusCodes.Status403Forbidden,
                    $"Sender keys can only send events. {RoleHint}", from);
            case { Role: var role } when !Policies.CanSignIn(role):
                return Page(
                    context, StatusCodes.Status403Forbidden,
                    $"{role} keys cannot open the dashboard, which shows learner data. {RoleHint}", from);
            case { } known:
                await Session.AddAsync(context, Session.Create(known, clock.GetUtcNow()));
                logs.CreateLogger(AuditLog.Category).LogInformation("Key {Key} signed in to the dashboard", known.Name);
                return Results.LocalRedirect(PageForms.LocalUrl(context, from));
        }
    }

    private static async Task<IResult> SignOutAsync(HttpContext context, SignOuts signOuts, SetupCookie setups, ApiKeyRing keys)
    {
        if (keys.IsEmpty)
        {
            return Results.LocalRedirect(PageForms.UrlFor(context, "/"));
        }

        var left = Session.FindStaff(context.User) is null
            ? CustomerSession.GetSubscriptions(context.User).FirstOrDefault()
            : null;
        var isStored = await signOuts.AddAsync(context.User);
        await context.SignOutAsync(Session.SchemeName);
        setups.Delete(context);
        var next = PageForms.UrlFor(
            context,
            left is null
                ? Session.SignInPath
                : CustomerLinks.Page
                    + QueryString.Create(Session.ReturnParameter, PageForms.UrlFor(context, $"/subscriptions/{left}")));
        if (isStored)
        {
            return Results.LocalRedirect(next);
        }

        return new RazorComponentResult<UnstoredSignOutPage>(
            new Dictionary<string, object?> { [nameof(UnstoredSignOutPage.Next)] = next });
    }
}
