using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

[HasSystemTests]
public sealed class ConnectionLimiterTests
{
    private const int Beyond = 10;

    [Fact]
    [SystemTest]
    [Trait("Category", "Gate")]
    public async Task Client_that_exhausts_its_connection_limit_does_not_block_health_checks()
    {
        Linux.RequireLoopbackRange();
        await using var node = await ApiNode.StartAsync();
        var port = node.Http.BaseAddress!.Port;
        var sockets = new List<Socket>();
        try
        {
            // Use another loopback address. The node allows 2,048 connections per address.
            var endedAtOnce = 0;
            for (var i = 0; i < 2_048 + Beyond; i++)
            {
                try
                {
                    sockets.Add(await OpenAsync("127.0.0.2", port));
                }
                catch (SocketException)
                {
                    // The node closed the connection before the connect call returned.
                    endedAtOnce++;
                }
            }

            await Eventually.TrueAsync(() => endedAtOnce + sockets.Count(IsEnded) >= Beyond, "what is beyond the share is ended");
            Assert.False(IsEnded(sockets[0]), "the first has its place");
            using var probe = await OpenAsync("127.0.0.3", port);
            await probe.SendAsync("GET /healthz/live HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"u8.ToArray());
            var answer = new byte[1_024];
            var length = await probe.ReceiveAsync(answer).WaitAsync(TimeSpan.FromSeconds(10));
            Assert.StartsWith("HTTP/1.1 200", Encoding.ASCII.GetString(answer, 0, length), StringComparison.Ordinal);
        }
        finally
        {
            sockets.ForEach(s => s.Dispose());
        }
    }

    [Fact]
    public async Task Closed_connection_frees_its_slot_and_idle_networks_are_forgotten()
    {
        var shares = new ConnectionLimiter(maxPerNetwork: 1, TimeProvider.System, NullLogger<ConnectionLimiter>.Instance);
        var open = new TaskCompletionSource();
        var first = shares.ServeAsync(From("10.0.0.1"), _ => open.Task);
        var served = 0;
        await shares.ServeAsync(From("10.0.0.1"), Serve);
        Assert.Equal(0, served);
        await shares.ServeAsync(From("10.0.0.2"), Serve);
        Assert.Equal((1, 1), (served, shares.Networks));
        open.SetResult();
        await first;
        Assert.Equal(0, shares.Networks);
        await shares.ServeAsync(From("10.0.0.1"), Serve);
        Assert.Equal(2, served);

        Task Serve(ConnectionContext connection)
        {
            served++;
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_flood_of_refused_connections_is_logged_once_a_second()
    {
        var (clock, log) = (new FakeTimeProvider(), new FakeLogger<ConnectionLimiter>());
        var limiter = new ConnectionLimiter(maxPerNetwork: 0, clock, log);

        for (var i = 0; i < 20; i++)
        {
            await limiter.ServeAsync(From("10.0.0.1"), _ => Task.CompletedTask);
            clock.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal(2, log.Collector.Count);
        Assert.Contains("10.0.0.1", log.LatestRecord.Message, StringComparison.Ordinal);
    }

    private static DefaultConnectionContext From(string address) => new() { RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 1) };

    private static bool IsEnded(Socket socket)
    {
        if (!socket.Poll(0, SelectMode.SelectRead))
        {
            return false;
        }

        try
        {
            return socket.Receive(new byte[1]) == 0;
        }
        catch (SocketException)
        {
            return true;
        }
    }

    private static async Task<Socket> OpenAsync(string from, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
            await socket.ConnectAsync(IPAddress.Loopback, port);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
