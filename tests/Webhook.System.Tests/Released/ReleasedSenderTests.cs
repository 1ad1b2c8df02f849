using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Released;

public sealed class ReleasedSenderTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_sender_of_the_previous_release_sends_events_to_the_current_node()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = new LocalNode(new NodeSetup());
        await node.StartAsync();
        await node.CreateSubscriptionAsync("customer-1", endpoint.Url);
        await using var sender = await ReleasedSender.StartAsync(ReleasedState.Previous.Version, node.ContactPoint);
        Assert.Equal("Accepted", await sender.SendAsync("customer-1", "event-0"));

        // Many at once go as batches.
        var receipts = await Task.WhenAll(Enumerable.Range(1, 200).Select(i => sender.SendAsync("customer-1", $"event-{i}")));
        // After a second, the sender retries each event alone, and that receipt can overtake the batch's receipts.
        Assert.All(receipts, receipt => Assert.True(receipt is "Accepted" or "Duplicate", receipt));
        Assert.Equal("Duplicate", await sender.SendAsync("customer-1", "event-1"));
        Assert.Equal(nameof(RejectReason.NoSubscription), await sender.SendAsync("nobody", "event-1"));
        await Eventually.TrueAsync(() => endpoint.Distinct == 201, "every event arrives");
        Assert.All(endpoint.All, post => Assert.Equal(LessonPayload.Render(Lessons.Sample("customer-1", post.WebhookId)), post.Body));
    }
}
