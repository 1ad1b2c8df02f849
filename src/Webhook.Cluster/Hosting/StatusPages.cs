using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http.HttpResults;
using Webhook.Cluster.Dashboard;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Domain;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// Adds a body to error responses that lack one: an HTML page for browsers, and problem details for other clients.
/// </summary>
internal static class StatusPages
{
    private const int MaxQuotedPath = 200;

    private static readonly PathString[] NonPagePrefixes =
    [
        "/v1",
        "/openapi",
        "/metrics",
        "/healthz",
        "/_framework",
        "/_content",
        "/_blazor",
    ];

    public static async Task WriteAsync(StatusCodeContext status)
    {
        var context = status.HttpContext;
        if (!WantsHtml(context))
        {
            await CreateProblem(context).ExecuteAsync(context);
            return;
        }

        PageSecurity.Protect(context.Response);
        // Authenticate explicitly: the cookie is normally read only for pages, but the error page needs the user to choose its
        // links.
        context.User = (await context.AuthenticateAsync(Session.SchemeName)).Principal
            ?? new ClaimsPrincipal(new ClaimsIdentity());
        var parameters = new Dictionary<string, object?> { [nameof(StatusPage.Status)] = context.Response.StatusCode };
        await new RazorComponentResult<StatusPage>(parameters) { StatusCode = context.Response.StatusCode }.ExecuteAsync(context);
    }

    /// <summary>Creates problem details for a response that has only a status code.</summary>
    private static IResult CreateProblem(HttpContext context)
    {
        var status = context.Response.StatusCode;
        switch (status)
        {
            case StatusCodes.Status415UnsupportedMediaType:
                return Problem.NotJson;
            case StatusCodes.Status413PayloadTooLarge:
                return Problem.TooLarge(ApiLimits.MaxBodyBytes);
            default:
                return Problem.Create(
                    status,
                    null,
                    status switch
                    {
                        StatusCodes.Status400BadRequest =>
                            "The request is malformed or incomplete. Send it again with a standard HTTP client.",
                        StatusCodes.Status404NotFound =>
                            $"Unknown route “{Truncation.Shorten(context.Request.Path.ToUriComponent(), MaxQuotedPath)}”. "
                                + "GET /openapi/v1.json lists all routes.",
                        StatusCodes.Status405MethodNotAllowed =>
                            $"This route does not support {context.Request.Method}. Use: {context.Response.Headers.Allow}.",
                        StatusCodes.Status408RequestTimeout => "Timed out waiting for the request. Send it again.",
                        _ => null,
                    });
        }
    }

    /// <summary>Browsers accept HTML for every URL, so API and asset paths are excluded by prefix.</summary>
    private static bool WantsHtml(HttpContext context) =>
        context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase)
        && !Array.Exists(NonPagePrefixes, prefix => context.Request.Path.StartsWithSegments(prefix));
}
