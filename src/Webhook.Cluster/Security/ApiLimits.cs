namespace Webhook.Cluster.Security;

/// <summary>
/// A node's HTTP rate and size limits. Rate limits apply per API key, or per IP address for callers without a valid key. The
/// limits are not configurable: they stop floods and key guessing, and legitimate clients stay far below them.
/// </summary>
internal static class ApiLimits
{
    /// <summary>The maximum request body size. Fits the largest event even with whitespace and escapes.</summary>
    public const int MaxBodyBytes = 1024 * 1024;

    /// <summary>The maximum number of concurrent requests per key; more than a node can serve in one second.</summary>
    public const int MaxConcurrency = 512;

    /// <summary>The burst size and the refill rate of each key's token bucket.</summary>
    public const int KeyRequestsPerSecond = 10_000;

    /// <summary>The burst size for unauthenticated requests from one IP address.</summary>
    public const int AnonymousBurst = 100;

    /// <summary>The sustained rate for unauthenticated requests. Guessing a 128-bit key at this rate is infeasible.</summary>
    public const int AnonymousRequestsPerSecond = 10;

    private const int MaxHeaderBytes = 32 * 1024;
    private const int MaxConnections = 4_096;

    /// <summary>The connection limit per client network. High enough for a reverse proxy that carries all traffic.</summary>
    private const int MaxConnectionsPerNetwork = MaxConnections / 2;

    /// <summary>Sets Kestrel's size, time and connection limits.</summary>
    public static void Configure(Microsoft.AspNetCore.Server.Kestrel.Core.KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxRequestBodySize = MaxBodyBytes;
        kestrel.Limits.MaxRequestHeadersTotalSize = MaxHeaderBytes;
        kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        // Load balancers reuse idle connections for up to 600 s. Keep ours open longer, so that a connection never closes just as
        // a load balancer sends a request on it.
        kestrel.Limits.KeepAliveTimeout = TimeSpan.FromSeconds(620);
        kestrel.Limits.MaxConcurrentConnections = MaxConnections;
        var limiter = ActivatorUtilities.CreateInstance<ConnectionLimiter>(kestrel.ApplicationServices, MaxConnectionsPerNetwork);
        kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Use(next => connection => limiter.ServeAsync(connection, next)));
    }
}
