using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Endpoints that close or corrupt a connection between two POSTs, possibly while the second is being sent.</summary>
public sealed class ReusedConnectionTests
{
    private const string Ok = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";

    [Theory]
    [InlineData("closes")]
    [InlineData("resets")]
    [InlineData("late body")]
    [InlineData("HTTP/1.1 408 Request Timeout\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")]
    [InlineData("HTTP/1.1 408 Request Timeout\r\n")]
    public async Task POST_on_a_stale_connection_is_resent_immediately_on_a_new_connection(string second)
    {
        var used = new ConcurrentDictionary<Stream, bool>();
        await using var endpoint = new RawEndpoint((stream, stop) => AnswerAsync(stream, used.TryAdd(stream, true) ? Ok : second, stop));
        using var client = Posting.Poster(Posting.DistantTimeout);
        for (var i = 1; i <= 3; i++)
        {
            var result = await Posting.PostAsync(client, endpoint.Url);
            Assert.Equal((Outcome.Delivered, 200), (result.Outcome, result.Status));
        }

        Assert.Equal((4, 3), (endpoint.Requests.Count, endpoint.Connections));
    }

    [Fact]
    public async Task POST_is_resent_only_once()
    {
        var requests = 0;
        await using var endpoint = new RawEndpoint((stream, stop) => AnswerAsync(stream, Interlocked.Increment(ref requests) == 1 ? Ok : "closes", stop));
        using var client = Posting.Poster();
        await client.PostAsync(Posting.Request(endpoint.Url), CancellationToken.None);
        var result = await client.PostAsync(Posting.Request(endpoint.Url), CancellationToken.None);
        Assert.Equal((Outcome.Failed, true, 3), (result.Outcome, result.Reached, endpoint.Requests.Count));
    }

    [Fact]
    public async Task Resent_POST_keeps_the_original_deadline()
    {
        var clock = new FakeTimeProvider();
        var options = new DeliveryOptions { Timeout = TimeSpan.FromMilliseconds(Posting.DistantTimeout) };
        var used = options.Timeout - TimeSpan.FromSeconds(3);
        var requests = 0;
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            var request = Interlocked.Increment(ref requests);
            if (request == 2)
            {
                // The client measures the time used on this clock, and waits for the rest in real time.
                clock.Advance(used);
            }
            else if (request > 2)
            {
                await Task.Delay(Timeout.Infinite, stop);
            }

            await AnswerAsync(stream, request == 1 ? Ok : "closes", stop);
        });
        using var client = Client(options, new ScriptedNames(), clock);
        await client.PostAsync(Posting.Request(endpoint.Url), CancellationToken.None);
        var watch = Stopwatch.StartNew();
        var result = await Posting.PostAsync(client, endpoint.Url);
        Assert.Equal((true, 3, used), (result.TimedOut, endpoint.Requests.Count, result.Duration));
        Assert.True(watch.Elapsed.TotalSeconds >= 2.95, $"gave up after {watch.Elapsed}");
    }

    [Theory]
    [InlineData(Ok, "closes")]
    [InlineData(Ok, "resets")]
    [InlineData("HTTP/1.1 204 No Content\r\n\r\n", "late body")]
    public async Task Connection_errors_after_a_response_fail_no_POST(string answer, string afterwards)
    {
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            await AnswerAsync(stream, answer, stop);
            await Task.Delay(Random.Shared.Next(6), stop);
            await AnswerAsync(stream, afterwards, stop);
        });
        using var client = Posting.Poster();
        for (var i = 0; i < 100; i++)
        {
            await Task.Delay(Random.Shared.Next(6));
            var result = await client.PostAsync(Posting.Request(endpoint.Url), CancellationToken.None);
            Assert.True(result.Outcome == Outcome.Delivered, $"{i}: {result}");
        }
    }

    [Fact]
    public async Task Connection_is_reused_while_the_host_resolves_to_its_address()
    {
        Linux.RequireLoopbackRange();
        await using var endpoint = new RawEndpoint(Ok);
        var clock = new FakeTimeProvider();
        var (here, elsewhere) = (IPAddress.Loopback, IPAddress.Parse("127.0.0.2"));
        using var client = Client(new DeliveryOptions(), new ScriptedNames([here], [elsewhere, here], [elsewhere]), clock);
        foreach (var (outcome, connections) in new[] { (Outcome.Delivered, 1), (Outcome.Delivered, 1), (Outcome.Failed, 1) })
        {
            var result = await client.PostAsync(Posting.Request(new Uri($"http://customer.test:{endpoint.Port}/")), CancellationToken.None);
            Assert.Equal((outcome, connections), (result.Outcome, endpoint.Connections));
            clock.Advance(TimeSpan.FromMinutes(3));
        }
    }

    [Fact]
    public async Task Oldest_idle_connection_is_closed_at_the_limit()
    {
        await using var endpoint = new RawEndpoint(Ok);
        var options = new DeliveryOptions { MaxInFlightPerNode = 1 };
        using var client = Client(options, new ScriptedNames([IPAddress.Loopback]), TimeProvider.System);
        var most = DeliveryLimiter.MaxInFlight(options.MaxInFlightPerNode);
        foreach (var (host, connections) in Enumerable.Range(0, most + 1).Select(i => (i, i + 1)).Append((1, most + 1)).Append((0, most + 2)))
        {
            await client.PostAsync(Posting.Request(new Uri($"http://customer-{host}.test:{endpoint.Port}/")), CancellationToken.None);
            Assert.Equal(connections, endpoint.Connections);
        }
    }

    [Theory]
    [InlineData(128, 1_024)]
    [InlineData(1_536, 6_144)]
    [InlineData(65_536, 10_000)]
    public void By_default_a_node_keeps_four_idle_connections_for_each_MiB_of_heap(long heapMebibytes, int expected) =>
        Assert.Equal(expected, IdleConnections.GetCapacity(perNode: null, heapMebibytes << 20));

    private static WebhookHttpClient Client(DeliveryOptions options, INameResolver names, TimeProvider clock) =>
        new(options, new EgressPolicy(["127.0.0.0/8"]), names, TestVault.Shared, clock);

    private static Task AnswerAsync(NetworkStream stream, string answer, CancellationToken stop)
    {
        if (answer == "resets")
        {
            stream.Socket.LingerState = new LingerOption(true, 0);
        }

        return answer is "closes" or "resets" ? throw new IOException() : stream.WriteAsync(Encoding.ASCII.GetBytes(answer), stop).AsTask();
    }
}
