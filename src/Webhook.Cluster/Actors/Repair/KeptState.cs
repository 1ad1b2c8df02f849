using Webhook.Cluster.Repair;
using Webhook.Domain;

namespace Webhook.Cluster.Actors;

/// <summary>The last durable state of a stopped actor, which the database may partly lack after a failover.</summary>
public sealed class KeptState(string subscriptionId, SubscriptionSnapshot snapshot, Lineage lineage, DateTimeOffset stoppedAt)
{
    public string SubscriptionId => subscriptionId;

    public SubscriptionSnapshot Snapshot => snapshot;

    public Lineage Lineage => lineage;

    public DateTimeOffset StoppedAt => stoppedAt;

    public WriteTimes Written { get; init; }

    /// <summary>
    /// Whether the database had this state when its actor stopped. Another node may have continued the subscription for an hour
    /// since, so the state's events are never resent: they may have been erased, and have left the deduplication window.
    /// </summary>
    public bool WasVerified { get; init; }

    public required RepairRounds.MemoryCopy Copy { get; init; }
}
