using System.Net;
using System.Net.Sockets;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Opens connections for the HTTP client: looks the name up itself, checks every address of the answer, and dials exactly
/// those that it checked, so that no second look-up can give another answer.
/// </summary>
/// <param name="policy">Says which addresses may be reached.</param>
/// <param name="names">Looks up host names.</param>
/// <param name="dial">Connects to one of the addresses that it is given.</param>
/// <param name="proxy">Looks up names itself, if it is set to.</param>
internal sealed class EndpointConnector(
    EgressPolicy policy, INameResolver names, Func<IPAddress[], int, CancellationToken, Task<Stream>> dial,
    ForwardProxy? proxy = null)
{
    /// <summary>Until the next address is tried beside those that have not answered, as RFC 8305 recommends.</summary>
    private static readonly TimeSpan NextAddressDelay = TimeSpan.FromMilliseconds(250);

    private const int AddressesAtOnce = 8;
    private const int KeepAliveSeconds = 60;

    private readonly EndpointTls _tls = new();

    /// <summary>A connector that goes by <paramref name="proxy"/>, or directly if that is null.</summary>
    public EndpointConnector(EgressPolicy policy, INameResolver names, ForwardProxy? proxy)
        : this(
            policy,
            names,
            proxy is null
                ? DialAsync
                : (addresses, port, cancellation) => FirstAsync(addresses, port, proxy.ConnectAsync, cancellation),
            proxy)
    {
    }

    /// <summary>A connection for the request of <paramref name="context"/>, with TLS where its URL says so.</summary>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var url = context.InitialRequestMessage.RequestUri!;
        var exchange = (context.InitialRequestMessage as PostMessage)?.Exchange;
        if (policy.Blocks(url) is { } plain)
        {
            throw new BlockedAddressException(plain, ErrorKind.PlainHttp);
        }

        var (host, port) = (context.DnsEndPoint.Host.Trim('[', ']'), context.DnsEndPoint.Port);
        var addresses = proxy is { LooksUpNames: true } && EgressPolicy.AddressOf(host) is null
            ? null
            : await CheckedAsync(host, exchange, cancellation);
        exchange?.NameCheck = addresses is null ? null : later => HasStillAsync(host, addresses, later);
        return url.Scheme == Uri.UriSchemeHttps
            ? await _tls.ConnectAsync(context.DnsEndPoint, ReachAsync, cancellation)
            : await ReachAsync();

        Task<Stream> ReachAsync() =>
            addresses is null ? proxy!.ConnectAsync(host, port, cancellation) : dial(addresses, port, cancellation);
    }

    /// <summary>Whether <paramref name="host"/> still has all these addresses, and each may still be reached.</summary>
    private async Task<bool> HasStillAsync(string host, IPAddress[] addresses, CancellationToken cancellation)
    {
        try
        {
            return !addresses.Except(await CheckedAsync(host, null, cancellation)).Any();
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // A new connection meets the same, and its error is told.
            return false;
        }
    }

    private async Task<IPAddress[]> CheckedAsync(string host, HttpExchange? exchange, CancellationToken cancellation)
    {
        var addresses = IPAddress.TryParse(host, out var literal) ? [literal] : await ResolveAsync(host, exchange, cancellation);
        if (addresses.Length == 0)
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }

        // One bad address makes the whole answer suspect: it may be a name that is made to change its mind.
        if (addresses.Select(policy.Blocks).FirstOrDefault(reason => reason is not null) is { } blocked)
        {
            throw new BlockedAddressException(blocked, ErrorKind.ReservedAddress);
        }

        return addresses;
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
        catch (SocketException) when (NodeFaultException.OfSockets() is { } fault)
        {
            // The resolver needs a socket, too, and does not say that it got none.
            throw fault;
        }
    }

    /// <summary>
    /// A connection to the first of <paramref name="addresses"/> that takes one. One that does not answer holds up the next for a
    /// moment only.
    /// </summary>
    /// <exception cref="SocketException">None does.</exception>
    /// <exception cref="NodeFaultException">This node cannot connect to anything.</exception>
    public static Task<Stream> DialAsync(IPAddress[] addresses, int port, CancellationToken cancellation) =>
        FirstAsync(addresses, port, DialOneAsync, cancellation);

    private static async Task<Stream> FirstAsync(
        IPAddress[] addresses, int port, Func<IPAddress, int, CancellationToken, Task<Stream>> dialOne,
        CancellationToken cancellation)
    {
        if (addresses.Length == 1)
        {
            return await dialOne(addresses[0], port, cancellation);
        }

        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var next = new Queue<IPAddress>(InTurns(addresses));
        var attempts = new List<Task<Stream>>();
        try
        {
            while (true)
            {
                if (attempts.Count < AddressesAtOnce && next.TryDequeue(out var address))
                {
                    attempts.Add(dialOne(address, port, over.Token));
                }

                var ended = Task.WhenAny(attempts);
                if (attempts.Count < AddressesAtOnce
                    && next.Count > 0
                    && await Task.WhenAny(ended, Task.Delay(NextAddressDelay, over.Token)) != ended)
                {
                    cancellation.ThrowIfCancellationRequested();
                    continue;
                }

                var attempt = await ended;
                if (attempt.IsCompletedSuccessfully || (attempts.Count == 1 && next.Count == 0))
                {
                    attempts.Remove(attempt);
                    return await attempt;
                }

                attempts.Remove(attempt);
            }
        }
        finally
        {
            await over.CancelAsync();
            attempts.ForEach(Abandon);
        }
    }

    private static async Task<Stream> DialOneAsync(IPAddress address, int port, CancellationToken cancellation)
    {
        Socket? socket = null;
        try
        {
            // Of both families, since an IPv4 address may be written as an IPv6 one.
            socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            // Between two POSTs, firewalls forget a connection that is silent for some minutes, and tell nobody.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            await socket.ConnectAsync(address, port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception e)
        {
            socket?.Dispose();
            if (e is SocketException { SocketErrorCode: var error }
                && NodeFaultException.Of(error, address.AddressFamily) is { } fault)
            {
                throw fault;
            }

            throw;
        }
    }

    /// <summary>IPv6 and IPv4 by turns, since often a whole family is out of reach.</summary>
    private static IEnumerable<IPAddress> InTurns(IPAddress[] addresses) => addresses
        .GroupBy(a => a.AddressFamily)
        .SelectMany(family => family.Select((address, turn) => (address, turn)))
        .OrderBy(a => a.turn)
        .Select(a => a.address);

    /// <summary>It may have connected in the moment in which another did.</summary>
    private static void Abandon(Task<Stream> attempt) => attempt.ContinueWith(
        static ended =>
        {
            if (ended.IsCompletedSuccessfully)
            {
                ended.Result.Dispose();
            }

            _ = ended.Exception;
        },
        CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);
}

/// <summary>The callback URL must not be used, or leads to an address that must not be reached.</summary>
internal sealed class BlockedAddressException(string reason, ErrorKind kind) : IOException(reason)
{
    public ErrorKind Kind => kind;
}
