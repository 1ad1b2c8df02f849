using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>When nodes connect to a sender's port. The manual's firewall rules depend on this behaviour of Akka remoting.</summary>
public sealed class InboundPortTests
{
    [Fact]
    public async Task A_node_connects_to_the_sender_only_after_a_connection_broke_while_both_kept_running()
    {
        var port = Ports.Free();
        using var relay = new TcpRelay(port);
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions
        {
            ContactPoints = [$"127.0.0.1:{relay.Port}"],
            FirstWait = TimeSpan.FromMilliseconds(500),
            LongestWait = TimeSpan.FromSeconds(1),
        });
        await using (var node = await StartNodeAsync())
        {
            await SendAsync("first-contact");
            Assert.Equal(0, node.OutboundConnections);
        }

        await using var restarted = await StartNodeAsync();
        await SendAsync("after-restart");
        Assert.Equal(0, restarted.OutboundConnections);

        relay.BreakConnections();
        await SendAsync("after-break");
        await Eventually.TrueAsync(() => restarted.OutboundConnections > 0, "the node has connected to the sender");

        Task<GatewayNode> StartNodeAsync() =>
            GatewayNode.StartAsync(e => new Accepted(e.SubscriptionId, e.EventId), port, publicPort: relay.Port);

        async Task SendAsync(string eventId) =>
            Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample("customer-1", eventId)).WaitAsync(TimeSpan.FromSeconds(90)));
    }
}
