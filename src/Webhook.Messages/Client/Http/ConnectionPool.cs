using System.Net;
using System.Net.Sockets;

namespace Webhook.Messages;

/// <summary>
/// The HTTP connections to the nodes. When a request gets no response, the other pooled connections are probably dead too, and
/// each would cost another timeout. They are all replaced, and new connections try the silent IP address last.
/// </summary>
internal sealed class ConnectionPool : IDisposable
{
    private const int MaxSilentAddresses = 32;

    private readonly TimeSpan _timeout;
    private readonly Func<string, CancellationToken, Task<IPAddress[]>> _resolve;
    private readonly Lock _lock = new();
    private volatile HttpClient _client;
    private bool _isDisposed;

    /// <summary>The addresses that have left a request without a response, the most recent one last.</summary>
    private volatile IPAddress[] _silent = [];
    private volatile IPAddress? _lastConnected;

    /// <param name="timeout">The limit on each request, including its connection.</param>
    /// <param name="resolve">Returns a host name's IP addresses.</param>
    public ConnectionPool(TimeSpan timeout, Func<string, CancellationToken, Task<IPAddress[]>> resolve)
    {
        (_timeout, _resolve) = (timeout, resolve);
        _client = CreateClient();
    }

    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        var client = _client;
        try
        {
            return await client.SendAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // This includes the caller's cancellation, because an outbox gives up on a checkpoint before the timeout.
            Replace(client);
            throw;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _client.Dispose();
        }
    }

    private void Replace(HttpClient client)
    {
        lock (_lock)
        {
            if (_isDisposed || _client != client)
            {
                return;
            }

            if (_lastConnected is { } address)
            {
                _silent = [.. _silent.Where(other => !other.Equals(address)).TakeLast(MaxSilentAddresses - 1), address];
            }

            _client = CreateClient();
        }

        // Disposing a client aborts its requests in flight, which may still get a response.
        _ = Task.Delay(_timeout).ContinueWith(_ => client.Dispose(), TaskScheduler.Default);
    }

    private HttpClient CreateClient() => new(new SocketsHttpHandler
    {
        // A redirect would turn the POST into a GET, and usually leads to a sign-in page.
        AllowAutoRedirect = false,
        UseCookies = false,
        ConnectCallback = ConnectAsync,
        ConnectTimeout = _timeout,
        // New connections pick up DNS changes and new nodes behind a load balancer.
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        // A request belongs to no single trace. Each event carries its own context.
        ActivityHeadersPropagator = null,
    })
    {
        Timeout = _timeout,
        MaxResponseContentBufferSize = 4 * 1024 * 1024,
    };

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var host = context.DnsEndPoint.Host;
        var addresses = IPAddress.TryParse(host, out var literal)
            ? [literal]
            : await _resolve(host, cancellation).ConfigureAwait(false);
        if (addresses.Length == 0)
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }

        var silent = _silent;
        var stream = await AddressRace
            .RunAsync([.. addresses.OrderBy(a => Array.IndexOf(silent, a))], context.DnsEndPoint.Port, DialAsync, cancellation)
            .ConfigureAwait(false);
        _lastConnected = ((DialedStream)stream).Address;
        return stream;
    }

    private static async Task<Stream> DialAsync(IPAddress address, int port, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, port, cancellation).ConfigureAwait(false);
            return new DialedStream(socket, address);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Keeps the address as DNS returned it. A dual-mode socket reports IPv4 addresses in IPv6 notation.</summary>
    private sealed class DialedStream(Socket socket, IPAddress address) : NetworkStream(socket, ownsSocket: true)
    {
        public IPAddress Address => address;
    }
}
