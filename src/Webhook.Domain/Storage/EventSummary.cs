namespace Webhook.Domain;

/// <summary>What a statement says of an event. One record may tell only a part of it.</summary>
/// <param name="Number">Its number.</param>
/// <param name="EventId">Its id; empty where it was erased, or is not known.</param>
public sealed record EventSummary(long Number, string EventId)
{
    /// <summary>When it was accepted, UTC; null where another record tells.</summary>
    public DateTimeOffset? AcceptedAt { get; init; }

    /// <summary>When it was first delivered, UTC; null if it was not, or another record tells.</summary>
    public DateTimeOffset? DeliveredAt { get; init; }

    /// <summary>Whose lesson it is.</summary>
    public LearnerMark Learner { get; init; }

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
        this with { AcceptedAt = Truncate(at), Learner = payload.IsEmpty ? default : LearnerMark.In(payload) };

    /// <summary>Adds the delivery time.</summary>
    public EventSummary Delivered(DateTimeOffset at) => this with { DeliveredAt = Truncate(at) };

    /// <summary>Adds a later entry for the same event. The acceptance decides the id, so an erased id stays erased.</summary>
    public EventSummary With(EventSummary other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return (AcceptedAt is null && other.AcceptedAt is not null ? other : this) with
        {
            DeliveredAt = DeliveredAt ?? other.DeliveredAt,
        };
    }

    /// <summary>The same without what could lead to a person.</summary>
    public EventSummary Erased() => this with { EventId = "", Learner = default };

    /// <summary>Summaries store milliseconds, and a sweep must not move an event into another time range.</summary>
    private static DateTimeOffset Truncate(DateTimeOffset at) =>
        DateTimeOffset.FromUnixTimeMilliseconds(at.ToUnixTimeMilliseconds());
}
