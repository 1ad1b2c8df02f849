namespace Webhook.Cluster.Clustering;

/// <summary>Section <c>Webhook:Cluster</c>.</summary>
public sealed class ClusterOptions
{
    /// <summary>
    /// The seed nodes, as <c>akka.tcp://webhook@host:port</c> (<c>akka.ssl.tcp://</c> with TLS). One of them bootstraps the
    /// cluster. Empty for a single node.
    /// </summary>
    public string[] SeedNodes { get; set; } = [];

    /// <summary>This node's Akka cluster roles.</summary>
    public string[] Roles { get; set; } = [];

    /// <summary>How long an idle subscription stays in memory.</summary>
    public TimeSpan PassivateAfter { get; set; } = TimeSpan.FromMinutes(2);
}
