using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.HttpOverrides;
using Webhook.Cluster.Api;
using Webhook.Delivery;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// Takes a caller's address, scheme, host and path from the headers of reverse proxies that the settings name.
/// </summary>
internal static partial class ReverseProxies
{
    private const int NamedAtMost = 16;

    /// <summary>Does so for all that follows in the pipeline. Once for each other proxy, the log says what to set.</summary>
    public static void UseReverseProxies(this WebApplication app)
    {
        var settings = app.Services.GetRequiredService<HttpOptions>();
        var options = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.All, ForwardLimit = null };
        // The framework would believe everybody on this machine.
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var network in settings.TrustedProxies)
        {
            options.KnownIPNetworks.Add(Networks.Parse(network)!.Value);
        }

        var unknown = new ConcurrentDictionary<IPAddress, bool>();
        app.UseForwardedHeaders(options);
        app.Use((context, next) =>
        {
            // The middleware removes what it has used.
            if (context.Request.Headers.ContainsKey("X-Forwarded-Proto") && context.Connection.RemoteIpAddress is { } address
                && unknown.Count < NamedAtMost && unknown.TryAdd(address, true))
            {
                UnknownProxy(app.Logger, address);
            }

            return next(context);
        });
        app.UsePublicPath(settings.PublicPath);
    }

    /// <summary>
    /// Has the node work below a path, whether the proxy removes it from requests or not. Without one that a proxy names,
    /// <paramref name="path"/> counts.
    /// </summary>
    public static void UsePublicPath(this IApplicationBuilder app, PathString path) => app.Use((context, next) =>
    {
        var request = context.Request;
        var prefix = (request.PathBase.HasValue ? request.PathBase : path).Value?.Trim('/');
        // Two slashes would begin with another host.
        request.PathBase = string.IsNullOrEmpty(prefix) ? default : new PathString($"/{prefix}");
        if (request.PathBase.HasValue && request.Path.StartsWithSegments(request.PathBase, out var rest))
        {
            request.Path = rest.HasValue ? rest : "/";
        }

        return next(context);
    });

    [LoggerMessage(
        LogLevel.Warning,
        "Calls come by way of {Proxy}, whose headers are not trusted: links may begin with http, and its callers share one "
            + "limit. If it is your reverse proxy, name it in Webhook:Http:TrustedProxies"
    )]
    private static partial void UnknownProxy(ILogger log, IPAddress proxy);
}
