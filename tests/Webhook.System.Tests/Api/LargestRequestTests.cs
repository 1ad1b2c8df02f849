using System.Net;
using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Api;

/// <summary>Requests at the documented limits must also fit into the remoting frames between nodes.</summary>
[Collection(nameof(SharedCluster))]
public sealed class LargestRequestTests(NodeTrio trio)
{
    [Fact]
    public async Task A_thousand_of_the_longest_ids_are_sent_replayed_dropped_and_resolved_through_another_node()
    {
        var id = "longest-ids".PadRight(128, 'x');
        var node = await CreateOnAnotherNodeAsync(id);
        var payload = JsonSerializer.Deserialize<JsonElement>(Repository.Read("docs", "lesson.json"));
        var events = Enumerable.Range(0, 1_000).Select(number => $"{number}".PadRight(128, 'x')).ToList();
        var batch = events.Select(eventId => new { subscription = id, event_id = eventId, payload });
        await PostAsync(node, "/v1/events", new { events = batch });

        var replayed = await PostAsync(node, $"/v1/subscriptions/{id}/replay", new { events });
        var dropped = await PostAsync(node, $"/v1/subscriptions/{id}/drop", new { events });
        var resolved = await PostAsync(node, $"/v1/subscriptions/{id}/rejections/resolve", new { events });

        Assert.Equal(events.Count, replayed.GetProperty("already_queued").GetInt32());
        Assert.Equal(events.Count, dropped.GetProperty("dropped").GetInt32());
        Assert.Equal(events.Count, resolved.GetProperty("not_found").GetArrayLength());
    }

    [Theory]
    [InlineData(8_000, HttpStatusCode.OK)]
    [InlineData(300_000, HttpStatusCode.UnprocessableEntity)]
    public async Task An_oversized_id_does_not_time_out(int length, HttpStatusCode status)
    {
        var node = await CreateOnAnotherNodeAsync("oversized-id");
        string[] events = [new('x', length)];

        using var response = await node.Api.PostAsJsonAsync("/v1/subscriptions/oversized-id/replay", new { events });

        Assert.Equal(status, response.StatusCode);
    }

    [Fact]
    public async Task The_longest_settings_are_saved_together_through_another_node()
    {
        var node = await CreateOnAnotherNodeAsync("longest-settings");
        var value = new string('x', 4_096);
        var settings = new
        {
            callback_url = "http://127.0.0.1/".PadRight(2_048, 'x'),
            authorization = value,
            headers = Enumerable.Range(0, 10).ToDictionary(number => $"X-{number}".PadRight(128, 'x'), _ => value),
            filter = "user.id != '".PadRight(4_095, 'x') + "'",
            transformation = "{text: '".PadRight(4_094, 'x') + "'}",
        };

        using var response = await node.Api.PutAsJsonAsync("/v1/subscriptions/longest-settings", settings);

        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task<JsonElement> PostAsync(NodeProcess node, string path, object body)
    {
        using var response = await node.Api.PostAsJsonAsync(path, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonSerializer.Deserialize<JsonElement>(text);
    }

    /// <summary>Creates a paused subscription, and returns a node that does not host it.</summary>
    private async Task<NodeProcess> CreateOnAnotherNodeAsync(string id)
    {
        await trio.MakeWholeAsync();
        await trio.Oldest.CreateSubscriptionAsync(id, "http://127.0.0.1/never-called");
        await trio.Oldest.CommandAsync(id, "pause");
        var host = (await trio.Oldest.ReadSubscriptionAsync(id)).GetProperty("node").GetString();
        return trio.Nodes.First(node => node.ContactPoint != host);
    }
}
