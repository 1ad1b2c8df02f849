using Akka.Configuration;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Handles node failures. Once a node has been unreachable for <see cref="ClusterOptions.StableAfter"/>, the split-brain
/// resolver downs it, and its subscriptions restart on the remaining nodes. A downed node that is still running exits.
/// </summary>
public static class PeerFailure
{
    /// <summary>
    /// The default and minimum <c>stable-after</c>. Fencing relies on the minimum, since nodes can differ while the setting is
    /// being changed.
    /// </summary>
    public static readonly TimeSpan MinStableAfter = TimeSpan.FromSeconds(10);

    /// <summary>The split-brain resolver's timeouts.</summary>
    /// <remarks>
    /// All nodes exit if the cluster stays unstable for <c>down-all-when-unstable</c> longer than <c>stable-after</c>. With
    /// Akka's default of three quarters, losing two nodes in quick succession downed the healthy ones. Two and a half times
    /// covers three losses, each just before the previous node is removed.
    /// </remarks>
    public static Config Timeouts(TimeSpan stableAfter) => ConfigurationFactory.ParseString($$"""
        akka.cluster.split-brain-resolver {
          stable-after = {{(long)stableAfter.TotalMilliseconds}}ms
          down-all-when-unstable = {{(long)(2.5 * stableAfter.TotalMilliseconds)}}ms
        }
        """);
}
