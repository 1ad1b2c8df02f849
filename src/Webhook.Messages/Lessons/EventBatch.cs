using System.Runtime.Serialization;
using Newtonsoft.Json;
using Webhook.Messages.Serialization;

namespace Webhook.Messages;

/// <summary>
/// Several events from one sender in a single message to the gateway, which amortizes the cost per message. Each event gets its
/// own receipt.
/// </summary>
/// <remarks>The payloads of a deserialized batch share one buffer. Copy a payload before keeping it.</remarks>
/// <param name="Events">The events, in the order in which they were sent.</param>
public sealed record EventBatch(
    // Akka's default serializer would store the list's type, and cannot create the type of a collection expression.
    [property: JsonProperty(TypeNameHandling = TypeNameHandling.None)] IReadOnlyList<RenderedEvent> Events)
{
    /// <summary>The maximum number of events in a batch, so that one batch cannot occupy the gateway for too long.</summary>
    internal const int MaxEvents = 120;

    /// <summary>
    /// The maximum size of a batch, including ids and trace context. A batch is copied several times in transit, and copies of
    /// 85,000 bytes or more would go on the large object heap.
    /// </summary>
    internal const int MaxBytes = 80_000;

    /// <summary>An upper bound for an event's trace context, lengths and JSON property names.</summary>
    private const int Overhead = 200;

    /// <summary>The size that <paramref name="e"/> counts towards <see cref="MaxBytes"/>.</summary>
    internal static int SizeOf(RenderedEvent e) => e.Payload.Length + e.SubscriptionId.Length + e.EventId.Length + Overhead;

    internal static (BatchHeader Header, ReadOnlyMemory<byte> Payloads) Split(EventBatch batch) =>
        (new BatchHeader([.. batch.Events.Select(ToHeader)]), PayloadBlock.Concat(batch.Events, static e => e.Payload));

    internal static EventBatch Join(BatchHeader header, ReadOnlyMemory<byte> payloads)
    {
        var events = new List<RenderedEvent>(header.Events.Count);
        var at = 0;
        foreach (var e in header.Events)
        {
            if (e.Length < 0 || e.Length > payloads.Length - at)
            {
                throw new SerializationException(
                    $"Event {events.Count + 1} of a batch declares {e.Length} bytes, but {payloads.Length - at} remain.");
            }

            events.Add(
                new RenderedEvent(e.SubscriptionId, e.EventId, payloads.Slice(at, e.Length)) { TraceParent = e.TraceParent });
            at += e.Length;
        }

        return at == payloads.Length ? new EventBatch(events)
            : throw new SerializationException($"The batch has {payloads.Length - at} trailing bytes.");
    }

    private static BatchedEvent ToHeader(RenderedEvent e) =>
        new() { SubscriptionId = e.SubscriptionId, EventId = e.EventId, Length = e.Payload.Length, TraceParent = e.TraceParent };
}
