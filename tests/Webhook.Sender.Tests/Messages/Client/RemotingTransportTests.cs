using Microsoft.Extensions.Logging.Testing;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

[HasSystemTests]
public sealed class RemotingTransportTests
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
    [SystemTest]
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

    [Fact]
    public async Task Node_without_batch_support_receives_the_events_individually()
    {
        var isRefused = false;
        await using var node = await GatewayNode.StartAsync(Accept, takesBatch: _ => !(isRefused = true));
        await using var sender = LessonEventSender.Connect(OptionsFor(node));
        using var deadline = new CancellationTokenSource(WaitTimeout);
        for (var burst = 0; !isRefused; burst++)
        {
            deadline.Token.ThrowIfCancellationRequested();
            var sending = Enumerable.Range(0, 500).Select(i => Task.Run(() => sender.SendAsync(Lessons.Sample("customer-1", $"event-{burst}-{i}"))));
            Assert.All(await Task.WhenAll(sending).WaitAsync(deadline.Token), receipt => Assert.IsType<Accepted>(receipt));
        }
    }

    [Theory]
    [InlineData("127.0.0.1", "Port is ")]
    [InlineData("192.0.2.1", "HostName is 192.0.2.1, ")]
    public void Bind_failure_names_the_option(string host, string begin)
    {
        using var taken = new SilentNode();
        var options = new LessonEventSenderOptions { ContactPoints = [$"127.0.0.1:{taken.Port}"], HostName = host, Port = taken.Port };
        var fault = Assert.Throws<ArgumentException>(() => LessonEventSender.Connect(options));
        Assert.StartsWith(begin, fault.Message, StringComparison.Ordinal);
        Assert.Null(fault.InnerException);
    }

    [Fact]
    [SystemTest]
    public async Task Contact_point_that_differs_from_the_public_host_name_is_diagnosed()
    {
        await using var node = await GatewayNode.StartAsync(Accept);
        var log = new FakeLogger<LessonEventSender>();
        var options = OptionsFor(node);
        (options.ContactPoints, options.DisposeTimeout) = ([$"localhost:{node.Port}"], TimeSpan.Zero);
        await using var sender = LessonEventSender.Connect(options, log);
        var sending = sender.SendAsync(Lessons.Sample("customer-1", "event-1"));
        await Eventually.TrueAsync(() => log.Collector.Count > 0, "the silence is logged", seconds: 30);
        Assert.Contains($"localhost:{node.Port} is reachable but is not responding", log.LatestRecord.Message, StringComparison.Ordinal);
        await sender.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => sending);
    }

    [Fact]
    [SystemTest]
    public async Task Silence_after_a_receipt_is_not_blamed_on_the_settings()
    {
        await using var node = await GatewayNode.StartAsync(e => e.EventId == "event-1" ? Accept(e) : null);
        var (options, log) = (OptionsFor(node), new FakeLogger<LessonEventSender>());
        options.DisposeTimeout = TimeSpan.Zero;
        await using var sender = LessonEventSender.Connect(options, log);
        await SendAsync(sender, "event-1");
        _ = sender.SendAsync(Lessons.Sample("customer-1", "event-2"));
        await Eventually.TrueAsync(
            () => log.Collector.GetSnapshot() is [.., var last] && last.Message.Contains("failover", StringComparison.Ordinal),
            "the silence is logged",
            seconds: 30);
        Assert.DoesNotMatch("TLS|HostName", log.LatestRecord.Message);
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
