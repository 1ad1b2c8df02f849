using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Tests.Subscriptions.Retention;

namespace Webhook.Tests.Subscriptions.History;

[Trait("Category", "Gate")]
public sealed class EventCounterTests
{
    private const string Id = "counted-1";

    [Fact]
    public async Task Counts_are_exact_before_and_after_the_neighbours_of_parked_events_are_summarized()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(r => r.WebhookId.StartsWith("bad", StringComparison.Ordinal) ? 422 : 200);
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Interval=00:00:00.2", "--Webhook:Delivery:Retries=0");
        List<DateTimeOffset> boundaries = [DateTimeOffset.UtcNow.AddDays(-200), DateTimeOffset.UtcNow.AddDays(-1)];
        await node.CreateAsync(Id, endpoint.Url);
        string[][] periods = [[], ["a", "bad-1", "b"], [], ["bad-2"], ["c", "d", "e", "f"], ["bad-3", "g"], []];
        foreach (var period in periods)
        {
            foreach (var eventId in period)
            {
                await node.SendAsync(Id, eventId);
                if (!eventId.StartsWith("bad", StringComparison.Ordinal))
                {
                    // Parking needs a delivery after the refusal, so later good events must not be used up as probes.
                    await node.AwaitAsync(Id, v => v.GetProperty("undelivered").GetInt32() == 0, $"{eventId} is delivered");
                }
            }

            // Summaries keep whole milliseconds.
            boundaries.Add(DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 1));
            await Eventually.TrueAsync(() => DateTimeOffset.UtcNow > boundaries[^1], "the next period has begun");
        }

        await node.AwaitAsync(Id, v => v.GetProperty("delivered").GetInt32() == 7 && v.GetProperty("parked").GetInt32() == 3, "all are done");
        await AssertCountsAsync();
        await LaterSweep.RunAsync(node, TimeSpan.FromDays(5));
        await AssertCountsAsync();

        async Task AssertCountsAsync()
        {
            var counts = await node.Services.GetRequiredService<EventCounter>().CountAsync(Id, boundaries, default);
            Assert.Equal(periods.Select(period => (long)period.Length), counts.Value!.Select(count => count.Events));
        }
    }
}
