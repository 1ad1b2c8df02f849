using System.Net;
using System.Text.Json;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.Retention;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>The shared node's queue holds five events, so the replay of a paused subscription stops after three.</summary>
public sealed class ReplayStatusTests(SharedNode shared) : IClassFixture<SharedNode>, IAsyncLifetime
{
    private const string AllTime = """{"since":"2000-01-01T00:00:00Z"}""";

    private readonly ApiNode _node = shared.Node;
    private readonly string _id = $"status-{Guid.NewGuid():N}";
    private ScriptedEndpoint _endpoint = null!;

    private string Path => $"/v1/subscriptions/{_id}";

    private ReplayTable Table => _node.Services.GetRequiredService<ReplayTable>();

    public async Task InitializeAsync() => _endpoint = await ScriptedEndpoint.StartAsync();

    public async Task DisposeAsync() => await _endpoint.DisposeAsync();

    [Fact]
    public async Task A_stopped_replay_continues_in_the_middle_of_a_record_without_repeating_an_event()
    {
        var replay = await StopAfterThreeAsync();
        await ResumeAsync();

        var reply = await _node.OkAsync(HttpMethod.Post, $"{replay}/continue");

        Assert.Equal("""{"queued":6,"not_found":[]}""", $"{reply}");
        Assert.Equal([("finished", 6)], await ListAsync());
        await _endpoint.CountAsync(6);
        Assert.Equal(["e1", "e2", "e3", "e4", "e5", "e6"], _endpoint.All.Select(post => post.WebhookId));
        Assert.Equal(HttpStatusCode.Conflict, (await _node.CallAsync(HttpMethod.Post, $"{replay}/continue")).Status);
    }

