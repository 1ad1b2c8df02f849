using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Gets states that only this node's memory may still have back into the database, without waiting for their subscriptions' next
/// writes. Runs on every node.
/// </summary>
internal sealed partial class FailoverRepair(
    StoppedActors stopped,
    LostRecords lostRecords,
    RepairRounds rounds,
    SubscriptionClient client,
    SubscriptionDirectory directory,
    ActorSystem system,
    IRequiredActor<SubscriptionActor> region,
    TimeProvider clock,
    ILoggerFactory logs
) : SweepService(Interval, clock)
{
    private const int MaxConcurrency = 32;

    /// <summary>Keeps a query for event ids within a remoting frame.</summary>
    private const int IdsPerQuery = 500;

    /// <summary>Longer than sharding takes to restart the actors that it remembers.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    // Operators filter logs by the category that this class had when it was released.
    private readonly ILogger _log = logs.CreateLogger("Webhook.Cluster.Subscriptions.FailoverRepair");

    private HashSet<KeptState> _previous = [];

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        stopped.Changed.Trim(Clock.GetUtcNow());
        var states = stopped.States;
        var waiting = states.Where(_previous.Contains).Concat(stopped.Changed.Unchecked).ToList();
        _previous = [.. states];
        await Parallel.ForEachAsync(
            waiting, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken },
            (state, cancellation) => IsolateAsync(state.SubscriptionId, () => ResolveAsync(state, cancellation), cancellation));
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // The children of the region's shards. Unlike a message through the region, this starts no actor.
        rounds.Begun += () => system.ActorSelection(region.ActorRef.Path / "*" / "*").Tell(DatabaseLostRecords.Instance);
        return base.StartAsync(cancellationToken);
    }

    /// <summary>
    /// Starts the next incarnation, which sharding may have forgotten. On this node, it takes over the state before it replies.
    /// </summary>
    private async Task ResolveAsync(KeptState state, CancellationToken cancellationToken)
    {
        if (!stopped.Contains(state))
        {
            return;
        }

        var id = state.SubscriptionId;
        var round = rounds.Current;
        if (state.WasVerified && await IsStoredAsync(state))
        {
            state.Copy.SetChecked(round);
            return;
        }

        // The journal may have lost the subscription's creation too.
        directory.Remember(id);
        var view = await client.AskAsync(new GetSubscription(id), cancellationToken, Interval);
        if (view.Rejection?.Reason == CommandError.Unavailable || !stopped.Contains(state))
        {
            return;
        }

        if (state.WasVerified)
        {
            LogMoved(id);
            stopped.Forget(state, RepairRounds.Lost);
            return;
        }

        var position = await client.AskAsync(new GetGenerationStart(id), cancellationToken, Interval);
        if (position.Rejection?.Reason == CommandError.Unavailable)
        {
            return;
        }

        var decision = await lostRecords.RepairAsync(id, state.Snapshot, state.Lineage, position.Value?.Latest ?? 0);
        var isDone = decision.Action == RepairAction.None
            || (RepairRules.ReasonToDiscard(state.Snapshot.State, view.Value) is { } reason
                ? await TryDiscardAsync(state, reason, cancellationToken)
                : await TryResendAsync(state, cancellationToken));
        if (isDone)
        {
            stopped.Forget(state, decision.Action == RepairAction.None ? round : RepairRounds.Lost);
        }
    }

    /// <summary>Only compares, since a state that has another owner is never restored. Most states then need no actor.</summary>
    private async Task<bool> IsStoredAsync(KeptState state) =>
        await lostRecords.RepairAsync(state.SubscriptionId, state.Snapshot, state.Lineage, otherOwnerAt: long.MaxValue)
            is { Action: RepairAction.None };

    private async Task<bool> TryResendAsync(KeptState state, CancellationToken cancellationToken)
    {
        var (id, kept) = (state.SubscriptionId, state.Snapshot.State);
        var (resent, isDone) = (0, true);
        var rejected = new List<(RejectReason Reason, QueuedEvent Event)>();
        foreach (var queued in RepairRules.EventsToResend(kept, state.StoppedAt))
        {
            var receipt = await client.SendAsync(RepairRules.CreateResend(id, kept, queued), cancellationToken);
            resent += receipt is Accepted ? 1 : 0;
            if (receipt is Rejected { IsTemporary: true })
            {
                isDone = false;
                break;
            }

            // A full queue is not retried: each retry would end the suspension, and send more POSTs to a failing endpoint.
            if (receipt is Rejected final)
            {
                rejected.Add((final.Reason, queued));
            }
        }

        if (resent > 0)
        {
            LogResent(id, resent);
        }

        if (isDone)
        {
            foreach (var events in rejected.GroupBy(r => r.Reason, r => r.Event))
            {
                ReportDiscarded(id, $"the subscription rejected them as {events.Key}", [.. events]);
            }
        }

        return isDone;
    }

    /// <summary>Reports the events that the subscription lacks. Returns false if it did not reply.</summary>
    private async Task<bool> TryDiscardAsync(KeptState state, string reason, CancellationToken cancellationToken)
    {
        var lost = new List<QueuedEvent>();
        foreach (var events in RepairRules.EventsToResend(state.Snapshot.State, state.StoppedAt).Chunk(IdsPerQuery))
        {
            var query = new FindAcceptedEvents(state.SubscriptionId, [.. events.Select(e => e.EventId)]);
            var known = await client.AskAsync(query, cancellationToken, Interval);
            if (known.Rejection?.Reason == CommandError.Unavailable)
            {
                return false;
            }

            lost.AddRange(events.ExceptBy(known.Value?.EventIds ?? [], e => e.EventId, StringComparer.Ordinal));
        }

        ReportDiscarded(state.SubscriptionId, reason, lost);
        return true;
    }

    private void ReportDiscarded(string id, string reason, List<QueuedEvent> events)
    {
        var list = DiscardedEvents.Describe(events.Select(e => new DiscardedEvent(e.Number, e.EventId))) ?? "none";
        LogDiscarded(id, events.Count, reason, list);
    }

    [LoggerMessage(LogLevel.Warning, "Failed to restart stopped subscriptions; will retry: {Fault}")]
    protected override partial void LogFailure(string fault);

    [LoggerMessage(
        LogLevel.Warning,
        "Subscription {Subscription}: cannot restore recent changes, because it has moved to another node; check the settings"
    )]
    private partial void LogMoved(string subscription);

    [LoggerMessage(LogLevel.Warning, "Subscription {Subscription}: resent {Count} lost events from memory")]
    private partial void LogResent(string subscription, int count);

    [LoggerMessage(
        LogLevel.Error,
        "Subscription {Subscription}: discarding a state in memory with {Count} events that the database has lost, because "
            + "{Reason}. Check its settings, and have senders resend the events if they are still wanted. Events: {Events}"
    )]
    private partial void LogDiscarded(string subscription, int count, string reason, string events);
}
