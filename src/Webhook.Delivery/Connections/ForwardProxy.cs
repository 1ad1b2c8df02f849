using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Tunnels connections through an HTTP proxy with <c>CONNECT</c>, for networks without direct internet access.</summary>
/// <remarks>
/// <see cref="SocketsHttpHandler.Proxy"/> would send the host name, which the proxy could resolve to an unchecked IP address.
/// </remarks>
internal sealed class ForwardProxy
{
    private const int MaxHeaderBytes = 8 * 1024;

    /// <summary>
    /// The timeout for connecting to the proxy. It is short, or the attempt would time out first and blame the endpoint.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly Uri _url;
    private readonly INameResolver _names;
    private readonly string _authorization;

    private ForwardProxy(Uri url, bool looksUpNames, INameResolver names)
    {
        (_url, _names, LooksUpNames) = (url, names, looksUpNames);
        _authorization =
            url.UserInfo.Length == 0
                ? ""
                : "Proxy-Authorization: "
                    + $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(url.UserInfo)))}\r\n";
    }

    /// <summary>Whether the proxy resolves host names, in which case the node cannot check their IP addresses.</summary>
    public bool LooksUpNames { get; }

    /// <summary>Creates the configured proxy; null if none is configured.</summary>
    public static ForwardProxy? Create(DeliveryOptions options, INameResolver names) =>
        options.Proxy is { Length: > 0 } text ? new ForwardProxy(Parse(text)!, options.ProxyLooksUpNames, names) : null;

    /// <summary>Parses a proxy URL; null if <paramref name="text"/> is invalid.</summary>
    public static Uri? Parse(string text) =>
        Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}", UriKind.Absolute, out var url)
        && url is { Scheme: "http", PathAndQuery: "/", Fragment: "", Host.Length: > 0 }
            ? url
            : null;

    /// <summary>Opens a tunnel to <paramref name="address"/>.</summary>
    public Task<Stream> ConnectAsync(IPAddress address, int port, CancellationToken cancellation) =>
        ConnectAsync(
            address.IsIPv4MappedToIPv6 ? address.MapToIPv4().ToString()
                : address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]"
                : $"{address}",
            port,
            cancellation);

    /// <summary>Opens a tunnel to <paramref name="host"/>, which the proxy resolves if it is a name.</summary>
    public async Task<Stream> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var stream = await ConnectToProxyAsync(cancellation);
        try
        {
            var target = string.Create(CultureInfo.InvariantCulture, $"{host}:{port}");
            await stream.WriteAsync(
                Encoding.ASCII.GetBytes($"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{_authorization}\r\n"), cancellation);
            var (status, headers) = await ReadResponseAsync(stream, cancellation);
            if (status is not (>= 200 and < 300))
            {
                throw status switch
                {
                    401 or 407 when !headers.Any(DeniesDestination) => new ProxyException(
                        $"Proxy authentication failed (HTTP {status}). This service's operators need to correct the credentials.",
                        ErrorKind.NodeFault),
                    >= 500 => new ProxyException(
                        $"Proxy could not reach the endpoint (HTTP {status}). Check the host name and port, and that the "
                        + "endpoint's firewall allows requests from this service."),
                    _ when IPAddress.TryParse(host, out _) => new ProxyException(
                        $"Proxy denied the connection to port {port} of the IP address {host} (HTTP {status}). The proxy was "
                        + "not given a host name, so rules for host names may not apply. This service's operators can allow "
                        + "this address and port."),
                    _ => new ProxyException(
                        $"Proxy denied the connection to port {port} of this host (HTTP {status}). This service's operators "
                        + "can allow it."),
                };
            }

            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Smokescreen denies a destination with 407 and this header. A missing <c>Proxy-Authenticate</c> would prove nothing,
    /// because some proxies refuse a password without it. Two reasons are about the node: Smokescreen cannot identify it, or has
    /// no rule for its role. A customer cannot fake them, because a host name has no spaces.
    /// </summary>
    private static bool DeniesDestination(string header) =>
        header.StartsWith("X-Smokescreen-Error:", StringComparison.OrdinalIgnoreCase)
        && !header.Contains("Client role cannot be determined", StringComparison.OrdinalIgnoreCase)
        && !header.Contains("no rule matched", StringComparison.OrdinalIgnoreCase);

    private async Task<Stream> ConnectToProxyAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ConnectTimeout);
        try
        {
            var addresses = IPAddress.TryParse(_url.DnsSafeHost, out var literal)
                ? [literal]
                : await _names.ResolveAsync(_url.IdnHost, limit.Token);
            return addresses.Length == 0
                ? throw new SocketException((int)SocketError.HostNotFound)
                : await EndpointConnector.DialAsync(addresses, _url.Port, limit.Token);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            var error = (e as SocketException)?.SocketErrorCode ?? SocketError.TimedOut;
            throw new ProxyException(
                $"Proxy unreachable ({error}). This service cannot connect to its outbound proxy.", ErrorKind.NodeFault);
        }
    }

    /// <summary>
    /// Reads the proxy's status line and headers. This cannot consume tunnel data, because in HTTP and TLS the client sends
    /// first.
    /// </summary>
    private static async Task<(int Status, string[] Headers)> ReadResponseAsync(Stream stream, CancellationToken cancellation)
    {
        var head = new byte[MaxHeaderBytes];
        var length = 0;
        while (length < head.Length && await stream.ReadAsync(head.AsMemory(length), cancellation) is > 0 and var read)
        {
            length += read;
            if (head.AsSpan(0, length).IndexOf("\r\n\r\n"u8) >= 0)
            {
                break;
            }
        }

        var status = LenientReader.FindStatus(head.AsSpan(0, length), out var start)
            ?? throw new ProxyException("Proxy returned an invalid HTTP response.", ErrorKind.NodeFault);
        return (status, Encoding.ASCII.GetString(head, start, length - start).Split("\r\n\r\n")[0].Split("\r\n")[1..]);
    }
}

/// <summary>The proxy did not open a tunnel. The message is shown to users.</summary>
internal sealed class ProxyException(string reason, ErrorKind kind = ErrorKind.NoResponse) : IOException(reason)
{
    public ErrorKind Kind => kind;
}
