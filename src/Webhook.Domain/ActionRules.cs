using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>Rules for cancelling, pausing and resuming a subscription.</summary>
internal static class ActionRules
{
    public static Decision Cancel(SubscriptionState state, DateTimeOffset now) =>
        IfMissing(state)
        ?? (state.CancelledAt is null ? Changed(new SubscriptionCancelled(now) { RetainedFrom = now }) : Unchanged);

    public static Decision Pause(SubscriptionState state, DateTimeOffset now) =>
        IfMissing(state) ?? IfCancelled(state) ?? (state.IsPausedByOperator ? Unchanged : Changed(new SubscriptionPaused(now)));

    public static Decision Resume(SubscriptionState state, ResumeSubscription command, DateTimeOffset now)
    {
        if ((IfMissing(state) ?? IfCancelled(state)) is { } rejected)
        {
            return rejected;
        }

        if (state.IsPausedByOperator)
        {
            return command.ByCustomer || state.PausedAt > command.KeepsPauseAfter
                ? new Decision([], new CommandReply.Direct(CommandRejected.PausedByOperator))
                : Changed(new SubscriptionResumed("by hand", now));
        }

        if (state.CustomerPausedAt is not null)
        {
            return command.ByCustomer ? new Decision([], new CommandReply.Direct(CommandRejected.PausedByCustomer)) : Unchanged;
        }

        var isHeldUp = state.IsSuspended || state.Retry is not null || !state.Held.Deferred.IsEmpty;
        return isHeldUp ? Changed(new SubscriptionResumed("by hand", now)) : Unchanged;
    }

    public static Decision BeginCustomerPause(SubscriptionState state, DateTimeOffset now) =>
        IfMissing(state)
        ?? IfCancelled(state)
        ?? IfWithoutCustomer(state)
        ?? (state.CustomerPausedAt is null ? Changed(new CustomerPauseBegan(now)) : Unchanged);

    public static Decision EndCustomerPause(SubscriptionState state, DateTimeOffset now) =>
        IfMissing(state)
        ?? IfCancelled(state)
        ?? IfWithoutCustomer(state)
        ?? (state.CustomerPausedAt is null ? Unchanged : Changed(new CustomerPauseEnded(now)));

    /// <summary>Returns a rejection if the subscription was never created; otherwise null.</summary>
    public static Decision? IfMissing(SubscriptionState state) =>
        state.Generation == 0
            ? Decision.Rejected(CommandError.NotFound, "id", SubscriptionRules.NoSubscription)
            : null;

    /// <summary>Returns a rejection if the subscription is cancelled; otherwise null.</summary>
    public static Decision? IfCancelled(SubscriptionState state) =>
        state.IsCancelled
            ? Decision.Rejected(CommandError.Conflict, "id", "The subscription is cancelled. Reactivate it first.")
            : null;

    private static Decision? IfWithoutCustomer(SubscriptionState state) =>
        state.Settings!.Customer is null
            ? Decision.Rejected(
                CommandError.Conflict, CustomerRules.CustomerField,
                "Only a subscription with a customer can have a customer's pause. An operator must set the customer first.")
            : null;

    private static Decision Unchanged => new([], new CommandReply.View(Stored: null, Unchanged: true));

    private static Decision Changed(SubscriptionEvent record) => new([record], new CommandReply.View(Stored: null));
}
