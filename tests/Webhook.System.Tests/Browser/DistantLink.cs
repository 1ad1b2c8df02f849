using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Webhook.Tests.Browser;

/// <summary>Forwards a browser's connections to a node on loopback, with a delay. It can also stall and drop them.</summary>
internal sealed class DistantLink : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private volatile TaskCompletionSource _dropped = new();
    private volatile TaskCompletionSource? _stall;

    public DistantLink(Uri node)
    {
        _listener.Start();
        _ = AcceptAsync(node);
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    public TimeSpan RoundTrip { get; set; }

    /// <summary>Holds back all traffic during <paramref name="act"/>, which therefore happens within one round trip.</summary>
    public async Task StallAsync(Func<Task> act)
    {
        _stall = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await act();
        }
        finally
        {
            _stall.SetResult();
        }
    }

    /// <summary>Closes the open connections, and loses whatever they have not delivered.</summary>
    public void Drop() => Interlocked.Exchange(ref _dropped, new TaskCompletionSource()).SetResult();

    public void Dispose()
    {
        _listener.Dispose();
        Drop();
    }

    private async Task AcceptAsync(Uri node)
    {
        // Disposing the listener ends the loop with an exception.
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptSocketAsync(), node, _dropped.Task);
        }
    }

    private async Task ForwardAsync(Socket accepted, Uri node, Task dropped)
    {
        using var browser = accepted;
        using var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        browser.NoDelay = true;
        await server.ConnectAsync(node.Host, node.Port);
        await Task.WhenAny(CopyAsync(browser, server, dropped), CopyAsync(server, browser, dropped), dropped);
    }

    private async Task CopyAsync(Socket from, Socket to, Task dropped)
    {
        var inFlight = Channel.CreateUnbounded<(byte[] Data, Task Arrival)>();
        _ = ReceiveAsync(from, inFlight.Writer);
        await foreach (var (data, arrival) in inFlight.Reader.ReadAllAsync())
        {
            await arrival;
            await (_stall?.Task ?? Task.CompletedTask);
            if (!dropped.IsCompleted)
            {
                await to.SendAsync(data);
            }
        }
    }

    private async Task ReceiveAsync(Socket from, ChannelWriter<(byte[], Task)> inFlight)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer.AsMemory()) is > 0 and var length)
            {
                inFlight.TryWrite((buffer[..length], Task.Delay(RoundTrip / 2)));
            }
        }
        finally
        {
            inFlight.Complete();
        }
    }
}