    [Fact]
    public async Task A_stopped_replay_outlasts_other_replays_until_it_is_dismissed()
    {
        var replay = await StopAfterThreeAsync();
        await ResumeAsync();

        await _node.OkAsync(HttpMethod.Post, $"{Path}/replay", """{"events":["e1"]}""");
        await _node.OkAsync(
            HttpMethod.Post, $"{Path}/replay", """{"since":"2000-01-01T00:00:00Z","until":"2001-01-01T00:00:00Z"}""");

        Assert.Equal([("finished", 0), ("stopped", 3)], await ListAsync());
        await _node.OkAsync(HttpMethod.Delete, replay);
        Assert.Equal([("finished", 0)], await ListAsync());
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Delete, replay)).Status);
    }

    [Theory]
    [InlineData("POST", "/continue")]
    [InlineData("DELETE", "")]
    public async Task A_stopped_replay_is_a_problem_until_it_is_continued_or_dismissed(string method, string action)
    {
        var replay = await StopAfterThreeAsync();
        await ResumeAsync();

        Assert.Equal("replay_stopped", await ReadStatusAsync());
        await Eventually.TrueAsync(async () => await ReadListedStatusAsync() == "replay_stopped", "the list has the problem");

        await _node.OkAsync(new HttpMethod(method), replay + action);

        Assert.Equal("healthy", await ReadStatusAsync());
        Assert.Null(await ReadListedStatusAsync());

        async Task<string?> ReadListedStatusAsync() =>
            (await _node.GetAsync("/v1/subscriptions?problem=replay_stopped")).GetProperty("subscriptions").EnumerateArray()
                .Where(row => row.GetProperty("id").ValueEquals(_id)).Select(row => $"{row.GetProperty("status")}")
                .SingleOrDefault();
    }

    [Fact]
    public async Task A_new_replay_that_covers_the_rest_replaces_a_stopped_replay()
    {
        await StopAfterThreeAsync();
        await ResumeAsync();

        await _node.OkAsync(HttpMethod.Post, $"{Path}/replay", AllTime);

        Assert.Equal([("finished", 6)], await ListAsync());
    }

    [Fact]
    public async Task A_cancellation_ends_a_replay_for_good_although_its_row_is_unchanged()
    {
        var replay = await StopAfterThreeAsync();

        await _node.OkAsync(HttpMethod.Delete, Path);
        Assert.Empty(await ListAsync());
        await _node.CreateAsync(_id, _endpoint.Url);

        Assert.Single(await Table.ListAsync(_id, default));
        Assert.Empty(await ListAsync());
        Assert.Equal("healthy", await ReadStatusAsync());
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Post, $"{replay}/continue")).Status);
    }

    [Fact]
    public async Task A_running_replay_queues_nothing_after_a_cancellation_and_a_reactivation()
    {
        await StoreAsync(_node, 6);
        var client = OvertakenClient.Create<ReplayDeliveredEvent>(_node, async () =>
        {
            await _node.OkAsync(HttpMethod.Delete, Path);
            await _node.CreateAsync(_id, _endpoint.Url);
        });

        var reply = await ReplayThroughAsync(_node, client);

        Assert.Equal(ReplayRules.Ended, reply.Rejection);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replay_is_interrupted_if_its_node_is_gone_or_no_longer_runs_it(bool isGone)
    {
        await StopAfterThreeAsync();
        var row = Assert.Single(await Table.ListAsync(_id, default));

        await Table.TrySaveAsync(row with { State = "running", Run = 2, NodeUid = isGone ? row.NodeUid + 1 : row.NodeUid });

        Assert.Equal([("interrupted", 3)], await ListAsync());
    }

    [Fact]
    public async Task Continuing_leaves_out_an_event_that_was_erased_since()
    {
        var replay = await StopAfterThreeAsync();
        await ResumeAsync();
        await EraseAsync(_node, 5);

        var reply = await _node.OkAsync(HttpMethod.Post, $"{replay}/continue");

        Assert.Equal("""{"queued":5,"not_found":[]}""", $"{reply}");
        await _endpoint.CountAsync(5);
        Assert.Equal(["e1", "e2", "e3", "e4", "e6"], _endpoint.All.Select(post => post.WebhookId));
    }

    [Fact]
    public async Task Continuing_counts_only_the_rest_as_expired()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:OutboxLimit=5");
        await StoreAsync(node, 7, inOneRecord: false, hoursAgo: 100);
        await node.CallAsync(HttpMethod.Post, $"{Path}/replay", AllTime);
        var id = (await node.GetAsync($"{Path}/replays")).GetProperty("replays")[0].GetProperty("id");
        await node.OkAsync(HttpMethod.Post, $"{Path}/resume");
        await node.AwaitAsync(_id, view => view.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");
        await LaterSweep.RunAsync(node, TimeSpan.FromDays(5));

        var reply = await node.OkAsync(HttpMethod.Post, $"{Path}/replays/{id}/continue");

        Assert.Equal((3, 4), (reply.GetProperty("queued").GetInt32(), reply.GetProperty("expired").GetInt32()));
    }

    [Fact]
    public async Task An_erasure_costs_one_batch_a_second_try_and_its_events_are_not_counted_as_expired()
    {
        await using var node = await ApiNode.StartAsync();
        await StoreAsync(node, 250, inOneRecord: false);
        List<ReplayDeliveredEvent> sent = [];
        // The replay has read the payload of event 50 by then, but not that of event 240.
        var client = UnansweredClient.Through(
            node, region => Props.Create(() => new Recorder(region, sent, () => EraseAsync(node, 50, 240))));

        var reply = await ReplayThroughAsync(node, client);

        Assert.Equal((248, 0), (reply.Value!.Queued, reply.Value.Expired));
        Assert.InRange(sent.Count, 248, 248 + 32);
    }

    [Fact]
    public async Task The_command_shows_continues_and_dismisses_a_replay()
    {
        var id = (await StopAfterThreeAsync()).Split('/')[^1];

        Assert.Matches($"(?s){id}.*stopped.*paused", await RunAsync());
        await ResumeAsync();
        Assert.Matches("queued +6", await RunAsync("--continue", id));
        Assert.Contains("dismissed", await RunAsync("--dismiss", id), StringComparison.Ordinal);
        Assert.Empty(await ListAsync());

        async Task<string> RunAsync(params string[] options)
        {
            var (code, output, _) = await CommandRunner.RunAsync(
                ["subscription", "replays", _id, .. options, "--url", $"{_node.Http.BaseAddress}"]);
            Assert.Equal(0, code);
            return output;
        }
    }

    private Task<Result<Replayed>> ReplayThroughAsync(ApiNode node, SubscriptionClient client)
    {
        var replayer = ActivatorUtilities.CreateInstance<Replayer>(node.Services, client);
        replayer.MaxWait = TimeSpan.FromMinutes(1);
        return replayer.BetweenAsync(_id, new(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue), default);
    }

    /// <summary>Stores a paused subscription that has delivered its events.</summary>
    private async Task StoreAsync(ApiNode node, int count, bool inOneRecord = true, int hoursAgo = 1)
    {
        using var journal = new SimulatedJournal(node.Services.GetRequiredService<Database>(), _id);
        journal.Now = DateTimeOffset.UtcNow.AddHours(-hoursAgo);
        journal.Write(new SettingsChanged(new SubscriptionSettings(_endpoint.Url, null, 1, null, null, null), journal.Now, true));
        journal.Write(new SubscriptionPaused(journal.Now));
        while (journal.State.LastNumber < count)
        {
            journal.Now += TimeSpan.FromSeconds(1);
            journal.Deliver(journal.Accept(inOneRecord ? count : 1));
        }

        await journal.FlushAsync();
    }

    private async Task EraseAsync(ApiNode node, params int[] numbers)
    {
        foreach (var number in numbers)
        {
            var erase = new EraseLearnerEvents(_id, new(null, $"learner-{number}"), [new($"e{number}", null)]);
            Assert.False((await node.Services.GetRequiredService<SubscriptionClient>().AskAsync(erase, default)).IsRejected);
        }
    }

    /// <summary>Returns the replay's path.</summary>
    private async Task<string> StopAfterThreeAsync()
    {
        await StoreAsync(_node, 6);
        await _node.CallAsync(HttpMethod.Post, $"{Path}/replay", AllTime);
        Assert.Equal([("stopped", 3)], await ListAsync());
        return $"{Path}/replays/{(await ReadAsync())[0].GetProperty("id")}";
    }

    private async Task ResumeAsync()
    {
        await _node.OkAsync(HttpMethod.Post, $"{Path}/resume");
        await _node.AwaitAsync(_id, view => view.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");
    }

    private async Task<string> ReadStatusAsync() => $"{(await _node.GetAsync(Path)).GetProperty("status")}";

    private async Task<JsonElement> ReadAsync() => (await _node.GetAsync($"{Path}/replays")).GetProperty("replays");

    private async Task<List<(string State, int Queued)>> ListAsync() =>
        [.. (await ReadAsync()).EnumerateArray().Select(r => ($"{r.GetProperty("state")}", r.GetProperty("queued").GetInt32()))];

    /// <summary>Records the replay commands, and runs an action before the first.</summary>
    private sealed class Recorder : ReceiveActor
    {
        public Recorder(IActorRef region, List<ReplayDeliveredEvent> sent, Func<Task> beforeFirst)
        {
            ReceiveAsync<ReplayDeliveredEvent>(async command =>
            {
                sent.Add(command);
                await (sent.Count == 1 ? beforeFirst() : Task.CompletedTask);
                region.Forward(command);
            });
            ReceiveAny(region.Forward);
        }
    }
}
