using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <param name="Event">The event with its payload, which is empty if it has expired.</param>
/// <param name="At">The time by which a range selects the event: its delivery, or its acceptance if it was filtered.</param>
public sealed record ReplayableEvent(EventAccepted Event, DateTimeOffset At);
