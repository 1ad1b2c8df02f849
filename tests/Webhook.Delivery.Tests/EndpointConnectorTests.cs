using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Webhook.Delivery;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Delivery;

/// <summary>Hosts with several IP addresses, only some of which accept connections.</summary>
public sealed class EndpointConnectorTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(5);

    private readonly List<IDisposable> _sockets = [];

    /// <summary>
    /// Not an ephemeral port: that would be free on only one address, and other tests could be using it on the others.
    /// </summary>
    private readonly int _port = Ports.Free();

    public void Dispose() => _sockets.ForEach(s => s.Dispose());

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task Next_address_is_tried_quickly_when_the_first_does_not_respond(int silent)
    {
        Listen(IPAddress.Parse("127.0.0.100"));
        var addresses = Enumerable.Range(1, silent).Select(i => IPAddress.Parse($"127.0.0.{i}")).ToList();
        foreach (var address in addresses)
        {
            await FallSilentAsync(address);
        }

        var begin = Stopwatch.GetTimestamp();
        await using var stream = await EndpointConnector
            .DialAsync([.. addresses, IPAddress.Parse("127.0.0.100")], _port, CancellationToken.None)
            .WaitAsync(Soon);
        Assert.Equal("127.0.0.100", AddressOf(stream));
        Assert.True(Stopwatch.GetElapsedTime(begin) >= TimeSpan.FromMilliseconds(200 * silent), "Each had its moment.");
    }

    [Fact]
    public async Task Refused_connections_add_no_delay_and_the_last_error_is_reported()
    {
        Listen(IPAddress.Parse("127.0.0.100"));
        var refusing = Enumerable.Range(1, 30).Select(i => IPAddress.Parse($"127.0.0.{i}")).ToList();
        await using var stream = await EndpointConnector
            .DialAsync([.. refusing, IPAddress.Parse("127.0.0.100")], _port, CancellationToken.None)
            .WaitAsync(Soon);
        var refused = await Assert.ThrowsAsync<SocketException>(
            () => EndpointConnector.DialAsync([.. refusing], _port, CancellationToken.None).WaitAsync(Soon));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    [Fact]
    public async Task Address_families_are_interleaved()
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

    [Theory]
    [InlineData("::1", "127.0.0.1")]
    [InlineData("127.0.0.1", "::1")]
    public async Task Dual_stack_host_is_reached_although_one_family_is_silent(string silent, string working)
    {
        Linux.Require("IPv6 on loopback");
        IPAddress[] addresses = [IPAddress.Parse(silent), IPAddress.Parse(working)];
        await FallSilentAsync(addresses[0]);
        var listener = Listen(addresses[1]);

        await using var stream = await EndpointConnector.DialAsync(addresses, _port, CancellationToken.None).WaitAsync(Soon);

        using var accepted = await listener.AcceptAsync().WaitAsync(Soon);
    }

    [Fact]
    public async Task Cancellation_stops_connecting()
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
        Linux.RequireLoopbackRange();
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(socket);
        socket.Bind(new IPEndPoint(address, _port));
        socket.Listen(backlog);
        return socket;
    }

    /// <summary>Fills a listener's backlog, so that the kernel drops further connection attempts to the address.</summary>
    private async Task FallSilentAsync(IPAddress address)
    {
        // Linux queues one more connection than the backlog specifies.
        var listener = Listen(address, backlog: 0);
        var filler = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(filler);
        await filler.ConnectAsync(address, _port);
        await Eventually.TrueAsync(() => listener.Poll(0, SelectMode.SelectRead), "the connection is queued");
    }
}
