using System.Text.Json.Serialization;
using Webhook.Messages.Serialization;

namespace Webhook.Messages;

/// <summary>
/// The cluster's reply to an event: <see cref="Accepted"/>, <see cref="Duplicate"/> or <see cref="Rejected"/>. The cluster sends
/// at most one receipt each time it receives the event, and only once the outcome is durable.
/// </summary>
/// <param name="SubscriptionId">The subscription id, exactly as it was sent.</param>
/// <param name="EventId">The event id, exactly as it was sent.</param>
[JsonDerivedType(typeof(Accepted), nameof(Accepted))]
[JsonDerivedType(typeof(Duplicate), nameof(Duplicate))]
[JsonDerivedType(typeof(Rejected), nameof(Rejected))]
[Newtonsoft.Json.JsonConverter(typeof(ReceiptConverter))]
public abstract record Receipt(string SubscriptionId, string EventId)
{
    /// <summary>Tells <see cref="ReceiptConverter"/> which type to create.</summary>
    [Newtonsoft.Json.JsonProperty]
    internal string Kind => GetType().Name;
}

/// <summary>The event is stored durably and will be delivered at least once, even after a crash.</summary>
/// <param name="SubscriptionId">The subscription that owns the event.</param>
/// <param name="EventId">The event's id.</param>
[Newtonsoft.Json.JsonConverter(typeof(ReceiptConverter.Off))]
public sealed record Accepted(string SubscriptionId, string EventId) : Receipt(SubscriptionId, EventId);

/// <summary>
/// An event with the same id and payload was already accepted, so this copy was not stored. Treat it as success.
/// </summary>
/// <param name="SubscriptionId">The subscription that owns the event.</param>
/// <param name="EventId">The event's id.</param>
[Newtonsoft.Json.JsonConverter(typeof(ReceiptConverter.Off))]
public sealed record Duplicate(string SubscriptionId, string EventId) : Receipt(SubscriptionId, EventId);

/// <summary>The cluster rejected the event and did not store it.</summary>
/// <param name="SubscriptionId">The subscription that the event was for.</param>
/// <param name="EventId">The event's id.</param>
/// <param name="Reason">
/// Why the event was rejected. Only <see cref="RejectReason.Overloaded"/>, and <see cref="RejectReason.OutboxFull"/> with a
/// <see cref="RetryAfter"/>, are worth retrying.
/// </param>
/// <param name="Field">
/// For <see cref="RejectReason.Invalid"/>, the path of the invalid field, such as <c>lesson.retake_score</c>. For
/// <see cref="RejectReason.NoSubscription"/>, <c>type</c> if the subscription has not selected the event's type. Otherwise null.
/// </param>
/// <param name="Detail">A human-readable description of the problem and its fix. The wording may change.</param>
[Newtonsoft.Json.JsonConverter(typeof(ReceiptConverter.Off))]
public sealed record Rejected(string SubscriptionId, string EventId, RejectReason Reason, string? Field, string Detail)
    : Receipt(SubscriptionId, EventId)
{
    internal const string ConflictDetail =
        "The cluster already has an event with this id, but with a different payload. If the result is unchanged, keep its id, "
        + "or the customer will receive it twice; check whether a value such as a timestamp was rounded. If the result was "
        + "regraded, append a revision to its id, such as -2. A different event needs a new, random id, because row ids repeat "
        + "after a restore or failover.";

    /// <summary>
    /// For <see cref="RejectReason.OutboxFull"/>, how long to wait before retrying while the queue drains. Null if the queue is
    /// not draining, because the endpoint is failing or the subscription is paused.
    /// </summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>The <see cref="FieldProblem"/> of <see cref="Field"/>. Not serialized.</summary>
    internal string? Problem { get; init; }

    /// <summary>Whether a retry can succeed. Any other rejection is final.</summary>
    internal bool IsTemporary => Reason == RejectReason.Overloaded || RetryAfter is not null;

    /// <summary>Set only on the way to a node's table of rejections, never in the receipt that a sender gets.</summary>
    [JsonInclude]
    internal RejectedLearner? Learner { get; init; }

    /// <inheritdoc cref="Learner"/>
    [JsonInclude]
    internal RejectedLesson? Lesson { get; init; }

    /// <summary>Set like <see cref="Learner"/>, unless the event counts as a lesson.</summary>
    [JsonInclude]
    internal string? Type { get; init; }

    /// <summary>True in a sender's report if the sender is skipping reports for this subscription.</summary>
    [JsonInclude]
    internal bool? HasMore { get; init; }

    internal Rejected WithDetailsOf(ReadOnlyMemory<byte> payload) => this with
    {
        Learner = RejectedLearner.Read(payload),
        Lesson = RejectedLesson.Read(payload),
        Type = EventType.Read(SubscriptionId, payload),
    };

    internal Rejected WithoutDetails() => this with { Learner = null, Lesson = null, Type = null };
}

/// <summary>Why the cluster rejected an event.</summary>
public enum RejectReason
{
    /// <summary>No subscription has this id, or it was cancelled, or it has not selected the event's type.</summary>
    NoSubscription,

    /// <summary>A field is missing, unknown or out of range. <see cref="Rejected.Field"/> names it.</summary>
    Invalid,

    /// <summary>The event id was already accepted with a different payload.</summary>
    Conflict,

    /// <summary>The payload is larger than <see cref="Limits.PayloadBytes"/>.</summary>
    TooLarge,

    /// <summary>
    /// The subscription's queue has reached its limit of events or bytes. If the queue is draining, the receipt has a
    /// <see cref="Rejected.RetryAfter"/>.
    /// </summary>
    OutboxFull,

    /// <summary>The cluster cannot store the event right now. Retry later.</summary>
    Overloaded,
}
