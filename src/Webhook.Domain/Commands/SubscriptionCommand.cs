using System.Text.Json.Serialization;

namespace Webhook.Domain.Commands;

/// <summary>A message for one subscription; the shard region finds the actor by the id.</summary>
public interface ISubscriptionMessage
{
    /// <summary>The subscription's id.</summary>
    string SubscriptionId { get; }
}

/// <summary>A message that may change a subscription.</summary>
public abstract record SubscriptionCommand(string SubscriptionId) : ISubscriptionMessage;

/// <summary>Hands over an event. Answer: a <see cref="Messages.Receipt"/>.</summary>
public sealed record AcceptEvent(string SubscriptionId, string EventId, ReadOnlyMemory<byte> Payload)
    : SubscriptionCommand(SubscriptionId)
{
    /// <summary>The trace that it belongs to, as a <c>traceparent</c>; null for none.</summary>
    public string? TraceParent { get; init; }

    /// <summary>For what operators are told: when it happened, UTC. Null for lesson events.</summary>
    public DateTimeOffset? HappenedAt { get; init; }
}

/// <summary>
/// Creates a subscription or changes its settings. Answer: <see cref="SubscriptionStored"/> or <see cref="CommandRejected"/>.
/// </summary>
/// <param name="SubscriptionId">The id.</param>
/// <param name="Change">What to change.</param>
/// <param name="Discard">
/// Whether a cancelled subscription that is created again loses what it still holds; null when the call does not say, which is
/// refused where that could reach another person's endpoint.
/// </param>
public record PutSubscription(string SubscriptionId, SettingsChange Change, bool? Discard) : SubscriptionCommand(SubscriptionId);

/// <summary>
/// A <see cref="PutSubscription"/> that creates and changes nothing: where the subscription is in use it is rejected.
/// </summary>
public sealed record CreateSubscription(string SubscriptionId, SettingsChange Change, bool? Discard)
    : PutSubscription(SubscriptionId, Change, Discard);

/// <summary>Cancels. Answer: <see cref="SubscriptionView"/> or <see cref="CommandRejected"/>; so for the next two.</summary>
public sealed record CancelSubscription(string SubscriptionId) : SubscriptionCommand(SubscriptionId);

/// <summary>Holds by hand.</summary>
public sealed record PauseSubscription(string SubscriptionId) : SubscriptionCommand(SubscriptionId);

/// <summary>Ends a pause, a wait or a suspension and tries now, with all retries available.</summary>
public sealed record ResumeSubscription(string SubscriptionId) : SubscriptionCommand(SubscriptionId)
{
    /// <summary>Set for requests from the customer portal, which are rejected during a pause: only operators pause.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ByCustomer { get; init; }
}

/// <summary>
/// Puts parked events at the end of the outbox. Answer: <see cref="Replayed"/> or <see cref="CommandRejected"/>.
/// </summary>
/// <param name="SubscriptionId">The id.</param>
/// <param name="EventIds">Which; null for all that are parked.</param>
public sealed record ReplayParkedEvents(string SubscriptionId, IReadOnlyList<string>? EventIds)
    : SubscriptionCommand(SubscriptionId);

/// <summary>
/// Puts one delivered event at the end of the outbox again. Answer: <see cref="Replayed"/> or <see cref="CommandRejected"/>.
/// </summary>
public sealed record ReplayDeliveredEvent(string SubscriptionId, string EventId, ReadOnlyMemory<byte> Payload)
    : SubscriptionCommand(SubscriptionId)
{
    /// <summary>
    /// The latest record when the search for the payload began: what was erased since, or belongs to an earlier owner since, is
    /// not sent. Null when that is not known.
    /// </summary>
    public long? ReadAt { get; init; }

    // compat: 0.3
    /// <summary>When the event was first accepted, UTC. Null from a node of version 0.3.0.</summary>
    public DateTimeOffset? AcceptedAt { get; init; }

    /// <summary>The event's number; 0 if an earlier version delivered it. Then it gets one now.</summary>
    public long Number { get; init; }
}

/// <summary>Drops a held event for good. Answer: <see cref="EventView"/> as it was, or <see cref="CommandRejected"/>.</summary>
public sealed record DropEvent(string SubscriptionId, string EventId) : SubscriptionCommand(SubscriptionId);

/// <summary>
/// Erases events, whatever became of them: their payloads, wherever they are, and what the endpoint answered. Answer, when that
/// is done: <see cref="ExpiredDeleted"/>, or <see cref="CommandRejected"/>.
/// </summary>
public sealed record EraseEvents(string SubscriptionId, IReadOnlyList<string> EventIds) : SubscriptionCommand(SubscriptionId);

/// <summary>Sends a sample payload. Answer: <see cref="TestSent"/> or <see cref="CommandRejected"/>.</summary>
public sealed record SendTest(string SubscriptionId) : SubscriptionCommand(SubscriptionId);
