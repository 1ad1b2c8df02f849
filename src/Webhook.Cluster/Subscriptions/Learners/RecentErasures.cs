using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// Repeats erasures after a database failover, for exactly the events and rejections that they erased. Every node learns of
/// erased events, because their subscription can be recovered anywhere.
/// </summary>
internal sealed class RecentErasures(
    ConfirmedChanges changes, ErasedEvents erased, SubscriptionClient client, RejectionTable rejections)
    : IRepeater<RecentErasures.EventErasure>, IRepeater<RecentErasures.RejectionErasure>
{
    public const string ActorName = "recent-erasures";

    /// <summary>An event's key and its place in <see cref="ErasedEvents"/>, without its id.</summary>
    private const int BytesPerEvent = 160;

    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(30);

    /// <summary>Has every member remember <paramref name="erasure"/>. Call this before sending it to the subscription.</summary>
    public void Announce(ActorSystem system, EraseLearnerEvents erasure)
    {
        if (erasure.Events.Count == 0)
        {
            return;
        }

        Remember(erasure);
        var cluster = Akka.Cluster.Cluster.Get(system);
        var peers = cluster.State.Members.Where(member =>
            member.Address != cluster.SelfAddress && member.Status != MemberStatus.Down);
        foreach (var peer in peers)
        {
            system.ActorSelection($"{peer.Address}/user/{ActorName}").Tell(erasure, ActorRefs.NoSender);
        }
    }

    public void Remember(EraseLearnerEvents erasure)
    {
        erased.Add(erasure);
        changes.Add(this, new EventErasure(erasure), erasure.Events.Sum(key => BytesPerEvent + (2 * key.EventId.Length)));
    }

    /// <summary>Call this before deleting the learner's rejections in one subscription.</summary>
    public void Remember(string subscriptionId, LearnerKey learner, IReadOnlyCollection<RejectedEvent> found)
    {
        List<string> eventIds = [.. found.Select(rejected => rejected.EventId ?? "").Distinct()];
        changes.Add(
            this, new RejectionErasure(subscriptionId, learner, eventIds, found.Max(rejected => rejected.At)),
            eventIds.Sum(id => BytesPerEvent + (2 * id.Length)));
    }

    void IRepeater<EventErasure>.Forget(EventErasure change) => erased.Remove(change.Command);

    async Task IRepeater<EventErasure>.RepeatAsync(IReadOnlyList<EventErasure> erasures, CancellationToken cancellationToken)
    {
        foreach (var erasure in erasures)
        {
            var startedAt = Stopwatch.GetTimestamp();
            var reply = await client.AskAsync(erasure.Command, cancellationToken, erasure.Timeout);
            // If the subscription's creation is lost, so are the payloads, and a state in memory has the erasure.
            if (reply.Rejection is null or { Reason: CommandError.NotFound })
            {
                erasure.Timeout = FirstTimeout;
                continue;
            }

            // Each request starts another scan of the journal, so a large subscription needs longer for a single one.
            if (Stopwatch.GetElapsedTime(startedAt) > erasure.Timeout * 0.9 && erasure.Timeout < MaxTimeout)
            {
                erasure.Timeout *= 2;
            }

            throw new TimeoutException($"Subscription {erasure.Command.SubscriptionId} has not confirmed an erasure.");
        }
    }

    async Task IRepeater<RejectionErasure>.RepeatAsync(
        IReadOnlyList<RejectionErasure> erasures, CancellationToken cancellationToken)
    {
        foreach (var (id, learner, eventIds, until) in erasures)
        {
            await rejections.EraseAgainAsync(id, learner, eventIds, until, cancellationToken);
        }
    }

    internal sealed class EventErasure(EraseLearnerEvents command)
    {
        public EraseLearnerEvents Command => command;

        public TimeSpan Timeout { get; set; } = FirstTimeout;
    }

    internal sealed record RejectionErasure(
        string SubscriptionId, LearnerKey Learner, IReadOnlyList<string> EventIds, DateTimeOffset Until);
}

/// <summary>Receives the erasures that other nodes announce.</summary>
internal sealed class RecentErasuresActor : ReceiveActor
{
    public RecentErasuresActor(RecentErasures erasures) => Receive<EraseLearnerEvents>(erasure => erasures.Remember(erasure));
}
