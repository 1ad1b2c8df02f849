using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Gets events that only this node's memory may still have back into the database, without waiting for their subscriptions' next
/// writes. Runs on every node.
/// </summary>
internal sealed partial class FailoverRepair(
    StoppedActors stopped,
    DatabaseLosses losses,
    SubscriptionClient client,
    SubscriptionDirectory directory,
    ActorSystem system,
    IRequiredActor<SubscriptionActor> region,
    TimeProvider clock,
    ILogger<FailoverRepair> log
) : SweepService(Interval, clock)
{
    private const int MaxConcurrency = 32;

    /// <summary>Longer than sharding takes to restart the actors that it remembers.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private HashSet<UnverifiedState> _previous = [];

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        stopped.RemoveExpiredBackoffs(Clock.GetUtcNow());
        var states = stopped.States;
        var waiting = states.Where(_previous.Contains).ToList();
        _previous = [.. states];
        await Parallel.ForEachAsync(
            waiting, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken },
            ResolveAsync);
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // The children of the region's shards. Unlike a message through the region, this starts no actor.
        losses.Found += _ => system.ActorSelection(region.ActorRef.Path / "*" / "*").Tell(DatabaseLostRecords.Instance);
        return base.StartAsync(cancellationToken);
    }

    /// <summary>
    /// Starts the next incarnation, which sharding may have forgotten. On this node, it takes over the state before it replies.
    /// </summary>
    private async ValueTask ResolveAsync(UnverifiedState state, CancellationToken cancellationToken)
    {
        if (!stopped.Contains(state))
        {
            return;
        }

        // The journal may have lost the subscription's creation too.
        directory.Remember(state.SubscriptionId);
        var reply = await client.AskAsync(new GetSubscription(state.SubscriptionId), cancellationToken, Interval);
        if (reply.Rejection?.Reason == CommandError.Unavailable || !stopped.Contains(state))
        {
            return;
        }

        // A later generation may belong to another customer.
        if (reply.Value?.Generation != state.Snapshot.State.Generation)
        {
            LogReplaced(state.SubscriptionId);
            stopped.Remove(state);
        }
        else if (await TryResendAsync(state, cancellationToken))
        {
            stopped.Remove(state);
        }
    }

    private async Task<bool> TryResendAsync(UnverifiedState state, CancellationToken cancellationToken)
    {
        var (lost, rejected, isDone) = (0, 0, true);
        foreach (var accept in RecoveryRules.EventsToResend(state.SubscriptionId, state.Snapshot.State, state.StoppedAt))
        {
            var receipt = await client.SendAsync(accept, cancellationToken);
            lost += receipt is Accepted ? 1 : 0;
            if (receipt is Rejected { Reason: RejectReason.Overloaded } or Rejected { RetryAfter: not null })
            {
                isDone = false;
                break;
            }

            // Not retried: each retry would end the subscription's suspension, and send more POSTs to a failing endpoint.
            rejected += receipt is Rejected { Reason: RejectReason.OutboxFull } ? 1 : 0;
        }

        if (lost > 0)
        {
            LogResent(state.SubscriptionId, lost);
        }

        if (isDone && rejected > 0)
        {
            LogQueueFull(state.SubscriptionId, rejected);
        }

        return isDone;
    }

    [LoggerMessage(LogLevel.Warning, "Failed to restart stopped subscriptions; will retry: {Fault}")]
    protected override partial void LogFailure(string fault);

    [LoggerMessage(
        LogLevel.Warning,
        "Subscription {Subscription}: resent {Count} lost events from memory to the subscription's new node"
    )]
    private partial void LogResent(string subscription, int count);

    [LoggerMessage(
        LogLevel.Error,
        "Subscription {Subscription}: failed to resend {Count} lost events from memory, because its queue is full. Discarding "
            + "them; have senders resend its latest events once the queue has room"
    )]
    private partial void LogQueueFull(string subscription, int count);

    [LoggerMessage(
        LogLevel.Error,
        "Subscription {Subscription} moved to another node, where it is missing or has been recreated. Discarding this node's "
            + "copy; check its settings and have senders resend its latest events"
    )]
    private partial void LogReplaced(string subscription);
}
