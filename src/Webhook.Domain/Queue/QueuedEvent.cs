using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>An accepted event that has not been delivered or dropped.</summary>
/// <param name="Position">
/// The event's position in the queue (see <see cref="SubscriptionState.LastPosition"/>). A replay assigns a new position.
/// </param>
/// <param name="PayloadRecord">The number of the journal record that contains the payload.</param>
/// <param name="EventId">The id chosen by the sender, sent as <c>webhook-id</c> with every attempt.</param>
/// <param name="Hash">The hash of <paramref name="Payload"/>.</param>
/// <param name="AcceptedAt">When the event was accepted.</param>
/// <param name="Payload">The rendered JSON body.</param>
/// <param name="Refusals">The number of refusals since the event was queued.</param>
/// <param name="Deferral">The wait before a refused event's next attempt; null if the event is not deferred.</param>
public sealed record QueuedEvent(
    long Position,
    long PayloadRecord,
    string EventId,
    PayloadHash Hash,
    DateTimeOffset AcceptedAt,
    ReadOnlyMemory<byte> Payload,
    int Refusals,
    Backoff? Deferral)
{
    /// <summary>
    /// The event's sequence number (see <see cref="SubscriptionState.LastNumber"/>), which never changes. For events accepted by
    /// older versions it is 0 until <see cref="EventsNumbered"/> assigns one.
    /// </summary>
    public long Number { get; init; }

    /// <summary>The <c>traceparent</c> of the span that accepted the event; null if it was not traced.</summary>
    public string? TraceParent { get; init; }

    /// <summary>The subscription's delivery count at the time of this event's first refusal.</summary>
    public long DeliveredBefore { get; init; }

    /// <summary>The attempt that deferred or parked the event; null if it is neither deferred nor parked.</summary>
    public AttemptRecord? Reason { get; init; }

    /// <summary>Whether the event was queued again after being parked or delivered.</summary>
    public bool IsReplayed { get; init; }

    /// <summary>When the event was replayed after delivery; null if it was not.</summary>
    public DateTimeOffset? ReplayedAt { get; init; }

    /// <summary>
    /// When the event was replayed after being parked; null if it was not. Unlike <see cref="ReplayedAt"/>, it does not affect
    /// whether the delivery is late, because such a replay's record lacks the event's sequence number.
    /// </summary>
    public DateTimeOffset? UnparkedAt { get; init; }

    /// <summary>When the event started waiting for delivery.</summary>
    public DateTimeOffset QueuedAt => ReplayedAt ?? AcceptedAt;

    /// <summary>Whether the event was never refused or replayed.</summary>
    public bool IsFresh => Refusals == 0 && !IsReplayed;
}
