using Webhook.Cluster.Clustering;
using Webhook.Cluster.Operations;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>Leave or down, with its button label, its confirmation, and the status messages for its start and end.</summary>
internal sealed record MemberAction(Operation Operation, string Verb, string Confirmation, string Begun, string Ended)
{
    public static readonly MemberAction Leave = new(
        Operation.Leave,
        "Leave",
        "The node stops accepting events, hands off its subscriptions and exits. This takes up to 90 seconds. A process "
            + "supervisor may restart it.",
        "is leaving and handing off its subscriptions.",
        "has left.");

    public static readonly MemberAction Down = new(
        Operation.Down,
        "Down",
        "The cluster removes a dead node automatically, so mark a node as down only if that has failed. A node that is still "
            + "running exits without a handoff. Its subscriptions restart on the remaining nodes.",
        "is marked as down.",
        "has been removed.");

    /// <summary>Says how a member differs from what the page showed; null if the user's decision still applies.</summary>
    public static string? DescribeChange(MemberView shown, IEnumerable<MemberView> members)
    {
        if (members.FirstOrDefault(member => member.Address == shown.Address) is not { } current)
        {
            return "is no longer a member of the cluster";
        }

        return current.Reachable && !shown.Reachable ? "is reachable again" : null;
    }
}
