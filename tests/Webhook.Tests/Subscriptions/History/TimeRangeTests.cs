using System.Text.Json;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>A time range includes its start and excludes its end, so consecutive ranges contain each event once.</summary>
public sealed class TimeRangeTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Theory]
    [InlineData("delivered")]
    [InlineData("accepted")]
    [InlineData("completed")]
    public async Task A_search_includes_its_start_and_excludes_its_end_in_every_state(string by)
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var time = by == "completed" ? stored.CompletedAt : stored.At;

        // A search for a sequence number looks the event up instead of scanning.
        foreach (var (search, matches) in new[] { ("", 4), ("%231", 1), ("%232", 1), ("%233", 1), ("%234", 1) })
        {
            await AssertOnlyFoundFromAsync(time, matches, async (since, until) =>
            {
                var query = $"state=all&search={search}&by={by}&since={since:O}&until={until:O}";
                return (await _node.GetAsync($"{stored.Path}/events?{query}")).GetProperty("events").GetArrayLength();
            });
        }
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    public async Task A_replay_includes_its_start_and_excludes_its_end(bool onlyFiltered, int replayable)
    {
        var stored = await EventsInEveryState.StoreAsync(_node);

        await AssertOnlyFoundFromAsync(stored.At, replayable, async (since, until) =>
        {
            var body = JsonSerializer.Serialize(new { since, until, only_filtered = onlyFiltered, dry_run = true });
            return (await _node.OkAsync(HttpMethod.Post, $"{stored.Path}/replay", body)).GetProperty("queued").GetInt32();
        });
    }

    [Fact]
    public async Task A_learner_search_includes_its_start_and_excludes_its_end()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);

        await AssertOnlyFoundFromAsync(stored.At, 4, async (since, until) =>
        {
            var query = new { id = EventsInEveryState.LearnerId, subscription = stored.Id, since, until };
            var body = JsonSerializer.Serialize(query);
            return (await _node.OkAsync(HttpMethod.Post, "/v1/learners/search", body)).GetProperty("events").GetArrayLength();
        });
    }

    /// <summary>Counts the events in the seconds before, from and after <paramref name="time"/>.</summary>
    private static async Task AssertOnlyFoundFromAsync(
        DateTimeOffset time, int expected, Func<DateTime, DateTime, Task<int>> count)
    {
        var counts = new List<int>();
        for (var second = -1; second <= 1; second++)
        {
            counts.Add(await count(time.UtcDateTime.AddSeconds(second), time.UtcDateTime.AddSeconds(second + 1)));
        }

        Assert.Equal([0, expected, 0], counts);
    }
}
