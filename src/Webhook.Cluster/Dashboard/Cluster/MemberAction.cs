using Webhook.Cluster.Operations;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>An operator action on a cluster member: leave or down.</summary>
/// <param name="Operation">The operation to run.</param>
/// <param name="Verb">The button label.</param>
/// <param name="Confirmation">The text of the confirmation dialog.</param>
/// <param name="Begun">The status message once the action has started.</param>
/// <param name="Ended">The status message once the member has been removed.</param>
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
        "Mark a node as down only if it is dead. A node that is still running exits without a handoff. Its subscriptions "
            + "restart on the remaining nodes.",
        "is marked as down.",
        "has been removed.");
}
