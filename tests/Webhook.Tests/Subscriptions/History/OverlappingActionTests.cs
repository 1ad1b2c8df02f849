using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>Another action lands between the steps of a replay, a drop, a search or an erasure.</summary>
public sealed class OverlappingActionTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private static readonly LearnerKey Learner = new(null, EventsInEveryState.LearnerId);
    private static readonly ReplayRange AllTime = new(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue);

    private readonly ApiNode _node = shared.Node;

    private SubscriptionClient Client => _node.Services.GetRequiredService<SubscriptionClient>();

    [Fact]
    public async Task Dropping_parked_events_keeps_an_event_that_is_replayed_meanwhile()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var client = OvertakenClient.Create<DropEvent>(_node, () => ReplayAsync(stored, "parked"));

        var reply = await new EventDropper(client, stored.Id).DropParkedAsync(eventIds: null, default);

        Assert.Equal(0, reply.Value!.Dropped);
        Assert.Equal(["undelivered", "parked"], await ListQueuedAsync(stored));
    }

    [Fact]
    public async Task A_sequence_number_finds_a_parked_event_that_is_replayed_meanwhile()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var client = OvertakenClient.Create<GetHeldEvents>(_node, () => ReplayAsync(stored, "parked"), query => query.Parked);

        var found = await EventResolver.FindHeldAsync(client, stored.Id, "#3", default);

        Assert.Equal("parked", found.Value?.EventId);
    }

    [Fact]
    public async Task A_replay_does_not_bring_back_an_event_that_is_dropped_meanwhile()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var replayer = Overtaken<Replayer, ReplayDeliveredEvent>(async () =>
        {
            await ReplayAsync(stored, "delivered");
            await _node.OkAsync(HttpMethod.Delete, $"{stored.Path}/events/delivered");
        });

        var reply = await replayer.ByIdAsync(stored.Id, ["delivered", "filtered"], default);

        Assert.Equal(["delivered"], reply.Value!.NotFound);
        Assert.Equal(["undelivered", "filtered"], await ListQueuedAsync(stored));
    }

    [Fact]
    public async Task A_replay_leaves_out_an_event_that_is_erased_meanwhile_and_queues_the_rest()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var replayer = Overtaken<Replayer, ReplayDeliveredEvent>(
            () => Client.AskAsync(new EraseLearnerEvents(stored.Id, Learner, [new("delivered", stored.At)]), default));
        replayer.MaxWait = TimeSpan.FromMinutes(1);

        var reply = await replayer.BetweenAsync(stored.Id, AllTime, default);

        Assert.Equal(2, reply.Value?.Queued);
        Assert.Equal(["undelivered", "parked", "filtered"], await ListQueuedAsync(stored));
    }

    [Fact]
    public async Task A_replay_queues_nothing_after_a_reactivation_has_discarded_its_events()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var replayer = Overtaken<Replayer, ReplayDeliveredEvent>(async () =>
        {
            var url = (await _node.OkAsync(HttpMethod.Delete, stored.Path)).GetProperty("callback_url");
            await _node.OkAsync(HttpMethod.Put, $"{stored.Path}?discard=true", $$"""{"callback_url":"{{url}}"}""");
        });

        var reply = await replayer.ByIdAsync(stored.Id, ["delivered"], default);

        Assert.Equal(CommandError.Conflict, reply.Rejection?.Reason);
        Assert.Empty(await ListQueuedAsync(stored));
    }

    [Fact]
    public async Task A_replay_counts_the_events_that_a_sweep_deletes_ahead_of_it_as_expired()
    {
        const string id = "swept";
        // The shared node's queue is too small for the events that the replay has read before the sweep.
        await using var node = await ApiNode.StartAsync();
        using var journal = new SimulatedJournal(node.Services.GetRequiredService<Database>(), id);
        journal.Now = DateTimeOffset.UtcNow.AddHours(-1);
        journal.Write(new SubscriptionPaused(journal.Now));
        // More deliveries than the replay reads with one statement.
        for (var i = 0; i < 150; i++)
        {
            journal.Deliver(journal.Accept(1));
        }

        await journal.FlushAsync();
        var direct = node.Services.GetRequiredService<SubscriptionClient>();
        var client = OvertakenClient.Create<ReplayDeliveredEvent>(
            node, () => direct.AskAsync(new DeleteExpired(id, DateTimeOffset.UtcNow.AddDays(1)), default));
        var replayer = ActivatorUtilities.CreateInstance<Replayer>(node.Services, client, new LaterClock(TimeSpan.FromDays(5)));
        replayer.MaxWait = TimeSpan.FromMinutes(1);
        var range = AllTime with { Since = journal.Now.AddMinutes(-1) };

        var reply = await replayer.BetweenAsync(id, range, default);

        Assert.InRange(reply.Value!.Queued, 1, 149);
        Assert.Equal(150 - reply.Value.Queued, reply.Value.Expired);
    }

    [Fact]
    public async Task An_erasure_leaves_no_trace_of_an_event_that_is_dropped_meanwhile()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var client = OvertakenClient.Create<EraseLearnerEvents>(
            _node, () => _node.OkAsync(HttpMethod.Delete, $"{stored.Path}/events/parked"));
        var erasure = ActivatorUtilities.CreateInstance<LearnerErasure>(_node.Services, client, TimeSpan.FromMinutes(1));

        var page = await erasure.RunAsync(Learner, stored.Id, after: null, isDryRun: false, _ => Task.CompletedTask, default);

        Assert.Equal((4, 0, null), (page.Value!.Events.Count, page.Value.Unanswered.Count, page.Value.Next));
        Assert.Empty(await FindAsync(Learner, stored.Id));
    }

    [Fact]
    public async Task An_event_whose_write_is_not_confirmed_yet_is_not_reported_as_removed()
    {
        var id = $"unconfirmed-{Guid.NewGuid():N}";
        using var journal = new SimulatedJournal(_node.Services.GetRequiredService<Database>(), id);
        await journal.FlushAsync();
        await _node.GetAsync($"/v1/subscriptions/{id}");
        // The subscription is loaded, so it does not know this record.
        journal.Accept(1);
        await journal.FlushAsync();
        var learner = new LearnerKey(null, "learner-1");

        var erasure = await _node.Services.GetRequiredService<LearnerErasure>()
            .RunAsync(learner, id, after: null, isDryRun: true, _ => Task.CompletedTask, default);

        Assert.Equal("unknown", Assert.Single(erasure.Value!.Events).State);
        Assert.Equal("unknown", Assert.Single(await FindAsync(learner, id)).State);
    }

    [Fact]
    public async Task A_search_an_erasure_and_a_statement_agree_on_a_delivery_that_a_failover_has_lost()
    {
        var id = $"restored-{Guid.NewGuid():N}";
        using var journal = new SimulatedJournal(_node.Services.GetRequiredService<Database>(), id);
        journal.Now = DateTimeOffset.UtcNow;
        var accepted = journal.Accept(1);
        var highest = journal.State.LastRecord;
        journal.Deliver(accepted);
        await journal.FailOverAsync(highest);
        await journal.SaveSnapshotAsync();
        var learner = new LearnerKey(null, "learner-1");

        var found = Assert.Single(await FindAsync(learner, id));
        var erasure = await _node.Services.GetRequiredService<LearnerErasure>()
            .RunAsync(learner, id, after: null, isDryRun: true, _ => Task.CompletedTask, default);
        var line = Assert.Single(await journal.ReadStatementAsync(SimulatedJournal.Start, journal.Now.AddDays(1)));

        Assert.Equal(("unknown", "unknown", "unknown"), (found.State, Assert.Single(erasure.Value!.Events).State, line.State));
        Assert.Contains("failover", found.Reason, StringComparison.Ordinal);
    }

    private TService Overtaken<TService, TMessage>(Func<Task> action) =>
        ActivatorUtilities.CreateInstance<TService>(_node.Services, OvertakenClient.Create<TMessage>(_node, action));

    private async Task ReplayAsync(EventsInEveryState stored, string eventId) =>
        await _node.OkAsync(HttpMethod.Post, $"{stored.Path}/replay", $$"""{"events":["{{eventId}}"]}""");

    private async Task<IEnumerable<string>> ListQueuedAsync(EventsInEveryState stored)
    {
        var reply = await Client.GetHeldEventsAsync(new GetHeldEvents(stored.Id, Parked: false, After: 0, 10), default);
        return reply.Value!.Events.Select(e => e.EventId);
    }

    private async Task<IReadOnlyList<LearnerEvent>> FindAsync(LearnerKey learner, string id)
    {
        var query = new LearnerQuery(learner) { Subscription = id };
        return (await _node.Services.GetRequiredService<LearnerFinder>().FindAsync(query, null, default)).Value!.Events;
    }
}
