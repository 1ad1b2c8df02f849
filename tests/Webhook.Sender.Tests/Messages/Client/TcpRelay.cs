using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Messages;

/// <summary>Forwards loopback connections to a port. If nothing listens there, it accepts each connection and closes it.</summary>
internal sealed class TcpRelay : IDisposable
{
    private readonly TcpListener _listener;
    private readonly ConcurrentQueue<TcpClient> _connections = new();
    private int _accepted;

    public TcpRelay(int target)
        : this(Ports.Free(), new IPEndPoint(IPAddress.Loopback, target))
    {
    }

    public TcpRelay(int port, IPEndPoint target)
    {
        _listener = new TcpListener(IPAddress.Loopback, port);
        _listener.Start();
        _ = AcceptAsync(target);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int Accepted => Volatile.Read(ref _accepted);

    /// <summary>Whether new connections are closed instead of forwarded.</summary>
    public bool IsCut { get; set; }

    public void BreakConnections()
    {
        while (_connections.TryDequeue(out var connection))
        {
            connection.Dispose();
        }
    }

    public void Dispose()
    {
        _listener.Dispose();
        BreakConnections();
    }

    private async Task AcceptAsync(IPEndPoint target)
    {
        // Disposing the listener ends the loop with an exception.
        while (true)
        {
            var connection = await _listener.AcceptTcpClientAsync();
            _connections.Enqueue(connection);
            Interlocked.Increment(ref _accepted);
            if (IsCut)
            {
                connection.Dispose();
                continue;
            }

            _ = ForwardAsync(connection, target);
        }
    }

    private static async Task ForwardAsync(TcpClient connection, IPEndPoint target)
    {
        using (connection)
        {
            using var server = new TcpClient();
            await server.ConnectAsync(target);
            var (front, back) = (connection.GetStream(), server.GetStream());
            await Task.WhenAny(front.CopyToAsync(back), back.CopyToAsync(front));
        }
    }
}
