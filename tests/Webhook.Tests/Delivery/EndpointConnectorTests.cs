using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Webhook.Delivery;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Delivery;

/// <summary>Hosts with several addresses, of which not all take connections.</summary>
public sealed class EndpointConnectorTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(5);

    private readonly List<IDisposable> _sockets = [];

    /// <summary>Not one that the system picks: that is free on one address only, and other tests may use it on the others.</summary>
    private readonly int _port = Ports.Free();

    public void Dispose() => _sockets.ForEach(s => s.Dispose());

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task The_next_address_is_tried_soon_when_one_does_not_answer(int silent)
    {
        Listen(IPAddress.Parse("127.0.0.100"));
        var addresses = Enumerable.Range(1, silent).Select(i => IPAddress.Parse($"127.0.0.{i}")).ToList();
        foreach (var address in addresses)
        {
            await FallSilentAsync(address);
        }

        var begin = Stopwatch.GetTimestamp();
        await using var stream = await EndpointConnector.DialAsync([.. addresses, IPAddress.Parse("127.0.0.100")], _port, CancellationToken.None).WaitAsync(Soon);
        Assert.Equal("127.0.0.100", AddressOf(stream));
        Assert.True(Stopwatch.GetElapsedTime(begin) >= TimeSpan.FromMilliseconds(200 * silent), "Each had its moment.");
    }

    [Fact]
    public async Task Addresses_that_refuse_cost_no_time_and_the_last_says_why_none_was_reached()
    {
        Listen(IPAddress.Parse("127.0.0.100"));
        var refusing = Enumerable.Range(1, 30).Select(i => IPAddress.Parse($"127.0.0.{i}")).ToList();
        await using var stream = await EndpointConnector.DialAsync([.. refusing, IPAddress.Parse("127.0.0.100")], _port, CancellationToken.None).WaitAsync(Soon);
        var refused = await Assert.ThrowsAsync<SocketException>(() => EndpointConnector.DialAsync([.. refusing], _port, CancellationToken.None).WaitAsync(Soon));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    [Fact]
    public async Task Another_family_is_tried_before_the_rest_of_the_first()
    {
        Listen(IPAddress.Parse("127.0.0.100"));
        var silent = Enumerable.Range(1, 9).Select(i => IPAddress.Parse($"127.0.0.{i}")).ToList();
        foreach (var address in silent)
        {
            await FallSilentAsync(address);
        }

        await using var stream = await EndpointConnector.DialAsync(
            [.. silent.Select(a => a.MapToIPv6()), IPAddress.Parse("127.0.0.100")], _port, CancellationToken.None).WaitAsync(Soon);
        Assert.Equal("127.0.0.100", AddressOf(stream));
    }

    [Fact]
    public async Task An_IPv4_address_that_is_written_as_an_IPv6_one_is_reached()
    {
        Listen(IPAddress.Loopback);
        await using var stream = await EndpointConnector.DialAsync([IPAddress.Loopback.MapToIPv6()], _port, CancellationToken.None).WaitAsync(Soon);
        Assert.Equal("127.0.0.1", AddressOf(stream));
    }

    [Fact]
    public async Task The_caller_ends_it()
    {
        var silent = Enumerable.Range(1, 2).Select(i => IPAddress.Parse($"127.0.0.{i}")).ToArray();
        foreach (var address in silent)
        {
            await FallSilentAsync(address);
        }

        using var deadline = new CancellationTokenSource(600);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => EndpointConnector.DialAsync(silent, _port, deadline.Token).WaitAsync(Soon));
    }

    private static string AddressOf(Stream stream) => ((IPEndPoint)((NetworkStream)stream).Socket.RemoteEndPoint!).Address.MapToIPv4().ToString();

    private Socket Listen(IPAddress address, int backlog = 10)
    {
        Linux.Require("several loopback addresses");
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(socket);
        socket.Bind(new IPEndPoint(address, _port));
        socket.Listen(backlog);
        return socket;
    }

    /// <summary>Has the system drop further packets to the address, as it does when a listener's queue is full.</summary>
    private async Task FallSilentAsync(IPAddress address)
    {
        // Linux queues one connection more than the backlog says.
        var listener = Listen(address, backlog: 0);
        var filler = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(filler);
        await filler.ConnectAsync(address, _port);
        await Eventually.TrueAsync(() => listener.Poll(0, SelectMode.SelectRead), "the connection is queued");
    }
}
