using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace Webhook.Harness.Network;

/// <summary>
/// Forwards TCP connections to a loopback port, and can go silent like a machine that loses power: the packets of open and new
/// connections are dropped, and neither end is told. Needs Linux, but not root.
/// </summary>
public sealed class SilentLink : IDisposable
{
    private const int SocketLevel = 1;
    private const int AttachFilter = 26;
    private const int DetachFilter = 27;

    /// <summary>A classic BPF program with the single instruction "return 0", which drops every incoming packet.</summary>
    private static readonly ulong[] DropAll = CreateProgram();

    private readonly Lock _lock = new();
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly HashSet<Socket> _sockets = [];
    private bool _isSilent;
    private volatile Trigger? _trigger;

    /// <summary>Starts to listen on <paramref name="address"/>.</summary>
    public SilentLink(IPEndPoint address, int? targetPort)
    {
        TargetPort = targetPort;
        _listener.Bind(address);
        _listener.Listen();
        _ = AcceptAsync();
    }

    /// <summary>The port that clients connect to.</summary>
    public int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    /// <summary>Where new connections go. If null, they are closed.</summary>
    public int? TargetPort { get; set; }

    /// <summary>How long each new connection waits before it is forwarded.</summary>
    public TimeSpan ConnectDelay { get; set; }

    /// <summary>Starts to drop all packets.</summary>
    public void Silence()
    {
        lock (_lock)
        {
            _isSilent = true;
            foreach (var socket in _sockets.Append(_listener))
            {
                Drop(socket);
            }
        }
    }

    /// <summary>Goes silent when a client sends all of <paramref name="texts"/> at once. The server still gets that request.</summary>
    public Task SilenceAtAsync(params string[] texts)
    {
        var trigger = new Trigger(Array.ConvertAll(texts, Encoding.UTF8.GetBytes));
        _trigger = trigger;
        return trigger.Fired.Task;
    }

    /// <summary>Resets the open connections and accepts new ones, like a machine that has restarted.</summary>
    public void Restart()
    {
        lock (_lock)
        {
            CloseConnections();
            if (_isSilent)
            {
                _listener.SetRawSocketOption(SocketLevel, DetachFilter, new byte[sizeof(int)]);
                _isSilent = false;
            }
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        lock (_lock)
        {
            _listener.Dispose();
            CloseConnections();
        }
    }

    private static ulong[] CreateProgram()
    {
        var program = GC.AllocateArray<ulong>(1, pinned: true);
        program[0] = 0x06;
        return program;
    }

    private static void Drop(Socket socket)
    {
        // struct sock_fprog: the number of instructions, and a pointer to them.
        nint[] program = [DropAll.Length, Marshal.UnsafeAddrOfPinnedArrayElement(DropAll, 0)];
        socket.SetRawSocketOption(SocketLevel, AttachFilter, MemoryMarshal.AsBytes(program.AsSpan()));
    }

    private void CloseConnections()
    {
        foreach (var socket in _sockets)
        {
            socket.Close(timeout: 0);
        }

        _sockets.Clear();
    }

    private async Task AcceptAsync()
    {
        // Disposing the listener ends the loop with an exception.
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptAsync());
        }
    }

    private async Task ForwardAsync(Socket client)
    {
        var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            Add(client);
            Add(server);
            await Task.Delay(ConnectDelay);
            if (TargetPort is { } port)
            {
                await server.ConnectAsync(IPAddress.Loopback, port);
                await Task.WhenAny(CopyAsync(client, server, isRequest: true), CopyAsync(server, client, isRequest: false));
            }
        }
        finally
        {
            lock (_lock)
            {
                _sockets.ExceptWith([client, server]);
                client.Dispose();
                server.Dispose();
            }
        }
    }

    private void Add(Socket socket)
    {
        socket.NoDelay = true;
        lock (_lock)
        {
            _sockets.Add(socket);
            if (_isSilent)
            {
                Drop(socket);
            }
        }
    }

    private async Task CopyAsync(Socket from, Socket to, bool isRequest)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReceiveAsync(buffer.AsMemory()) is > 0 and var length)
        {
            if (isRequest && _trigger is { } trigger && trigger.Texts.All(text => buffer.AsSpan(0, length).IndexOf(text) >= 0))
            {
                _trigger = null;
                Silence();
                trigger.Fired.TrySetResult();
            }

            await to.SendAsync(buffer.AsMemory(0, length));
        }
    }

    private sealed record Trigger(byte[][] Texts)
    {
        public TaskCompletionSource Fired { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
