using System.Net;
using System.Net.Sockets;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Delivery;

/// <summary>
/// Opens connections for the HTTP client. It resolves the host name, checks every IP address, and connects only to those
/// addresses, which prevents DNS rebinding.
/// </summary>
/// <param name="policy">Decides which IP addresses are allowed.</param>
/// <param name="names">Resolves host names.</param>
/// <param name="dial">Connects to one of the given addresses.</param>
/// <param name="proxy">The forward proxy, which may be configured to resolve host names itself.</param>
internal sealed class EndpointConnector(
    EgressPolicy policy, INameResolver names, Func<IPAddress[], int, CancellationToken, Task<Stream>> dial,
    ForwardProxy? proxy = null)
{
    private const int KeepAliveSeconds = 60;

    private readonly EndpointTls _tls = new();

    /// <summary>Creates a connector that uses <paramref name="proxy"/>, or connects directly if it is null.</summary>
    public EndpointConnector(EgressPolicy policy, INameResolver names, ForwardProxy? proxy)
        : this(
            policy,
            names,
            proxy is null
                ? DialAsync
                : (addresses, port, cancellation) => AddressRace.RunAsync(addresses, port, proxy.ConnectAsync, cancellation),
            proxy)
    {
    }

    /// <summary>The connector that applies the subscription's <see cref="EgressPolicy.For">policy</see>.</summary>
    public EndpointConnector For(string subscriptionId) =>
        policy.For(subscriptionId) is var own && own != policy ? new EndpointConnector(own, names, dial, proxy) : this;

    /// <summary>Opens a connection for the request in <paramref name="context"/>, with TLS for https URLs.</summary>
    public async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, TlsCredentials? credentials, CancellationToken cancellation)
    {
        var url = context.InitialRequestMessage.RequestUri!;
        var exchange = (context.InitialRequestMessage as PostMessage)?.Exchange;
        if (policy.GetBlockReason(url) is { } plain)
        {
            throw new BlockedAddressException(plain, ErrorKind.PlainHttp);
        }

        var (host, port) = (context.DnsEndPoint.Host.Trim('[', ']'), context.DnsEndPoint.Port);
        var addresses = proxy is { LooksUpNames: true } && EgressPolicy.AddressOf(host) is null
            ? null
            : await ResolveAndCheckAsync(host, exchange, cancellation);
        exchange?.NameCheck = addresses is null ? null : later => StillResolvesToAsync(host, addresses, later);
        return url.Scheme == Uri.UriSchemeHttps
            ? await _tls.ConnectAsync(context.DnsEndPoint, credentials, OpenAsync, cancellation)
            : await OpenAsync();

        Task<Stream> OpenAsync() =>
            addresses is null ? proxy!.ConnectAsync(host, port, cancellation) : dial(addresses, port, cancellation);
    }

    /// <summary>Whether <paramref name="host"/> still resolves to all of these addresses, and none is blocked.</summary>
    private async Task<bool> StillResolvesToAsync(string host, IPAddress[] addresses, CancellationToken cancellation)
    {
        try
        {
            return !addresses.Except(await ResolveAndCheckAsync(host, null, cancellation)).Any();
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // Treat the connection as stale. Its replacement will hit the same error and report it.
            return false;
        }
    }

    private async Task<IPAddress[]> ResolveAndCheckAsync(string host, HttpExchange? exchange, CancellationToken cancellation)
    {
        var addresses = IPAddress.TryParse(host, out var literal) ? [literal] : await ResolveAsync(host, exchange, cancellation);
        if (addresses.Length == 0)
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }

        return policy.SelectAllowed(addresses);
    }

    private async Task<IPAddress[]> ResolveAsync(string host, HttpExchange? exchange, CancellationToken cancellation)
    {
        exchange?.IsResolving = true;
        try
        {
            var addresses = await names.ResolveAsync(host, cancellation);
            exchange?.IsResolving = false;
            return addresses;
        }
        catch (SocketException) when (NodeFaultException.CheckSockets() is { } fault)
        {
            // A DNS lookup needs a socket too, but the resolver reports socket exhaustion as an ordinary lookup failure.
            throw fault;
        }
    }

    /// <summary>Returns the first successful connection to any of <paramref name="addresses"/>.</summary>
    /// <exception cref="SocketException">No address accepted the connection.</exception>
    /// <exception cref="NodeFaultException">This node cannot open any connection.</exception>
    public static async Task<Stream> DialAsync(IPAddress[] addresses, int port, CancellationToken cancellation)
    {
        try
        {
            return await AddressRace.RunAsync(addresses, port, DialOneAsync, cancellation);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.NetworkUnreachable or SocketError.AddressNotAvailable
            && addresses.DistinctBy(address => address.AddressFamily).ToList() is [var only]
            && !NodeFaultException.HasRoute(only.AddressFamily))
        {
            throw new UnroutedFamilyException(e.SocketErrorCode, only.AddressFamily);
        }
    }

    private static async Task<Stream> DialOneAsync(IPAddress address, int port, CancellationToken cancellation)
    {
        Socket? socket = null;
        try
        {
            // A dual-mode socket, since an IPv4 address may be written in IPv6 notation.
            socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            if (FileHandleReserve.RefusesOutbound(socket))
            {
                throw new SocketException((int)SocketError.TooManyOpenSockets);
            }

            // Firewalls silently drop connections that are idle for a few minutes between POSTs.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            await socket.ConnectAsync(address, port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception e)
        {
            socket?.Dispose();
            if (e is SocketException { SocketErrorCode: var error }
                && NodeFaultException.From(error, address.AddressFamily) is { } fault)
            {
                throw fault;
            }

            throw;
        }
    }
}

/// <summary>The egress policy blocks the URL's scheme or one of its IP addresses.</summary>
internal sealed class BlockedAddressException(string reason, ErrorKind kind) : IOException(reason)
{
    public ErrorKind Kind => kind;
}

/// <summary>The host has addresses of only one family, to which this node has no route.</summary>
internal sealed class UnroutedFamilyException(SocketError error, AddressFamily family) : SocketException((int)error)
{
    public AddressFamily Family => family;
}
