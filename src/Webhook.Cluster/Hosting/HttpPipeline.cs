using Microsoft.Extensions.Primitives;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Dashboard;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Hosting;

/// <summary>The middleware that every HTTP request passes through before it reaches the API or a page.</summary>
internal static class HttpPipeline
{
    public static void UseWebhookPipeline(this WebApplication app)
    {
        app.UseSecurityHeaders();
        app.UseKeylessProxyGuard();
        app.Use(EncodedFragments.RedirectAsync);
        app.UseReverseProxies();
        app.UseDraining();
        app.UseHeadAsGet();
        app.UseEmptyParameterRemoval();
        app.UseRouting();
        app.UseExceptionHandler();
        app.UseStatusCodePages(StatusPages.WriteAsync);
        app.UseRequestErrors();
        app.UseLoopbackGuard();
        app.UsePageSecurity();
        app.UsePageClosing();
        app.UseAuthentication();
        // Rate limiting needs the authenticated key, and must run before any work is done for the request.
        app.Use(app.Services.GetRequiredService<RequestLimiter>().InvokeAsync);
        app.UseTrailingPunctuationRedirect();
        app.UseAuthorization();
        app.UseAntiforgery();
    }

    /// <summary>
    /// Treats empty query parameters as missing, because a script that paginates has no cursor for the first page.
    /// </summary>
    private static void UseEmptyParameterRemoval(this IApplicationBuilder app) => app.Use((context, next) =>
    {
        if (context.Request.Query.Any(parameter => StringValues.IsNullOrEmpty(parameter.Value)))
        {
            context.Request.Query = new QueryCollection(
                context.Request.Query.Where(parameter => !StringValues.IsNullOrEmpty(parameter.Value))
                    .ToDictionary(StringComparer.OrdinalIgnoreCase));
        }

        return next(context);
    });

    /// <summary>Handles HEAD requests as GET. Kestrel omits the response body.</summary>
    private static void UseHeadAsGet(this IApplicationBuilder app) => app.Use((context, next) =>
    {
        if (HttpMethods.IsHead(context.Request.Method))
        {
            context.Request.Method = HttpMethods.Get;
        }

        return next(context);
    });
}
