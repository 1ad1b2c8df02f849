using Webhook.Cluster.Operations;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscriptions;

/// <summary>An action that applies to every subscription matching a filter.</summary>
/// <param name="Name">The action's name in the audit log.</param>
/// <param name="Verb">The verb in menu and button labels.</param>
/// <param name="Effect">The explanation in the confirmation dialog.</param>
/// <param name="NarrowFilter">Narrows the filter to the subscriptions that the action applies to.</param>
public sealed record BulkAction(
    string Name, string Verb, string Effect, Func<SubscriptionListFilter, SubscriptionListFilter> NarrowFilter)
{
    internal delegate Task<CommandRejected?> Change(
        SubscriptionOperations subscriptions, EventOperations events, Caller caller, string id, CancellationToken stop);

    public static IReadOnlyList<BulkAction> All { get; } =
    [
        new("pause", "Pause", "New events are queued, but nothing is delivered until you resume.", filter => filter)
        {
            Apply = async (subscriptions, _, caller, id, stop) => (await subscriptions.PauseAsync(caller, id, stop)).Rejection,
        },
        new("resume", "Resume", "Delivery is attempted immediately, and retry counts are reset.", filter => filter)
        {
            Apply = async (subscriptions, _, caller, id, stop) => (await subscriptions.ResumeAsync(caller, id, stop)).Rejection,
        },
        new(
            "replay", "Replay", "Each subscription's parked events are added to the end of its queue and delivered again.",
            filter => filter with { WithParked = true })
        {
            Apply = async (_, events, caller, id, stop) => (await events.ReplayParkedAsync(caller, id, stop)).Rejection,
        },
    ];

    /// <summary>Applies the action to one subscription, and returns the rejection if there is one.</summary>
    internal Change Apply { get; private init; } = null!;
}
