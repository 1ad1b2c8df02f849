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
}
