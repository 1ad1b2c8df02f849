using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>
/// Rules for how long personal data is kept. Records are deleted by age, so the payload of an event that was delivered late would
/// be deleted too early. To prevent that, the delivery's record gets a copy of the payload.
/// </summary>
public static class RetentionRules
{
    /// <summary>A delivery is late after this delay. Records are kept this much longer than the retention period.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromHours(6);

    /// <summary>The payload copy for a late delivery's record; null if the delivery is not late.</summary>
    public static LatePayload? CopyFor(SubscriptionState state, Attempt attempt, DateTimeOffset now) =>
        now - attempt.Event.QueuedAt >= LateAfter && state.Held.Find(attempt.EventId) is { } held
            ? new LatePayload(held.AcceptedAt, held.Payload)
            : null;

    /// <summary>
    /// The payloads that <paramref name="record"/> drops, erases or discards, and that must therefore be deleted from the
    /// journal.
    /// </summary>
    public static IReadOnlyList<StoredPayload> DiscardedBy(SubscriptionState before, SubscriptionEvent record) =>
        record switch
        {
            EventsErased e => [.. e.GetKeys().Select(k => new StoredPayload(k.EventId, StoredPayload.Everywhere) { At = k.At })],
            EventDropped e when before.Held.Find(e.EventId) is { } held => [Stored(held)],
            SubscriptionCreated e when RemovalRules.IsRemoved(e.Settings) => [StoredPayload.AllBefore(before.LastRecord + 1)],
            SubscriptionCreated => [.. AllHeld(before)],
            SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused or SubscriptionResumed
                or CustomerPauseBegan or CustomerPauseEnded or EventAccepted or EventsAccepted or EventsDelivered or EventRefused
                or TransformationFailed or AttemptFailed or ParkedEventReplayed or DeliveredEventReplayed or EventDropped
                or EventsNumbered or EventsSummarized or OperatorsNotified => [],
        };

    /// <summary>
    /// Removes data older than <paramref name="endedBefore"/> from the state: a cancelled subscription's events and deduplication
    /// window, other windows' expired ids, and response excerpts, which can echo the payload.
    /// </summary>
    public static SubscriptionState Expire(SubscriptionState state, DateTimeOffset endedBefore, DateTimeOffset now)
    {
        if (state.IsCancelled
            && (state.CancelledAt ?? DateTimeOffset.MinValue) <= endedBefore
            && (state.Held.Count > 0 || state.Deduplication.Count > 0))
        {
            state = state with { Held = EventQueue.None, Deduplication = DeduplicationWindow.None };
        }

        if (state.Deduplication.Trim(endedBefore, now) is var window && !ReferenceEquals(window, state.Deduplication))
        {
            state = state with { Deduplication = window };
        }

        if (ResendRules.CurrentRemovals(state) is var removals && removals.Count < state.Removals.Count)
        {
            state = state with { Removals = removals };
        }

        if (state.Held.WithoutExcerpts(HasExpired) is var held && !ReferenceEquals(held, state.Held))
        {
            state = state with { Held = held };
        }

        return state.Attempts.Any(HasExpired)
            ? state with { Attempts = [.. state.Attempts.Select(a => HasExpired(a) ? a with { Excerpt = null } : a)] }
            : state;

        bool HasExpired(AttemptRecord attempt) => attempt.Excerpt is not null && attempt.StartedAt < endedBefore;
    }

    /// <summary>Says until when the events that a filter has left out since <paramref name="since"/> can be replayed.</summary>
    public static string DescribeReplayPeriod(DateTimeOffset since, TimeSpan retention, DateTimeOffset now) =>
        $"Filtered events are kept for {TimeText.Format(retention)}"
        + (since + retention > now
            ? $", so all of them can be replayed until {TimeText.Utc(since + retention)}."
            : $", so those from before {TimeText.Utc(now - retention)} may already have expired.");

    private static IEnumerable<StoredPayload> AllHeld(SubscriptionState state) =>
        state.Held.Queued.Values.Concat(state.Held.Parked.Values).Select(WithResponses);

    private static StoredPayload Stored(QueuedEvent held) => new(held.EventId, held.PayloadRecord);

    /// <summary>
    /// Unlike a drop, a discard leaves no hash by which an erasure could find the event's responses, so they are deleted too.
    /// A replayed event is erased by its id anyway, because version 0.3.0 wrote replays without the acceptance time.
    /// </summary>
    private static StoredPayload WithResponses(QueuedEvent held) =>
        held.IsReplayed ? Stored(held) : new(held.EventId, StoredPayload.Everywhere) { At = held.AcceptedAt };
}
