namespace Webhook.Cluster.Clustering;

/// <summary>Section <c>Webhook:Cluster</c>.</summary>
public sealed class ClusterOptions
{
    /// <summary>
    /// The seed nodes, as <c>akka.tcp://webhook@host:port</c> (<c>akka.ssl.tcp://</c> with TLS). One of them bootstraps the
    /// cluster. Empty for a single node.
    /// </summary>
    public string[] SeedNodes { get; set; } = [];

    /// <summary>How nodes find each other.</summary>
    public Discovery Discovery { get; set; } = Discovery.SeedNodes;

    /// <summary>How long a node must be silent before the other members take over its subscriptions.</summary>
    public TimeSpan StableAfter { get; set; } = PeerFailure.MinStableAfter;

    /// <summary>This node's Akka cluster roles.</summary>
    public string[] Roles { get; set; } = [];

    /// <summary>How long an idle subscription stays in memory.</summary>
    public TimeSpan PassivateAfter { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>The actor system's name. Only nodes and senders that use the same name can connect.</summary>
    internal string SystemName { get; init; } = NetworkSetup.SystemName;

    /// <summary>Whether this is a single node, which never joins another.</summary>
    internal bool IsStandalone => Discovery == Discovery.SeedNodes && SeedNodes is [];
}

/// <summary>The values of <c>Webhook:Cluster:Discovery</c>.</summary>
public enum Discovery
{
    /// <summary>Only the configured seed nodes may bootstrap the cluster.</summary>
    SeedNodes,

    /// <summary>All nodes on the database form one cluster, and any of them may bootstrap it.</summary>
    Database,
}
