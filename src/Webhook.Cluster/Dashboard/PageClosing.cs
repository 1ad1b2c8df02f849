using Webhook.Cluster.Clustering;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Dashboard;

/// <summary>
/// Disconnects open pages and rejects new ones once the node starts leaving, because their connections would delay shutdown.
/// Browsers retry until a node responds.
/// </summary>
internal static class PageClosing
{
    private const string RetrySeconds = "5";

    public static void UsePageClosing(this IApplicationBuilder app)
    {
        var leaving = app.ApplicationServices.GetRequiredService<NodeShutdown>().Begun;
        app.Use(async (context, next) =>
        {
            if (!PageMetadata.IsOn(context))
            {
                await next(context);
                return;
            }

            if (leaving.IsCancellationRequested)
            {
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
                context.Response.Headers.RetryAfter = RetrySeconds;
                // Browsers ignore Retry-After; only Refresh makes them reload.
                context.Response.Headers["Refresh"] = RetrySeconds;
                return;
            }

            // An open page's Blazor connection is a single long-running request.
            using var closing = leaving.Register(context.Abort);
            await next(context);
        });
    }
}
