using Webhook.Cluster.Clustering;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>An operator action on a cluster member: leave or down.</summary>
/// <param name="Name">The action's name in the audit log.</param>
/// <param name="Verb">The button label.</param>
/// <param name="Confirmation">The text of the confirmation dialog.</param>
/// <param name="Begun">The status message once the action has started.</param>
/// <param name="Ended">The status message once the member has been removed.</param>
/// <param name="Apply">
/// Applies the action to the member at an address. May return a <see cref="Webhook.Domain.Commands.CommandRejected"/>.
/// </param>
internal sealed record MemberAction(
    string Name,
    string Verb,
    string Confirmation,
    string Begun,
    string Ended,
    Func<ClusterInspector, string, object> Apply)
{
    public static readonly MemberAction Leave = new(
        "leave",
        "Leave",
        "It takes no more events, hands its subscriptions over and ends, which takes up to 90 seconds. Its supervisor may start "
            + "it again.",
        "was told to leave and hands over.",
        "has left.",
        (cluster, address) => cluster.Leave(address));

    public static readonly MemberAction Down = new(
        "down",
        "Down",
        "Only for a member that is dead for certain. One that still runs ends itself without handing over; its subscriptions "
            + "come back on the others.",
        "is declared dead.",
        "is gone.",
        (cluster, address) => cluster.Down(address));
}
