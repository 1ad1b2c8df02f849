using System.Net;
using Webhook.Messages;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// Wraps the proxy configured by <c>http_proxy</c> and related variables, and bypasses it for loopback addresses. A proxy could
/// not reach them, and would see each request's API key.
/// </summary>
internal sealed class LoopbackBypass(IWebProxy proxy) : IWebProxy
{
    public ICredentials? Credentials
    {
        get => proxy.Credentials;
        set => proxy.Credentials = value;
    }

    /// <summary>Installs the bypass for all HTTP clients in this process that don't set their own proxy.</summary>
    public static void Install() => HttpClient.DefaultProxy = new LoopbackBypass(HttpClient.DefaultProxy);

    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : proxy.GetProxy(destination);

    public bool IsBypassed(Uri host) => LoopbackHost.Is(host.Host) || proxy.IsBypassed(host);
}
