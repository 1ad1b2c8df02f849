using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary>Follows the check for lost records in <c>docs/receiver-reference.md</c>.</summary>
public sealed class WatermarkTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Heading = "Check for missing events";
    private const string Id = "overtaken-receiver";
    private const string Route = $"/v1/subscriptions/{Id}";

    [Fact]
    public async Task An_overtaken_request_has_a_lower_watermark_but_shows_neither_sign_of_a_loss()
    {
        using var overtaken = new ManualResetEventSlim();
        await using var endpoint = await ScriptedEndpoint.StartAsync(post =>
            post.WebhookId != "event-2" || overtaken.Wait(TimeSpan.FromMinutes(1)) ? 200 : 500);
        var settings = new { callback_url = endpoint.Url, max_in_flight = 2, pause = true };
        await shared.Node.OkAsync(HttpMethod.Put, Route, JsonSerializer.Serialize(settings));
        await SendAsync(1);
        await SendAsync(2);
        await shared.Node.OkAsync(HttpMethod.Post, $"{Route}/resume");
        await DeliveredAsync(1);
        await SendAsync(3);
        await DeliveredAsync(2);
        overtaken.Set();
        await DeliveredAsync(3);

        Assert.Equal([0, 1, 0], endpoint.All.Select(post => ReadNumber(post, "webhook-complete-until")));
        Assert.Empty(await FindReusedNumbersAsync(
            endpoint.All.Select(post => (post.WebhookId, ReadNumber(post, "webhook-sequence")))));

        await shared.Node.OkAsync(HttpMethod.Post, $"{Route}/test");
        Assert.Equal(3, ReadNumber(endpoint.All[^1], "webhook-complete-until"));
    }

    [Fact]
    public async Task The_query_lists_a_reused_number_but_not_an_event_that_was_resent_with_a_new_number() =>
        Assert.Equal([2], await FindReusedNumbersAsync([("a", 1), ("b", 2), ("c", 2), ("b", 3)]));

    private static async Task<List<long>> FindReusedNumbersAsync(IEnumerable<(string Id, long Number)> requests)
    {
        var table = GuideText.Samples(Heading)[0].Code;
        var values = string.Join(", ", requests.Select(request => $"('{request.Id}', {request.Number}, NULL)"));
        var query = Assert.Single(Regex.Matches(GuideText.Section(Heading).Text, "`(SELECT .+?)`")).Groups[1].Value;

        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync();
        await using var command = database.CreateCommand();
        command.CommandText = $"{table} INSERT INTO events VALUES {values}; {query}";
        await using var rows = await command.ExecuteReaderAsync();
        var numbers = new List<long>();
        while (await rows.ReadAsync())
        {
            numbers.Add(rows.GetInt64(0));
        }

        return numbers;
    }

    private static long ReadNumber(Received post, string header) =>
        long.Parse(post.Headers[header], CultureInfo.InvariantCulture);

    /// <summary>Each event has its own learner, because one learner's events are never in flight together.</summary>
    private Task<JsonElement> SendAsync(int number)
    {
        var payload = JsonNode.Parse(Repository.Read("docs", "lesson.json"))!;
        payload["user"]!["id"] = $"{number}";
        return shared.Node.OkAsync(HttpMethod.Post, $"{Route}/events", payload.ToJsonString(), $"event-{number}");
    }

    private Task<JsonElement> DeliveredAsync(int count) =>
        shared.Node.AwaitAsync(Id, view => view.GetProperty("delivered").GetInt32() == count, $"{count} events are delivered");
}
