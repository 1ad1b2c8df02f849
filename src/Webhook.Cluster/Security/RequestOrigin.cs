using Webhook.Messages;

namespace Webhook.Cluster.Security;

/// <summary>Detects cross-origin requests, DNS rebinding and proxies.</summary>
internal static class RequestOrigin
{
    private static readonly string[] ProxyHeaders = ["Forwarded", "X-Real-IP", "Via"];

    /// <summary>
    /// Whether the <c>Origin</c> header, which browsers send with forms, script requests and WebSockets, names another site.
    /// SameSite cookies are not enough protection, because a node without API keys requires no cookie.
    /// </summary>
    public static bool IsCrossOrigin(HttpRequest request) =>
        request.Headers.Origin.ToString() is { Length: > 0 } origin && !HasSameHost(origin, request);

    /// <summary>
    /// The host in the browser's address bar, if it differs from the request's <c>Host</c>; otherwise null. Navigations have no
    /// <c>Origin</c>, so their <c>Referer</c> counts if the browser says that it stayed on the same site.
    /// </summary>
    public static string? FindOtherHost(HttpRequest request)
    {
        var headers = request.Headers;
        var page = (headers.Origin.Count == 0 && headers["Sec-Fetch-Site"] == "same-origin" ? headers.Referer : headers.Origin)
            .ToString();
        return Uri.TryCreate(page, UriKind.Absolute, out var url) && !HasSameHost(page, request) ? url.Authority : null;
    }

    /// <summary>Whether the request has an <c>Origin</c> header that matches this node.</summary>
    public static bool IsSameOrigin(HttpRequest request) =>
        request.Headers.Origin.ToString().Length > 0 && !IsCrossOrigin(request);

    /// <summary>
    /// Whether a node without API keys was addressed by a non-loopback host name. This prevents DNS rebinding, where another site
    /// resolves its name to 127.0.0.1 to gain operator access. A missing <c>Host</c> is allowed: browsers always send the header,
    /// but some health probes don't.
    /// </summary>
    public static bool HasForeignHost(HttpContext context) =>
        context.Request.Host.HasValue
        && HasNoKeys(context)
        && !(Uri.TryCreate($"http://{context.Request.Host}", UriKind.Absolute, out var host) && LoopbackHost.Is(host.Host));

    /// <summary>
    /// Rejects cross-origin and non-loopback requests on a node without API keys, where every caller is an operator. Dashboard
    /// pages have their own check.
    /// </summary>
    public static void UseLoopbackGuard(this IApplicationBuilder app) => app.Use((context, next) =>
        PageMetadata.IsOn(context) || !HasNoKeys(context) || (!IsCrossOrigin(context.Request) && !HasForeignHost(context))
            ? next(context)
            : Rejection.ExecuteAsync(context));

    /// <summary>
    /// Rejects requests from a proxy on a node without API keys, where each of the proxy's clients would be an operator. This
    /// must run before the headers of a trusted proxy are applied, which removes them.
    /// </summary>
    public static void UseKeylessProxyGuard(this IApplicationBuilder app) => app.Use((context, next) =>
        HasNoKeys(context) && IsFromProxy(context.Request) ? ProxyRejection.ExecuteAsync(context) : next(context));

    private static IResult ProxyRejection =>
        Problems.Problem.Create(
            StatusCodes.Status400BadRequest,
            null,
            "This node has no API keys, so it rejects requests with a proxy's forwarded headers or HTTP/1.0: every client of a "
                + "proxy would be an operator. Configure Webhook:ApiKeys, or connect to the node directly.",
            Problems.ProblemType.For(StatusCodes.Status400BadRequest, "Host"));

    private static IResult Rejection =>
        Problems.Problem.Create(
            StatusCodes.Status400BadRequest,
            "Host",
            "This node has no API keys, so it rejects cross-origin requests and host names other than loopback (such as "
                + "127.0.0.1 or localhost). Configure Webhook:ApiKeys to allow them.");

    /// <summary>By default, nginx adds no header. Before 1.29.7 it uses HTTP/1.0, as some health checks do.</summary>
    private static bool IsFromProxy(HttpRequest request) =>
        request.Headers.Keys.Any(IsProxyHeader)
        || (HttpProtocol.IsHttp10(request.Protocol) && !request.Path.StartsWithSegments("/healthz"));

    private static bool IsProxyHeader(string name) =>
        name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase)
        || ProxyHeaders.Contains(name, StringComparer.OrdinalIgnoreCase);

    private static bool HasSameHost(string url, HttpRequest request) =>
        Uri.TryCreate(url, UriKind.Absolute, out var site)
        && string.Equals(site.Authority, GetAuthority(request), StringComparison.OrdinalIgnoreCase);

    private static bool HasNoKeys(HttpContext context) => context.RequestServices.GetRequiredService<ApiKeyRing>().IsEmpty;

    /// <summary>Returns the request's host and port in normalized form, without the scheme's default port.</summary>
    private static string GetAuthority(HttpRequest request) =>
        Uri.TryCreate($"{request.Scheme}://{request.Host}", UriKind.Absolute, out var self) ? self.Authority : "";
}
