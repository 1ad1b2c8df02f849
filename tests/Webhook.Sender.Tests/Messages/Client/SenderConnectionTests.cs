using Microsoft.Extensions.Logging.Testing;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class SenderConnectionTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_second_sender_cannot_bind_the_port_until_the_first_has_stopped()
    {
        await using var node = await GatewayNode.StartAsync(Accept);
        var options = OptionsFor(node);
        await using (var first = LessonEventSender.Connect(options))
        {
            await SendAsync(first, "event-1");
            Assert.Contains("Port", Assert.Throws<ArgumentException>(() => LessonEventSender.Connect(options)).Message, StringComparison.Ordinal);
            await SendAsync(first, "event-2");
        }

        await using var second = LessonEventSender.Connect(options);
        await SendAsync(second, "event-3");
    }

    [Fact]
    public async Task A_quarantined_sender_reconnects_and_gets_its_receipts()
    {
        await using var node = await GatewayNode.StartAsync(Accept);
        var (options, log) = (OptionsFor(node), new FakeLogger<LessonEventSender>());
        await using var sender = LessonEventSender.Connect(options, log);
        var sent = 0;
        await SendAsync(sender, $"event-{sent++}");
        for (var quarantines = 1; quarantines <= 2; quarantines++)
        {
            await node.QuarantineAsync(options.Port);
            await Eventually.TrueAsync(
                async () =>
                {
                    await SendAsync(sender, $"event-{sent++}");
                    return log.Collector.GetSnapshot().Count(line => line.Message.Contains("quarantined", StringComparison.Ordinal)) >= quarantines;
                },
                "the quarantine is logged",
                seconds: 60);
            await SendAsync(sender, $"event-{sent++}");
        }
    }

    private static async Task SendAsync(LessonEventSender sender, string eventId) =>
        Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample("customer-1", eventId)).WaitAsync(WaitTimeout));

    private static Accepted Accept(RenderedEvent e) => new(e.SubscriptionId, e.EventId);

    private static LessonEventSenderOptions OptionsFor(GatewayNode node) => new()
    {
        ContactPoints = [$"127.0.0.1:{node.Port}"],
        Port = Ports.Free(),
        FirstWait = TimeSpan.FromMilliseconds(500),
        LongestWait = TimeSpan.FromSeconds(1),
    };
}
