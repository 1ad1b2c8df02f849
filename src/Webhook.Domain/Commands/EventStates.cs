namespace Webhook.Domain.Commands;

/// <summary>The states that events cannot be listed by. <see cref="EventFilter"/> has the others.</summary>
internal static class EventStates
{
    public const string Rejected = "rejected";

    public const string Dropped = "dropped";

    /// <summary>Accepted, but neither delivered nor held, as after a cancellation.</summary>
    public const string Removed = "removed";

    /// <summary>Accepted, but what followed could not be established.</summary>
    public const string Unknown = "unknown";

    /// <summary>
    /// The state of an accepted event that is no longer held, and has no record of a delivery, a drop or an erasure. If the
    /// subscription was restored from memory since the acceptance, a failover may have lost that record.
    /// </summary>
    public static string WithoutOutcome(long number, GenerationStart start) =>
        number > 0 && number <= start.RestoredNumber ? Unknown : Removed;
}
