using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Domain.Notifications;

namespace Webhook.Domain;

/// <summary>Sending again, dropping for good, and erasing.</summary>
internal static class ReplayRules
{
    /// <summary>Why a subscription goes on that nobody resumed.</summary>
    public const string Cause = "replay";

    public static Decision Parked(SubscriptionState state, ReplayParkedEvents command, DateTimeOffset now)
    {
        if ((ActionRules.Missing(state) ?? ActionRules.Cancelled(state)) is { } rejected)
        {
            return rejected;
        }

        var ids = command.EventIds?.Distinct(StringComparer.Ordinal).ToList()
            ?? state.Held.Parked.Values.Select(e => e.EventId).ToList();
        var found = ids.Where(state.Held.IsParked).ToList();
        var events = found.Select(id => state.Held.Find(id)!)
            .Select(
                SubscriptionEvent (held) =>
                    new ParkedEventReplayed(held.EventId, now, held.Payload) { AcceptedAt = held.AcceptedAt })
            .ToList();
        // compat: 0.3
        // Every replay begins here. It has refused events tried again once, and not with each event that follows. While it is
        // paused, nothing is tried, and a node of version 0.3.0 would take the record for the end of the pause.
        return new Decision(
            events.Count == 0 ? Revival(state, now, !state.IsPaused && !state.Held.Deferred.IsEmpty) : events,
            new Answer.Of(new Replayed(found.Count, ids.Except(found).ToList())));
    }

    public static Decision Delivered(
        DeliveryPolicy policy, SubscriptionState state, ReplayDeliveredEvent command, DateTimeOffset now)
    {
        if ((ActionRules.Missing(state) ?? ActionRules.Cancelled(state)) is { } rejected)
        {
            return rejected;
        }

        if (command.ReadAt < Math.Max(state.CreationRecord, state.ErasureRecord))
        {
            return Decision.Rejected(
                CommandFault.Conflict, null,
                "Since the replay began, a learner was erased, or the subscription was cancelled and created again; repeat the "
                    + "call.");
        }

        if (state.Held.IsParked(command.EventId))
        {
            return Parked(state, new ReplayParkedEvents(command.SubscriptionId, [command.EventId]), now);
        }

        if (state.Held.Find(command.EventId) is not null)
        {
            // It is queued already: one more entry would only send it twice.
            return new Decision(Revival(state, now), new Answer.Of(new Replayed(1, [])));
        }

        if (command.Payload.IsEmpty)
        {
            // compat: 0.3
            // A node of version 0.3.0 takes the record of a replay for the payload, though that was erased.
            return new Decision(Revival(state, now), new Answer.Of(new Replayed(0, [command.EventId])));
        }

        // compat: 0.4
        // One that an earlier version delivered gets its number now.
        var number = command.Number == 0 ? state.LastNumber + 1 : command.Number;
        return AcceptanceRules.IsFull(policy, state.Held, command.Payload.Length)
            ? new Decision(
                Revival(state, now),
                new Answer.Of(new CommandRejected(
                    CommandFault.Full, "events",
                    $"The subscription holds {state.Held.Count} events, as many as it may; deliver or drop some first.")))
            : new Decision(
                [
                    new DeliveredEventReplayed(command.EventId, now, command.Payload)
                    {
                        AcceptedAt = command.AcceptedAt,
                        Number = number,
                        NearlyFullOf = NearlyFullRules.ReachedBy(policy, state, command.Payload.Length),
                    },
                ],
                new Answer.Of(new Replayed(1, [])));
    }

    public static Decision Drop(SubscriptionState state, DropEvent command, DateTimeOffset now)
    {
        if (ActionRules.Missing(state) is { } rejected)
        {
            return rejected;
        }

        return state.Held.Find(command.EventId) is { } held
            ? new Decision(
                [new EventDropped(command.EventId, now)],
                new Answer.Of(SubscriptionViews.Event(held, state.Held.IsParked(held.EventId))))
            : Decision.Rejected(
                CommandFault.NotFound, "event",
                "No event with this id is held; only undelivered and parked events can be dropped.");
    }

    /// <summary>Also those that are not held: the journal may tell of them.</summary>
    public static Decision Erase(SubscriptionState state, EraseEvents command, DateTimeOffset now) =>
        ActionRules.Missing(state)
        ?? new Decision([new EventsErased(command.EventIds, now)], new Answer.Of(new ExpiredDeleted(command.SubscriptionId)));

    /// <summary>A replay ends a suspension even where it finds nothing to queue, or no room.</summary>
    private static IReadOnlyList<SubscriptionEvent> Revival(
        SubscriptionState state,
        DateTimeOffset now,
        bool hasDeferred = false
    ) => state.IsSuspended || hasDeferred ? [new SubscriptionResumed(Cause, now)] : [];
}
