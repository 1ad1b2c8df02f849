using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>The shutdown reason of a node that found another node on its database and has no way to join it.</summary>
internal sealed class AnotherNodeReason(Address self, string[] others, ClusterOptions cluster, RemotingOptions remoting)
    : CoordinatedShutdown.Reason
{
    public override int ExitCode => 1;

    /// <summary>Names the setting from which the address came.</summary>
    private string AddressAdvice => remoting switch
    {
        { IsAddressDetected: true, PublicNetwork: null or "" } =>
            "Set Webhook:Remoting:PublicNetwork to a network that all nodes share.",
        { IsAddressDetected: true } => "Change Webhook:Remoting:PublicNetwork to a network that all nodes share.",
        { PublicHostName.Length: > 0 } => "Give each node a different Webhook:Remoting:PublicHostName.",
        _ when cluster.Discovery == Discovery.Database =>
            "Set Webhook:Remoting:HostName to 0.0.0.0, so that each node announces its own IP address.",
        _ => "Give each node a different Webhook:Remoting:HostName.",
    };

    /// <summary>The error message for the operator.</summary>
    public override string ToString() =>
        $"Another node ({string.Join(", ", others)}) is using the same database"
        + (cluster.IsStandalone
            ? ", and Webhook:Cluster:SeedNodes lists no node to join. To run several nodes, give each its own address and all of "
                + "them the same SeedNodes, or set Webhook:Cluster:Discovery to Database. To replace a single node, stop the old "
                + "node before starting the new one; in a Kubernetes Deployment, use strategy: Recreate."
            : others.Any(other => Address.Parse(other).Equals(self))
                ? $" and announcing the same address as this node. {AddressAdvice}"
                : ", but only one of the two nodes uses TLS. Set Webhook:Remoting:Tls on all nodes or on none.");
}
