using System.Collections.Concurrent;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscriptions;

/// <summary>An action that applies to every subscription matching a filter.</summary>
/// <param name="Name">The action's name in the audit log.</param>
/// <param name="Verb">The verb in menu and button labels.</param>
/// <param name="Effect">The explanation in the confirmation dialog.</param>
/// <param name="LeftOut">Describes the matches that <paramref name="NarrowFilter"/> leaves out.</param>
/// <param name="NarrowFilter">Narrows the filter to the subscriptions that the action applies to.</param>
public sealed record BulkAction(
    string Name, string Verb, string Effect, string LeftOut, Func<SubscriptionListFilter, SubscriptionListFilter> NarrowFilter)
{
    internal delegate Task<CommandRejected?> Change(BulkContext context, string id);

    public static IReadOnlyList<BulkAction> All { get; } =
    [
        new(
            "pause", "Pause", "New events are queued, but nothing is delivered until you resume.", "already paused, or cancelled",
            filter => filter with { Scope = SubscriptionScope.Pausable })
        {
            Apply = async (c, id) => await c.Subscriptions.PauseAsync(c.Caller, id) switch
            {
                { Value.Unchanged: true } => Unchanged("Already paused."),
                var result => result.Rejection,
            },
        },
        new(
            "resume", "Resume", "Delivery is attempted immediately, and retry counts are reset.", "already running, or cancelled",
            filter => filter with { Scope = SubscriptionScope.Resumable })
        {
            EndsPauses = true,
            Apply = ResumeAsync,
        },
        new(
            "replay", "Replay", "Each subscription's parked events are added to the end of its queue and delivered again.",
            "without parked events, or cancelled", filter => filter with { WithParked = true, Scope = SubscriptionScope.Active })
        {
            Apply = async (c, id) => await c.Events.ReplayParkedAsync(c.Caller, id) switch
            {
                { Value.Queued: 0 } => Unchanged("No parked events are left to replay."),
                var result => result.Rejection,
            },
        },
        new(
            "resolve", "Resolve",
            "Their rejections are marked as resolved, which ends the warnings. Events that were not resent stay undelivered.",
            "without unresolved rejections", filter => filter with { Rejected = true })
        {
            MenuText = "Resolve all rejections",
            Apply = async (c, id) => await c.Rejections.ResolveAsync(c.Caller, id, null, c.OpenedAt) switch
            {
                { Value.Resolved: 0 } => Unchanged("Already resolved, or rejected again since this dialog opened."),
                var result => result.Rejection,
            },
        },
    ];

    public string MenuText { get; private init; } = $"{Verb} all";

    /// <summary>Whether the action ends the pauses of the subscriptions that it selects.</summary>
    public bool EndsPauses { get; private init; }

    /// <summary>Applies the action to one subscription. Returns null if that changed it, and otherwise the reason.</summary>
    internal Change Apply { get; private init; } = null!;

    private static async Task<CommandRejected?> ResumeAsync(BulkContext context, string id)
    {
        var result = await context.Subscriptions.ResumeAsync(context.Caller, id, !context.Pauses.Contains(id), context.OpenedAt);
        if (result.Value is not { } view)
        {
            return result.Rejection;
        }

        if (view.Unchanged)
        {
            return Unchanged(view.Warning ?? "Already running.");
        }

        if (view.PausedBy is not null)
        {
            context.StillPaused.Enqueue(DisplayText.NameWithId(view.Name, id));
        }

        return null;
    }

    private static CommandRejected Unchanged(string reason) => new(CommandError.Conflict, null, reason);
}

/// <summary>What a bulk action works with. <paramref name="OpenedAt"/> is when its dialog was opened.</summary>
internal sealed record BulkContext(
    SubscriptionOperations Subscriptions, EventOperations Events, RejectionOperations Rejections, Caller Caller,
    DateTimeOffset OpenedAt)
{
    /// <summary>The subscriptions whose pauses the dialog has counted. No other pause may end.</summary>
    public IReadOnlySet<string> Pauses { get; init; } = new HashSet<string>();

    /// <summary>The subscriptions that were resumed, but whose customer's pause still holds.</summary>
    public ConcurrentQueue<string> StillPaused { get; } = new();
}
