using System.Text.Json.Serialization;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>The trace of a rejected event. It contains no learner data.</summary>
/// <param name="EventId">The event's id; null if the id was invalid.</param>
/// <param name="Reason">
/// Why the event was rejected. <c>NoSubscription</c> means that the subscription was cancelled. With the field <c>type</c>, it
/// means that an outbox resent an accepted event whose type was no longer selected.
/// </param>
/// <param name="Field">The first invalid field; null if there is none, or if its name could contain learner data.</param>
/// <param name="Retryable">Whether the sender was asked to retry, so that the event may have been accepted since.</param>
/// <param name="At">When the event was last rejected for this reason, in UTC.</param>
public sealed record RejectedEvent(string? EventId, RejectReason Reason, string? Field, bool Retryable, DateTimeOffset At)
{
    internal const int MaxFieldLength = 64;

    /// <summary>
    /// Whether the field is <c>missing</c>, <c>unknown</c> or <c>invalid</c>. Omitted if no field is at fault, or if an older
    /// version rejected the event.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }

    /// <summary>True if the subscription is known to have accepted this id and type since. Omitted otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AcceptedLater { get; init; }

    /// <summary>True if an operator has marked the rejection as resolved. Omitted otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Resolved { get; init; }

    /// <summary>The event's lesson; a value that could not be read is empty. Omitted if neither could, and for readers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LessonSummary? Lesson { get; init; }

    /// <summary>The event's type, or <c>(invalid name)</c>. Omitted if the event counts as a lesson.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Type { get; init; }

    /// <summary>Whether the rejection causes a warning. A cancelled subscription no longer wanted the event.</summary>
    internal bool IsFinal => !Retryable && (Reason != RejectReason.NoSubscription || IsUnselected);

    /// <summary>Whether the type was not selected. Such a rejection is stored only if the event was once accepted.</summary>
    internal bool IsUnselected => Reason == RejectReason.NoSubscription && Field == EventType.Field;

    /// <summary>Whether the sender left further rejections unreported. Only counted, never stored with the event.</summary>
    internal bool HasMore { get; init; }

    /// <summary>Known only until the rejection is stored, which replaces it with keyed hashes. Never serialized.</summary>
    internal LearnerKey? Learner { get; init; }

    /// <summary>What a search can match, besides the event id and the learner's hashes.</summary>
    internal EventFields Fields => EventFields.None with { Lesson = Lesson, Type = Type };

    /// <summary>The reason, for a place that does not show the type next to it.</summary>
    internal string DetailWithType =>
        IsUnselected || Type is null or EventType.InvalidName ? Detail : $"{Detail} The event's type is {Type}.";

    /// <summary>A description of the reason. The wording may change.</summary>
    public string Detail => Reason switch
    {
        _ when IsUnselected =>
            $"An outbox resent an accepted event, but the type {Type ?? EventType.Lesson} was no longer selected. "
                + "Select the type, then have an operator run 'webhook outbox retry'.",
        RejectReason.NoSubscription => "The subscription was cancelled.",
        RejectReason.Invalid when Field is not null => $"The field {Field} is {Problem ?? "missing, unknown or invalid"}.",
        RejectReason.Invalid => Problem is null ? "The payload is invalid." : $"A field is {Problem}.",
        RejectReason.Conflict => "The event id was already used for a different payload.",
        RejectReason.TooLarge => "The payload is too large.",
        RejectReason.OutboxFull => Retryable ? "The queue was full. The sender was asked to retry." : "The queue was full.",
        _ => "The node was overloaded or unavailable. The sender was asked to retry.",
    };

    /// <summary>
    /// Keeps the parts of a receipt that are safe to log and store. Its detail can quote the payload, and an invalid id or an
    /// unknown field name can be any text, such as an email address.
    /// </summary>
    public static RejectedEvent From(Rejected receipt, DateTimeOffset now) => new(
        Ids.CheckEventId(receipt.EventId) is null ? receipt.EventId : null,
        receipt.Reason,
        receipt.Field is { Length: > 0 and <= MaxFieldLength } name && name.All(IsFieldCharacter) ? name : null,
        receipt.IsTemporary,
        now)
    {
        Problem = receipt.Problem,
        Type = EventType.Clean(receipt.Type),
        HasMore = receipt.HasMore == true,
    };

    /// <summary>
    /// Whether two events with the same id can be the same event. Null is a lesson. An invalid name may have been meant for any
    /// other type.
    /// </summary>
    internal static bool IsSameType(string? a, string? b) =>
        a == b || (a is not null && b is not null && (a == EventType.InvalidName || b == EventType.InvalidName));

    private static bool IsFieldCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-';
}
