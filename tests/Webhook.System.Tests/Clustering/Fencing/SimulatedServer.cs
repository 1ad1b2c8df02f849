using Webhook.Cluster.Clustering;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

/// <summary>One run of a database server in a <see cref="SimulatedCluster"/>.</summary>
internal sealed class SimulatedServer(string name)
{
    public ServerIdentity Identity { get; } = new(name);

    public Dictionary<string, MemberHeartbeat> Members { get; private init; } = [];

    public HashSet<int> Records { get; private init; } = [];

    /// <summary>A standby that receives nothing from now on, or this server after a restart.</summary>
    public SimulatedServer Copy(string copyName) => new(copyName) { Members = new(Members), Records = [.. Records] };
}
