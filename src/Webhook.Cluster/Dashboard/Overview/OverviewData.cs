using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Subscriptions.Listing;

namespace Webhook.Cluster.Dashboard.Overview;

/// <summary>A snapshot of the cluster for the overview page.</summary>
/// <param name="Cluster">Members as this node sees them.</param>
/// <param name="Reports">Each node's report by address; null for a node that did not reply.</param>
/// <param name="Table">Subscription totals; null if the database query failed or is still running.</param>
internal sealed record OverviewData(
    ClusterView Cluster, IReadOnlyDictionary<string, NodeReport?> Reports, SubscriptionTotals? Table)
{
    /// <summary>Whether the totals are missing only because the count has not finished yet.</summary>
    public bool IsCounting { get; init; }

    /// <summary>The senders' outboxes; empty if they could not be read.</summary>
    public IReadOnlyList<OutboxView> Outboxes { get; init; } = [];
}
