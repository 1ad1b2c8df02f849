using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.Options;
using Webhook.Cluster.Api;
using Webhook.Delivery;

namespace Webhook.Cluster.Hosting;

/// <summary>Takes the client address, scheme, host and path prefix from the headers of trusted reverse proxies.</summary>
internal static partial class ReverseProxies
{
    private const int MaxLoggedProxies = 16;

    /// <summary>
    /// Disables the middleware that <c>ASPNETCORE_FORWARDEDHEADERS_ENABLED</c> adds, because it trusts every client.
    /// </summary>
    public static void DisableAutomaticForwarding(this IServiceCollection services) =>
        services.PostConfigure<ForwardedHeadersOptions>(options => options.ForwardedHeaders = ForwardedHeaders.None);

    /// <summary>Applies forwarded headers for the rest of the pipeline. Logs one warning for each untrusted proxy.</summary>
    public static void UseReverseProxies(this WebApplication app)
    {
        var settings = app.Services.GetRequiredService<HttpOptions>();
        var options = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.All, ForwardLimit = null };
        // By default, ASP.NET Core trusts every client on loopback.
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var network in settings.TrustedProxies)
        {
            options.KnownIPNetworks.Add(Networks.Parse(network)!.Value);
        }

        var unknown = new ConcurrentDictionary<IPAddress, bool>();
        var forwarder = new ForwardedHeadersMiddleware(
            _ => Task.CompletedTask, app.Services.GetRequiredService<ILoggerFactory>(),
            new OptionsWrapper<ForwardedHeadersOptions>(options));
        app.Use((context, next) =>
        {
            // Check the peer here, because the middleware trusts every client if it knows no proxy.
            var isTrusted = IsIn(options.KnownIPNetworks, context.Connection.RemoteIpAddress);
            if (isTrusted)
            {
                forwarder.ApplyForwarders(context);
            }

            // The middleware removes what it applies, so a remaining scheme came from an untrusted proxy further out.
            var headers = context.Request.Headers;
            var isIgnored = isTrusted ? headers.ContainsKey(options.ForwardedProtoHeaderName) : HasForwardedHeader(headers);
            if (isIgnored && context.Connection.RemoteIpAddress is { } address
                && unknown.Count < MaxLoggedProxies && unknown.TryAdd(address, true))
            {
                LogUntrustedProxy(app.Logger, address);
            }

            return next(context);
        });
        app.UsePublicPath(settings.PublicPath);
    }

    /// <summary>
    /// Serves the node under a path prefix, whether or not the proxy strips the prefix from requests. A prefix forwarded by the
    /// proxy overrides <paramref name="path"/>.
    /// </summary>
    public static void UsePublicPath(this IApplicationBuilder app, PathString path) => app.Use((context, next) =>
    {
        var request = context.Request;
        var prefix = (request.PathBase.HasValue ? request.PathBase : path).Value?.Trim('/');
        // Use exactly one leading slash. In a URL, two slashes would introduce a host name.
        request.PathBase = string.IsNullOrEmpty(prefix) ? default : new PathString($"/{prefix}");
        if (request.PathBase.HasValue && request.Path.StartsWithSegments(request.PathBase, out var rest))
        {
            request.Path = rest.HasValue ? rest : "/";
        }

        return next(context);
    });

    private static bool IsIn(IList<System.Net.IPNetwork> networks, IPAddress? address) =>
        address is not null
        && networks.Any(network =>
            network.Contains(address) || (address.IsIPv4MappedToIPv6 && network.Contains(address.MapToIPv4())));

    private static bool HasForwardedHeader(IHeaderDictionary headers) =>
        headers.ContainsKey(ForwardedHeadersDefaults.XForwardedForHeaderName)
        || headers.ContainsKey(ForwardedHeadersDefaults.XForwardedProtoHeaderName)
        || headers.ContainsKey(ForwardedHeadersDefaults.XForwardedHostHeaderName)
        || headers.ContainsKey(ForwardedHeadersDefaults.XForwardedPrefixHeaderName);

    [LoggerMessage(
        LogLevel.Warning,
        "Ignoring forwarded headers from untrusted proxy {Proxy}: links may use http, and its clients share one rate limit. "
            + "If this is your reverse proxy, add it to Webhook:Http:TrustedProxies"
    )]
    private static partial void LogUntrustedProxy(ILogger log, IPAddress proxy);
}
