namespace Webhook.Domain;

/// <summary>What is known about an event's way from the learner to the endpoint.</summary>
/// <param name="CompletedAt">The payload's <c>completed_at</c> or <c>timestamp</c>; null if the payload has been deleted.</param>
/// <param name="AcceptedAt">When the event was first accepted.</param>
internal sealed record EventTimeline(DateTimeOffset? CompletedAt, DateTimeOffset AcceptedAt)
{
    /// <summary>Whether the event has another type than a lesson, so that it need not be a completion.</summary>
    public bool IsTyped { get; init; }

    /// <summary>The first delivery; null if there is none, if the event was filtered, or if it is no longer known.</summary>
    public DateTimeOffset? DeliveredAt { get; init; }

    /// <summary>The latest delivery, if it replayed a delivered or filtered event.</summary>
    public DateTimeOffset? ReplayDeliveredAt { get; init; }

    /// <summary>The current time, if the event is queued or parked and is not a replay of that kind.</summary>
    public DateTimeOffset? UndeliveredAt { get; init; }

    /// <summary>Whether a replay of a delivered or filtered event is queued or parked.</summary>
    public bool HasPendingReplay { get; init; }

    /// <summary>When a replay ended a time as a parked event whose start is no longer recorded.</summary>
    public DateTimeOffset? ParkedUntil { get; init; }

    /// <summary>Oldest first. Before its first delivery, the event was parked between these periods.</summary>
    public IReadOnlyList<QueuedPeriod> Queued { get; init; } = [];

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<AttemptRecord> Attempts { get; init; } = [];
}

/// <summary>A time in the queue: from an event's acceptance or replay, until it was delivered or parked.</summary>
internal readonly record struct QueuedPeriod(DateTimeOffset Since, DateTimeOffset Until)
{
    /// <summary>Whether records have expired that may have parked and replayed the event within this period.</summary>
    public bool MayHideParking { get; init; }
}
