using System.Collections.Concurrent;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Actors;

/// <summary>
/// The recently erased events, which actors check before each POST. After a database failover, an actor may recover or replay
/// such an event before its erasure has been repeated.
/// </summary>
public sealed class ErasedEvents
{
    private readonly ConcurrentDictionary<(string Subscription, EventKey Event), EraseLearnerEvents> _erasures = new();

    public void Add(EraseLearnerEvents erasure)
    {
        foreach (var key in erasure.Events)
        {
            _erasures[(erasure.SubscriptionId, key)] = erasure;
        }
    }

    public void Remove(EraseLearnerEvents erasure)
    {
        foreach (var key in erasure.Events)
        {
            _erasures.TryRemove(KeyValuePair.Create((erasure.SubscriptionId, key), erasure));
        }
    }

    /// <summary>Returns the erasure that removes <paramref name="queued"/> from its queue; null if there is none.</summary>
    public EraseLearnerEvents? Find(string subscriptionId, QueuedEvent queued) =>
        _erasures.TryGetValue((subscriptionId, new EventKey(queued.EventId, queued.AcceptedAt)), out var erasure)
        && erasure.Learner.IsIn(queued.Payload)
            ? erasure
            : null;
}
