using System.Text;
using Webhook.Messages;

namespace Webhook.Tests.Ingestion;

public sealed class OptionalFieldTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Score_and_path_id_reach_the_endpoint_by_remoting_and_by_HTTP()
    {
        const string id = "optional-fields";
        const string payload = """
            {"user":{"id":"1","name":"N","email":""},"lesson":{"id":"2","title":"T"},"score":0.875,"score_percent":87.5,"completed_at":"2015-04-28T14:36:24Z","via_path_id":"20"}
            """;
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(id, endpoint.Url);
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = [shared.Node.Address] });
        var lesson = new LessonCompleted(
            id,
            "event-1",
            new User("1", "N", ""),
            new Lesson("2", "T"),
            new DateTimeOffset(2015, 4, 28, 14, 36, 24, TimeSpan.Zero))
        {
            Score = 0.875m,
            ScorePercent = 87.5m,
            ViaPathId = "20",
        };

        Assert.IsType<Accepted>(await sender.SendAsync(lesson));
        await shared.Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", payload, "event-2");

        await endpoint.CountAsync(2);
        Assert.All(endpoint.All, post => Assert.Equal(payload, Encoding.UTF8.GetString(post.Body)));
    }
}
