using System.Net;
using System.Text;
using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Tests.Api;

/// <summary>A relay stopped on Friday, 2 January 2026, and sends that day's results only now.</summary>
public sealed class EventTimeApiTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string OnFriday = "since=2026-01-02T00:00:00Z&until=2026-01-03T00:00:00Z";

    private static readonly DateTimeOffset Friday = new(2026, 1, 2, 15, 0, 0, TimeSpan.Zero);

    private readonly string _id = $"times-{Guid.NewGuid():N}";

    private ApiNode Node => shared.Node;

    private string Path => $"/v1/subscriptions/{_id}";

    [Fact]
    public async Task Completion_dates_find_results_that_were_sent_late_in_every_state()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var settings = new { callback_url = endpoint.Url, filter = "lesson.id != 'filtered'" };
        await Node.OkAsync(HttpMethod.Put, Path, JsonSerializer.Serialize(settings));
        await SendAsync("delivered", Friday);
        await SendAsync("filtered", Friday);
        await SendAsync("thursday", Friday.AddDays(-1));
        await Node.AwaitAsync(_id, view => view.GetProperty("delivered").GetInt32() == 2, "two events are delivered");
        await Node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await SendAsync("queued", Friday);
        await SendAsync("saturday", Friday.AddDays(1));

        Assert.Equal(["delivered", "filtered", "queued"], await ListAsync($"{OnFriday}&by=Completed"));
        Assert.Equal(["delivered"], await ListAsync($"{OnFriday}&by=completed&search=%231"));
        Assert.Empty(await ListAsync($"{OnFriday}&by=accepted"));
        Assert.Empty(await ListAsync(OnFriday));

        string[] command =
        [
            "event", "list", _id, "--since", "2026-01-02T00:00:00Z", "--until", "2026-01-03T00:00:00Z",
            "--url", $"{Node.Http.BaseAddress}",
        ];
        var byDelivery = await CommandRunner.RunAsync(command);
        Assert.Contains("--by completed", byDelivery.Output + byDelivery.Error, StringComparison.Ordinal);
        var byCompletion = await CommandRunner.RunAsync([.. command, "--by", "completed"]);
        Assert.Contains("queued", byCompletion.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "--since", "4d")]
    [InlineData(true, "--until", "1d")]
    [InlineData(true, "--since", "4d", "--state", "filtered")]
    [InlineData(false, "--since", "4d", "--state", "parked")]
    [InlineData(false, "--since", "2d", "--until", "1d")]
    [InlineData(false)]
    public async Task The_CLI_mentions_retention_only_if_the_dates_reach_expired_events(bool isMentioned, params string[] options)
    {
        await Node.CreateAsync(_id, "https://example.com/hook");

        var (code, output, error) = await CommandRunner.RunAsync(
            ["event", "list", _id, .. options, "--url", $"{Node.Http.BaseAddress}"]);

        Assert.Equal((0, isMentioned), (code, (output + error).Contains("expired", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_completion_in_the_future_counts_as_the_time_of_acceptance()
    {
        await Node.CreateAsync(_id, "https://example.com/hook");
        await Node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await SendAsync("future", DateTimeOffset.UtcNow.AddDays(2));

        Assert.Equal(["future"], await ListAsync($"until={DateTime.UtcNow.AddDays(1):O}&by=completed"));
    }

    [Fact]
    public async Task An_unknown_time_is_rejected()
    {
        var (status, problem) = await Node.CallAsync(HttpMethod.Get, $"{Path}/events?by=sent");

        Assert.Equal((HttpStatusCode.UnprocessableEntity, "by"), (status, problem.GetProperty("field").GetString()));
    }

    private Task<JsonElement> SendAsync(string eventId, DateTimeOffset completedAt)
    {
        var lesson = Lessons.Sample(_id, eventId) with { Lesson = new Lesson(eventId, "A lesson"), CompletedAt = completedAt };
        return Node.OkAsync(HttpMethod.Post, $"{Path}/events", Encoding.UTF8.GetString(LessonPayload.Render(lesson)), eventId);
    }

    private async Task<IEnumerable<string?>> ListAsync(string query) =>
        (await Node.GetAsync($"{Path}/events?state=all&{query}")).GetProperty("events").EnumerateArray()
            .Select(e => e.GetProperty("event_id").GetString())
            .Order(StringComparer.Ordinal);
}
