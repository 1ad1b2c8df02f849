using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>
/// How long personal data is kept. A record is deleted by its age, so the payload of an event that is delivered late would be
/// deleted too early. The record of that delivery gets a copy.
/// </summary>
public static class RetentionRules
{
    /// <summary>A delivery is late from here on. Records are kept for as much longer than the retention.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromHours(6);

    /// <summary>The copy that the record of this delivery needs; null when it is not late.</summary>
    public static LatePayload? CopyFor(SubscriptionState state, Attempt attempt, DateTimeOffset now) =>
        now - attempt.Event.QueuedAt >= LateAfter && state.Held.Find(attempt.EventId) is { } held
            ? new LatePayload(held.AcceptedAt, held.Payload)
            : null;

    /// <summary>
    /// The payloads that nobody may need any more once <paramref name="happened"/> is applied to <paramref name="before"/>, but
    /// for delivered ones.
    /// </summary>
    public static IReadOnlyList<StoredPayload> DiscardedBy(SubscriptionState before, SubscriptionEvent happened) =>
        happened switch
        {
            EventsErased e => [.. e.EventIds.Select(eventId => new StoredPayload(eventId, StoredPayload.Everywhere))],
            EventDropped e when before.Held.Find(e.EventId) is { } held => [Stored(held)],
            SubscriptionCreated when before.Held.Count > 0 =>
            [
                .. before.Held.Outbox.Values.Concat(before.Held.Parked.Values).Select(Stored),
            ],
            _ => [],
        };

    /// <summary>
    /// The state without what has had its time: all that a subscription held which was cancelled before
    /// <paramref name="endedBefore"/>, and what endpoints answered before, since an answer may repeat the payload.
    /// </summary>
    public static SubscriptionState Expire(SubscriptionState state, DateTimeOffset endedBefore)
    {
        if (state.IsCancelled
            && (state.CancelledAt ?? DateTimeOffset.MinValue) <= endedBefore
            && (state.Held.Count > 0 || state.Remembered.Count > 0))
        {
            state = state with { Held = EventQueue.None, Remembered = DeduplicationWindow.None };
        }

        return state.Attempts.Any(HasExpired)
            ? state with { Attempts = [.. state.Attempts.Select(a => HasExpired(a) ? a with { Excerpt = null } : a)] }
            : state;

        bool HasExpired(AttemptRecord attempt) => attempt.Excerpt is not null && attempt.StartedAt < endedBefore;
    }

    private static StoredPayload Stored(QueuedEvent held) => new(held.EventId, held.PayloadRecord);
}
