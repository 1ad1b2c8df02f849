using Akka.Actor;
using Webhook.Cluster.Clustering;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>An operator action on a cluster member: leave or down.</summary>
/// <param name="Name">The action's name in the audit log.</param>
/// <param name="Verb">The button label.</param>
/// <param name="Confirmation">The text of the confirmation dialog.</param>
/// <param name="Begun">The status message once the action has started.</param>
/// <param name="Ended">The status message once the member has been removed.</param>
/// <param name="Apply">Applies the action to the member at an address.</param>
internal sealed record MemberAction(
    string Name,
    string Verb,
    string Confirmation,
    string Begun,
    string Ended,
    Func<ClusterInspector, string, Result<Address>> Apply)
{
    public static readonly MemberAction Leave = new(
        "leave",
        "Leave",
        "The node stops accepting events, hands off its subscriptions and exits. This takes up to 90 seconds. A process "
            + "supervisor may restart it.",
        "is leaving and handing off its subscriptions.",
        "has left.",
        (cluster, address) => cluster.Leave(address));

    public static readonly MemberAction Down = new(
        "down",
        "Down",
        "Mark a node as down only if it is dead. A node that is still running exits without a handoff. Its subscriptions "
            + "restart on the remaining nodes.",
        "is marked as down.",
        "has been removed.",
        (cluster, address) => cluster.Down(address));
}
