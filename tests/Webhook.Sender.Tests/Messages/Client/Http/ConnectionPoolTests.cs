using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class ConnectionPoolTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly IPAddress Other = IPAddress.Parse("127.0.0.2");

    [Fact]
    public async Task Address_that_drops_connection_attempts_is_skipped()
    {
        Linux.Require("a full backlog that drops connection attempts");
        await using var node = await StartAsync(_ => Task.CompletedTask);
        // A full backlog drops further attempts.
        using var silent = new TcpListener(Other, node.Port);
        silent.Start(backlog: 0);
        using var filler = new TcpClient();
        await filler.ConnectAsync(Other, node.Port);
        using var pool = new ConnectionPool(WaitTimeout, (_, _) => Task.FromResult<IPAddress[]>([Other, IPAddress.Loopback]));
        await GetAsync(pool, node, CancellationToken.None);
    }

    [Fact]
    public async Task Address_that_accepts_connections_but_does_not_respond_is_tried_last()
    {
        Linux.RequireLoopbackRange();
        await using var node = await StartAsync(_ => Task.CompletedTask);
        using var frozen = new TcpListener(Other, node.Port);
        frozen.Start();
        IPAddress[] addresses = [Other];
        using var pool = new ConnectionPool(WaitTimeout, (_, _) => Task.FromResult(addresses));
        using var cancel = new CancellationTokenSource();
        var hanging = GetAsync(pool, node, cancel.Token);
        using var connection = await frozen.AcceptSocketAsync().WaitAsync(WaitTimeout);
        await connection.ReceiveAsync(new byte[1]).WaitAsync(WaitTimeout);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => hanging);

        addresses = [Other, IPAddress.Loopback];
        await GetAsync(pool, node, CancellationToken.None);
    }

    [Fact]
    public async Task Request_without_a_response_replaces_all_pooled_connections()
    {
        var dead = new ConcurrentDictionary<string, bool>();
        var (isFull, isHanging) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var node = await StartAsync(async context =>
        {
            // Each of the first three connections works once.
            if (dead.ContainsKey(context.Connection.Id))
            {
                isHanging.TrySetResult();
                await Task.Delay(Timeout.Infinite, context.RequestAborted);
            }
            else if (dead.TryAdd(context.Connection.Id, true) && dead.Count >= 3)
            {
                isFull.TrySetResult();
            }

            await isFull.Task;
        });
        using var pool = new ConnectionPool(WaitTimeout, (_, _) => Task.FromResult<IPAddress[]>([IPAddress.Loopback]));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => GetAsync(pool, node, CancellationToken.None)));
        using var cancel = new CancellationTokenSource();
        var hanging = GetAsync(pool, node, cancel.Token);
        await isHanging.Task.WaitAsync(WaitTimeout);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => hanging);
        await GetAsync(pool, node, CancellationToken.None);
    }

    private static async Task<HttpGatewayNode> StartAsync(Func<HttpContext, Task> respond)
    {
        var node = await HttpGatewayNode.StartAsync(_ => null);
        node.Intercept = async (context, _) =>
        {
            await respond(context);
            return true;
        };
        return node;
    }

    private static async Task GetAsync(ConnectionPool pool, HttpGatewayNode node, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://localhost:{node.Port}/");
        using var response = await pool.SendAsync(request, cancellation);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }
}
