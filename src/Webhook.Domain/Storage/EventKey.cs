namespace Webhook.Domain;

/// <summary>
/// Identifies an event in a subscription's history. The id alone does not, because a sender can reuse it once it has left the
/// deduplication window. Sequence numbers do not either, because drops and events of older versions have none.
/// </summary>
/// <param name="EventId">The event id.</param>
/// <param name="At">When the event was accepted or, if its record does not say, when that was written. Null if unknown.</param>
public sealed record EventKey(string EventId, DateTimeOffset? At)
{
    /// <summary>The time, truncated to the precision of summaries.</summary>
    public DateTimeOffset? At { get; init; } = At is { } at ? EventSummary.Truncate(at) : null;

    /// <summary>Whether both keys can refer to the same event. An unknown time matches any time.</summary>
    public bool Matches(EventKey other) => EventId == other.EventId && (At is null || other.At is null || At == other.At);
}
