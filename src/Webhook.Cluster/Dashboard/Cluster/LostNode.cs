using Webhook.Cluster.Clustering;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>A node that was removed without leaving gracefully, and has not come back.</summary>
internal sealed record LostNode(string Name, DateTimeOffset At)
{
    /// <summary>Returns the latest loss first. Uses every node's report, because this node may have started later.</summary>
    public static List<LostNode> FindAll(ClusterView cluster, IEnumerable<NodeReport?> reports) =>
    [
        .. from report in reports
           from lost in report?.LostMembers?.AsEnumerable() ?? []
           where cluster.Members.All(member => member.Address != lost.Key)
           group lost.Value by ShardText.HostPort(lost.Key) into times
           orderby times.Max() descending
           select new LostNode(times.Key, times.Max()),
    ];
}
