using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>Cancel, pause and resume.</summary>
internal static class ActionRules
{
    public static Decision Cancel(SubscriptionState state, DateTimeOffset now) =>
        Missing(state)
        ?? (state.CancelledAt is null ? Changed(new SubscriptionCancelled(now) { RetainedFrom = now }) : Unchanged);

    public static Decision Pause(SubscriptionState state, DateTimeOffset now) =>
        Missing(state) ?? Cancelled(state) ?? (state.IsPaused ? Unchanged : Changed(new SubscriptionPaused(now)));

    public static Decision Resume(SubscriptionState state, ResumeSubscription command, DateTimeOffset now) =>
        Missing(state)
        ?? Cancelled(state)
        ?? (command.ByCustomer && state.IsPaused ? new Decision([], new Answer.Of(CommandRejected.PausedByOperator)) : null)
        ?? (
            state.IsPaused || state.IsSuspended || state.Retry is not null || !state.Held.Deferred.IsEmpty
                ? Changed(new SubscriptionResumed("by hand", now))
                : Unchanged);

    /// <summary>The rejection of a command for a subscription that was never created, or null.</summary>
    public static Decision? Missing(SubscriptionState state) =>
        state.Generation == 0
            ? Decision.Rejected(CommandFault.NotFound, "id", SubscriptionRules.NoSubscription)
            : null;

    /// <summary>The rejection of a command that a cancelled subscription cannot take, or null.</summary>
    public static Decision? Cancelled(SubscriptionState state) =>
        state.IsCancelled
            ? Decision.Rejected(CommandFault.Conflict, "id", "The subscription is cancelled; create it again first.")
            : null;

    private static Decision Unchanged => new([], new Answer.View(Stored: null));

    private static Decision Changed(SubscriptionEvent happened) => new([happened], new Answer.View(Stored: null));
}
