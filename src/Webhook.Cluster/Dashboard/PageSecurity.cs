using Webhook.Cluster.Security;

namespace Webhook.Cluster.Dashboard;

/// <summary>Security headers and origin checks for dashboard pages.</summary>
internal static class PageSecurity
{
    /// <summary>
    /// Allows only this node's script files. Inline styles are allowed because MudBlazor positions popovers with them.
    /// </summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; font-src 'self'; "
            + "connect-src 'self'; "
        + "form-action 'self'; base-uri 'self'; frame-ancestors 'none'";

    /// <summary>Adds security headers to pages and rejects cross-site requests.</summary>
    public static void UsePageSecurity(this IApplicationBuilder app) => app.Use((context, next) =>
    {
        if (!PageMetadata.IsOn(context))
        {
            return next(context);
        }

        if (RequestOrigin.IsCrossOrigin(context.Request) || RequestOrigin.HasForeignHost(context))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return Task.CompletedTask;
        }

        Protect(context.Response);
        return next(context);
    });

    /// <summary>Sets the security headers for a dashboard page.</summary>
    public static void Protect(HttpResponse response)
    {
        response.Headers.ContentSecurityPolicy = Policy;
        // With "no-referrer", browsers would send "Origin: null" for this site's own forms.
        response.Headers["Referrer-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
    }
}
