using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>Nodes go away during a replay. The payloads are large, so half of a queue holds fewer than half of them.</summary>
[Collection(nameof(SharedCluster))]
public sealed class InterruptedReplayTests(NodeTrio trio) : IAsyncLifetime
{
    private const int Events = 300;

    private readonly string _id = $"replay-{Guid.NewGuid():N}";
    private ScriptedEndpoint _endpoint = null!;
    private volatile bool _isSlow;

    private string Path => $"/v1/subscriptions/{_id}";

    public async Task InitializeAsync() => _endpoint = await ScriptedEndpoint.StartAsync();

    public async Task DisposeAsync() => await _endpoint.DisposeAsync();

    [Fact]
    public async Task A_replay_whose_node_is_killed_is_interrupted_and_another_node_continues_it()
    {
        var (host, replaying) = await StartReplayAsync();
        await Eventually.TrueAsync(
            async () => (await ReadAsync(host)).GetProperty("queued").GetInt32() > 100, "the progress is stored");
        Assert.Equal("running", (await ReadAsync(host)).GetProperty("state").GetString());
        using var second = await host.Api.PostAsJsonAsync($"{Path}/replay", new { since = DateTimeOffset.UnixEpoch });
        Assert.Equal(409, (int)second.StatusCode);

        replaying.Kill();
        _isSlow = false;

        await AwaitStateAsync(host, "interrupted");
        Assert.InRange(_endpoint.All.Count, Events, (2 * Events) - 1);
        await host.CommandAsync(_id, $"replays/{(await ReadAsync(host)).GetProperty("id")}/continue");
        await AssertFinishedAsync(host);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replay_goes_on_soon_after_its_subscription_has_moved(bool isKilled)
    {
        var (host, replaying) = await StartReplayAsync();

        if (isKilled)
        {
            host.Kill();
        }
        else
        {
            host.Terminate();
        }

        _isSlow = false;
        await AssertFinishedAsync(replaying);
        await host.ExitedAsync();
    }

    private async Task<(NodeProcess Host, NodeProcess Replaying)> StartReplayAsync()
    {
        await trio.MakeWholeAsync();
        _endpoint.Answer = _ =>
        {
            Thread.Sleep(_isSlow ? 200 : 0);
            return 200;
        };
        await trio.Oldest.CreateSubscriptionAsync(_id, _endpoint.UrlOf(_id));
        var payload = new
        {
            user = new { id = "1", name = "Ann", custom_fields = new { essay = new string('x', 60_000) } },
            lesson = new { id = "1", title = "Safety" },
            completed_at = "2026-01-01T00:00:00Z",
        };
        foreach (var numbers in Enumerable.Range(1, Events).Chunk(15))
        {
            var events = numbers.Select(number => new { subscription = _id, event_id = $"e{number}", payload });
            using var sent = await trio.Oldest.Api.PostAsJsonAsync("/v1/events", new { events });
            sent.EnsureSuccessStatusCode();
            await _endpoint.CountAsync(numbers[^1]);
        }

        var address = (await trio.Oldest.ReadSubscriptionAsync(_id)).GetProperty("node").GetString();
        var replaying = trio.Nodes.First(node => node.ContactPoint != address && node != trio.Oldest);
        _isSlow = true;
        using var response = await replaying.Api.PostAsJsonAsync($"{Path}/replay", new { since = DateTimeOffset.UnixEpoch });
        Assert.Contains("has_more", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        return (trio.Nodes.Single(node => node.ContactPoint == address), replaying);
    }

    private async Task AssertFinishedAsync(NodeProcess asked)
    {
        await AwaitStateAsync(asked, "finished");
        var status = await ReadAsync(asked);
        Assert.Equal(Events, status.GetProperty("queued").GetInt32() + status.GetProperty("already_queued").GetInt32());
        await Eventually.TrueAsync(
            () => Enumerable.Range(1, Events).All(number => _endpoint.TimesOf(_id, $"e{number}") >= 2), "all arrive again");
        Assert.InRange(_endpoint.All.Count, 2 * Events, (2 * Events) + 50);
    }

    /// <summary>Waits for less than the two minutes in which a lost command times out.</summary>
    private Task AwaitStateAsync(NodeProcess asked, string state) => Eventually.TrueAsync(
        async () =>
        {
            using var response = await asked.Api.GetAsync(new Uri($"{Path}/replays", UriKind.Relative));
            return (await response.Content.ReadAsStringAsync()).Contains($"\"state\":\"{state}\"", StringComparison.Ordinal);
        },
        $"the replay is {state}", seconds: 90);

    private async Task<JsonElement> ReadAsync(NodeProcess asked) =>
        (await asked.Api.GetFromJsonAsync<JsonElement>($"{Path}/replays")).GetProperty("replays")[0];
}
