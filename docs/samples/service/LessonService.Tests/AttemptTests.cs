using System.Text.Json.Nodes;
using Webhook.Messages;

namespace LessonService.Tests;

public sealed class AttemptTests
{
    private static readonly Attempt Sample =
        new("customer-1", "1", "Sample Sampleson", "Sales", "1000", "A Sample Lesson", 87.5m);

    [Fact]
    public void An_attempt_makes_a_valid_event() =>
        Assert.Null(EventCheck.Check(Sample.ToEvent("event-1", DateTimeOffset.UtcNow)).Fault);

    [Fact]
    public async Task Saving_an_attempt_sends_its_event()
    {
        await using var service = new TestService();

        using var response = await service.CreateClient().PostAsJsonAsync("/attempts", Sample);

        response.EnsureSuccessStatusCode();
        var sent = await service.Sender.WaitForEventAsync();
        var payload = JsonNode.Parse(sent.Payload.Span)!;
        Assert.Equal("customer-1", sent.SubscriptionId);
        Assert.Matches("^attempt-[0-9a-f]{32}$", sent.EventId);
        Assert.Equal(87.5m, (decimal?)payload["score_percent"]);
        Assert.Equal("Sales", (string?)payload["user"]!["custom_fields"]!["Department"]);
    }
}
