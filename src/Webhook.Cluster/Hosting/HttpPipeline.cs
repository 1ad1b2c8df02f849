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
    /// Treats empty query parameters as missing, because a script that paginates has no cursor for the first page. The API must
    /// reject an empty customer, or a platform's page would list everyone's subscriptions.
    /// </summary>
    private static void UseEmptyParameterRemoval(this IApplicationBuilder app) => app.Use((context, next) =>
    {
        if (context.Request.QueryString.HasValue && !context.Request.Query.All(IsKept))
        {
            context.Request.Query = new QueryCollection(
                context.Request.Query.Where(IsKept).ToDictionary(StringComparer.OrdinalIgnoreCase));
        }

        return next(context);

        bool IsKept(KeyValuePair<string, StringValues> parameter) =>
            !StringValues.IsNullOrEmpty(parameter.Value)
            || (parameter.Key.Equals("customer", StringComparison.OrdinalIgnoreCase)
                && context.Request.Path.StartsWithSegments("/v1", StringComparison.OrdinalIgnoreCase));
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
