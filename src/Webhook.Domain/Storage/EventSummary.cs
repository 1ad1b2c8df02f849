using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>An event's entry in a delivery statement. Its fields can be spread over several journal records.</summary>
/// <param name="Number">The event's sequence number.</param>
/// <param name="EventId">The event's id; empty if it was erased or is unknown.</param>
public sealed record EventSummary(long Number, string EventId)
{
    /// <summary>When the event was accepted; null if another record has that time.</summary>
    public DateTimeOffset? AcceptedAt { get; init; }

    /// <summary>When the event was first delivered; null if it was not, or if another record has that time.</summary>
    public DateTimeOffset? DeliveredAt { get; init; }

    /// <summary>Hashes that identify the learner for erasure requests.</summary>
    public LearnerHash Learner { get; init; }

    /// <summary>Whether a filter left the event out. A replay may have delivered it later.</summary>
    public bool IsFiltered { get; init; }

    /// <summary>The state in which the event ended; null if it has not ended, or if another record says so.</summary>
    internal string? Outcome => DeliveredAt is not null ? EventFilter.Delivered : IsFiltered ? EventFilter.Filtered : null;

    /// <summary>Combines the entries of each event into one, and keeps the order of first deliveries.</summary>
    public static IReadOnlyList<EventSummary> Merge(IEnumerable<EventSummary> entries)
    {
        ArgumentNullException.ThrowIfNull(entries);
        var events = new Dictionary<long, (EventSummary Summary, int Order)>();
        foreach (var (order, entry) in entries.Index())
        {
            events[entry.Number] = events.TryGetValue(entry.Number, out var known)
                ? (known.Summary.With(entry), known.Summary.DeliveredAt is null ? order : known.Order)
                : (entry, order);
        }

        return [.. events.Values.OrderBy(e => e.Order).Select(e => e.Summary)];
    }

    /// <summary>Adds the acceptance time and the payload's learner.</summary>
    public EventSummary Accepted(DateTimeOffset at, ReadOnlyMemory<byte> payload) =>
        this with { AcceptedAt = Truncate(at), Learner = payload.IsEmpty ? default : LearnerHash.FromPayload(payload) };

    /// <summary>Adds the delivery time.</summary>
    public EventSummary Delivered(DateTimeOffset at) => this with { DeliveredAt = Truncate(at) };

    /// <summary>
    /// Merges a later entry for the same event. The id comes from the entry that has the acceptance time, so an erased id stays
    /// erased.
    /// </summary>
    public EventSummary With(EventSummary other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return (AcceptedAt is null && other.AcceptedAt is not null ? other : this) with
        {
            DeliveredAt = DeliveredAt ?? other.DeliveredAt,
            IsFiltered = IsFiltered || other.IsFiltered,
        };
    }

    /// <summary>Removes everything that could identify the learner.</summary>
    public EventSummary Erased() => this with { EventId = "", Learner = default };

    /// <summary>
    /// Truncates to milliseconds, the precision of stored summaries, so that summarizing an event cannot move it into another
    /// time range.
    /// </summary>
    internal static DateTimeOffset Truncate(DateTimeOffset at) =>
        DateTimeOffset.FromUnixTimeMilliseconds(at.ToUnixTimeMilliseconds());
}
