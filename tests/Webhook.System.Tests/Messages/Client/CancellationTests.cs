using System.Text.Json;
using Microsoft.Extensions.Logging;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class CancellationTests
{
    [Theory]
    [InlineData(SenderTransport.Remoting)]
    [InlineData(SenderTransport.Http)]
    public async Task An_event_cancelled_during_an_outage_is_not_sent_when_the_cluster_returns(SenderTransport transport)
    {
        await using var node = new LocalNode(new NodeSetup());
        await node.StartAsync();
        await node.CreateSubscriptionAsync("acme", "https://example.com/hook");
        (await node.Api.PostAsync(new Uri("/v1/subscriptions/acme/pause", UriKind.Relative), null)).EnsureSuccessStatusCode();
        await node.StopAsync();

        using var log = new LogLines();
        using var loggers = new LoggerFactory([log]);
        await using var sender = LessonEventSender.Connect(
            transport.OptionsFor(node.ContactPoint, node.Setup.Url), loggers.CreateLogger<LessonEventSender>());
        using var cancellation = new CancellationTokenSource();
        var cancelled = sender.SendAsync(Lessons.Sample("acme", "cancelled"), cancellation.Token);
        await Eventually.TrueAsync(() => !log.IsEmpty, "the sender warns about the outage");
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        await node.StartAsync();
        await sender.SendAsync(Lessons.Sample("acme", "next")).WaitAsync(TimeSpan.FromSeconds(90));
        Assert.Equal("next", (await node.Api.GetFromJsonAsync<JsonElement>("/v1/subscriptions/acme/events/%231")).GetProperty("event_id").GetString());
    }
}
