using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <param name="Event">The event with its payload, which is empty if it has expired.</param>
/// <param name="Position">Where a range has found the event; the default value in a replay by id.</param>
public sealed record ReplayableEvent(EventAccepted Event, ReplayPosition Position);

/// <summary>An event's place in the order of a time range. The default value precedes every event.</summary>
/// <param name="Record">The journal record of the event's delivery, or of its acceptance if it was filtered.</param>
/// <param name="Offset">Orders the events of one record. Erasing some of them changes no other event's offset.</param>
/// <param name="At">The time by which a range selects the event: its delivery, or its acceptance if it was filtered.</param>
public readonly record struct ReplayPosition(long Record, long Offset, DateTimeOffset At)
{
    /// <summary>How many events the filter had left out when the replay read this event.</summary>
    public int Filtered { get; init; }

    /// <summary>How many events of unselected types the replay had skipped when it read this event.</summary>
    public int Unselected { get; init; }

    /// <summary>How many expired events the replay had counted when it read this event.</summary>
    public int Expired { get; init; }

    public bool IsAfter(ReplayPosition other) => (Record, Offset).CompareTo((other.Record, other.Offset)) > 0;
}
