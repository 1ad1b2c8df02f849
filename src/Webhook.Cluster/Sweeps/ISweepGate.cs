namespace Webhook.Cluster.Sweeps;

/// <summary>Keeps a node from claiming work that it cannot do, which would postpone that work for all nodes.</summary>
public interface ISweepGate
{
    /// <summary>Whether this node is a cluster member and is not shutting down.</summary>
    bool IsOpen { get; }
}
