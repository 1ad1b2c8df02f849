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
    internal delegate Task<CommandRejected?> Change(BulkContext context, string id, CancellationToken stop);

    public static IReadOnlyList<BulkAction> All { get; } =
    [
        new("pause", "Pause", "New events are queued, but nothing is delivered until you resume.", filter => filter)
        {
            Apply = async (c, id, stop) => (await c.Subscriptions.PauseAsync(c.Caller, id, stop)).Rejection,
        },
        new("resume", "Resume", "Delivery is attempted immediately, and retry counts are reset.", filter => filter)
        {
            Apply = async (c, id, stop) =>
                (await c.Subscriptions.ResumeAsync(c.Caller, id, unlessPaused: c.Filter.ExcludesPaused, stop)).Rejection,
        },
        new(
            "replay", "Replay", "Each subscription's parked events are added to the end of its queue and delivered again.",
            filter => filter with { WithParked = true })
        {
            Apply = async (c, id, stop) => await c.Events.ReplayParkedAsync(c.Caller, id, stop) switch
            {
                { Value.Queued: 0 } => Unchanged("No parked events are left to replay."),
                var result => result.Rejection,
            },
        },
        new(
            "resolve", "Resolve",
            "Their rejections are marked as resolved, which ends the warnings. Events that were not resent stay undelivered.",
            filter => filter with { Rejected = true })
        {
            MenuText = "Resolve all rejections",
            Apply = async (c, id, stop) => await c.Rejections.ResolveAsync(c.Caller, id, null, c.OpenedAt, stop) switch
            {
                { Value.Resolved: 0 } => Unchanged("Already resolved, or rejected again since this dialog opened."),
                var result => result.Rejection,
            },
        },
    ];

    public string MenuText { get; private init; } = $"{Verb} all";

    /// <summary>Applies the action to one subscription, and returns the rejection if there is one.</summary>
    internal Change Apply { get; private init; } = null!;

    private static CommandRejected Unchanged(string reason) => new(CommandError.Conflict, null, reason);
}

/// <summary>What a bulk action works with. <paramref name="OpenedAt"/> is when its dialog was opened.</summary>
internal sealed record BulkContext(
    SubscriptionOperations Subscriptions, EventOperations Events, RejectionOperations Rejections, Caller Caller,
    SubscriptionListFilter Filter, DateTimeOffset OpenedAt);
