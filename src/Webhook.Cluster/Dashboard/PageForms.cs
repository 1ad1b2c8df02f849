using Microsoft.AspNetCore.Antiforgery;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Dashboard;

/// <summary>
/// CSRF protection for plain HTML forms. An antiforgery token is tied to one session and goes stale when the user signs in or
/// opens a link in another tab, so a same-origin request is accepted without a valid token.
/// </summary>
internal static class PageForms
{
    /// <summary>Creates a route group that accepts form posts only from this node's own pages.</summary>
    public static RouteGroupBuilder MapPageForms(this IEndpointRouteBuilder routes) =>
        routes.MapGroup("")
            .WithMetadata(PageMetadata.Instance).ExcludeFromDescription().DisableAntiforgery()
            .AddEndpointFilter(
                async (call, next) =>
                    HttpMethods.IsGet(call.HttpContext.Request.Method) || await IsSameOriginAsync(call.HttpContext)
                        ? await next(call)
                        : Results.StatusCode(StatusCodes.Status400BadRequest));

    /// <summary>
    /// Returns <paramref name="from"/> if it is a local path, otherwise the overview's path. Prevents open redirects.
    /// </summary>
    public static string LocalUrl(HttpContext context, string? from) =>
        from is not null && IsLocal(from) ? from : UrlFor(context, "/");

    /// <summary>Whether <paramref name="address"/> is a path on this site.</summary>
    public static bool IsLocal(string address) =>
        address is ['/'] or ['/', not ('/' or '\\'), ..] && !address.Any(char.IsControl);

    /// <summary>Prepends the reverse proxy's path prefix, if any, to <paramref name="path"/>.</summary>
    public static string UrlFor(HttpContext context, string path) => context.Request.PathBase.ToUriComponent() + path;

    private static async Task<bool> IsSameOriginAsync(HttpContext context) =>
        RequestOrigin.IsSameOrigin(context.Request)
        || await context.RequestServices.GetRequiredService<IAntiforgery>().IsRequestValidAsync(context);
}
