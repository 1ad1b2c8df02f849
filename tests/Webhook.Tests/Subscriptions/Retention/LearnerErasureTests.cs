using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Retention;

public sealed class LearnerErasureTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Unreadable_subscription_is_reported_and_the_others_are_erased()
    {
        await using (var node = await ApiNode.StartAsync(_folder))
        {
            foreach (var id in new[] { "damaged", "sound" })
            {
                await node.CreateAsync(id, "https://example.com/hook");
                await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
                await node.SendAsync(id, "event-1");
                await node.SendAsync(id, "event-2");
            }

            await node.Services.GetRequiredService<Database>().WriteAsync(
                connection => connection.ExecuteAsync(
                    "UPDATE journal SET manifest = 'damaged' WHERE persistence_id = @id AND sequence_number = 2", new DataParameter("id", SubscriptionActor.PersistenceIdOf("damaged"))),
                CancellationToken.None);
        }

        await using var next = await ApiNode.StartAsync(_folder);
        var answer = await next.OkAsync(HttpMethod.Post, "/v1/erasures", """{"email":"sample@example.com"}""");
        Assert.Equal("damaged", Assert.Single(answer.GetProperty("unanswered").EnumerateArray()).GetString());
        var erased = answer.GetProperty("events").EnumerateArray().Select(e => $"{e.GetProperty("subscription")} {e.GetProperty("event_id")}");
        Assert.Equal(["damaged event-1", "damaged event-2", "sound event-1", "sound event-2"], erased.Order(StringComparer.Ordinal));
    }
}
