using Akka.Configuration;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// The timeouts for node failures. A dead member is evicted after <see cref="ClusterOptions.StableAfter"/> (see
/// <see cref="EvictionRules"/>). In every other case the split-brain resolver decides, a little later.
/// </summary>
public static class PeerFailure
{
    /// <summary>
    /// The default and minimum <see cref="ClusterOptions.StableAfter"/>. Fencing relies on the minimum, since nodes can differ
    /// while the setting is being changed.
    /// </summary>
    public static readonly TimeSpan MinStableAfter = WriteGate.Lease;

    /// <summary>
    /// Gives an eviction time to finish before the resolver would down the surviving minority, even if the database stalls for
    /// 8 s or fails over meanwhile.
    /// </summary>
    public static readonly TimeSpan ResolverDelay = TimeSpan.FromSeconds(13);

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
