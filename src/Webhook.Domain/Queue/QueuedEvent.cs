using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>An accepted event that is neither delivered nor dropped.</summary>
/// <param name="Position">Its position by age, see <see cref="SubscriptionState.LastPosition"/>. A replayed event gets a new
/// one.</param>
/// <param name="PayloadRecord">Sequence number of the record that carries its payload.</param>
/// <param name="EventId">The sender's id, also the <c>webhook-id</c> of every attempt.</param>
/// <param name="Hash">Of <paramref name="Payload"/>.</param>
/// <param name="AcceptedAt">When it was accepted, UTC.</param>
/// <param name="Payload">The rendered body.</param>
/// <param name="Refusals">How often the endpoint refused it since it was queued.</param>
/// <param name="Deferral">Set after a refusal: it is deferred until this is over.</param>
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
    /// Its number, see <see cref="SubscriptionState.LastNumber"/>, which it keeps for ever. 0 until <see cref="EventsNumbered"/>
    /// gives it one: earlier versions accepted events without.
    /// </summary>
    public long Number { get; init; }

    /// <summary>The span that accepted it, as a <c>traceparent</c>; null when it was not traced.</summary>
    public string? TraceParent { get; init; }

    /// <summary>How many events the subscription had delivered when this one was first refused.</summary>
    public long DeliveredBefore { get; init; }

    /// <summary>Whether it was parked or delivered before.</summary>
    public bool IsReplayed { get; init; }

    /// <summary>When it was queued again after its delivery, UTC; null when it was not.</summary>
    public DateTimeOffset? ReplayedAt { get; init; }

    /// <summary>Since when it waits for its delivery, UTC.</summary>
    public DateTimeOffset QueuedAt => ReplayedAt ?? AcceptedAt;

    /// <summary>Whether it was never refused or replayed.</summary>
    public bool IsFresh => Refusals == 0 && !IsReplayed;
}
