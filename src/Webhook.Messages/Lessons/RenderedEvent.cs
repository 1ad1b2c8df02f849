using Newtonsoft.Json;
using Webhook.Messages.Serialization;

namespace Webhook.Messages;

/// <summary>
/// An event whose payload is already JSON. Events are transmitted, stored and delivered in this form. A
/// <see cref="LessonCompleted"/> is converted to it during serialization.
/// </summary>
/// <param name="SubscriptionId">The subscription's id.</param>
/// <param name="EventId">The event's id.</param>
/// <param name="Payload">The payload, as UTF-8 JSON.</param>
public sealed record RenderedEvent(
    string SubscriptionId, string EventId, [property: JsonConverter(typeof(PayloadConverter))] ReadOnlyMemory<byte> Payload)
{
    /// <summary>
    /// The W3C Trace Context <c>traceparent</c> of the event, or null. It is not part of the payload and does not affect
    /// equality. A malformed value is ignored.
    /// </summary>
    public string? TraceParent { get; init; }

    /// <summary>Null unless <see cref="AsOutboxRow"/> created the event. Not serialized.</summary>
    internal Action<Rejected>? OutboxCallback { get; private init; }

    /// <summary>False unless <see cref="AsOnceAccepted"/> created the event. Not serialized.</summary>
    internal bool WasAccepted { get; private init; }

    /// <summary>
    /// Returns a copy for an outbox to send. If unknown fields are the copy's only fault, <see cref="LessonEventSender"/> sends
    /// it anyway, because the nodes may be newer than the outbox. This also works through a wrapper around the sender.
    /// </summary>
    /// <param name="onTemporaryRejection">Called for each rejection that the sender retries by itself.</param>
    public RenderedEvent AsOutboxRow(Action<Rejected> onTemporaryRejection)
    {
        ArgumentNullException.ThrowIfNull(onTemporaryRejection);
        return this with { OutboxCallback = onTemporaryRejection };
    }

    /// <summary>
    /// Returns a copy for an outbox to resend, if the cluster has accepted the event before. If its type is no longer selected,
    /// <see cref="LessonEventSender"/> reports that to the cluster, which lists the event as rejected.
    /// </summary>
    public RenderedEvent AsOnceAccepted() => this with
    {
        WasAccepted = true,
        // old data: 0.22
        // That version accepted NaN in data as null, and an outbox keeps the original bytes.
        Payload = PayloadText.WithoutNaN(Payload),
    };

    /// <summary>Compares the ids and the payload bytes.</summary>
    public bool Equals(RenderedEvent? other) =>
        other is not null
        && SubscriptionId == other.SubscriptionId
        && EventId == other.EventId
        && Payload.Span.SequenceEqual(other.Payload.Span);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(SubscriptionId, EventId, Payload.Length);
}
