using System.Runtime.Serialization;
using Webhook.Domain.Events;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>Takes a record of several accepted events apart, and puts it together.</summary>
internal static class EventsAcceptedFormat
{
    public static (EventsAcceptedHeader Header, ReadOnlyMemory<byte> Payloads) Split(EventsAccepted record) => (
        new EventsAcceptedHeader(HeadersOf(record.Accepted), record.At, record.Delivered),
        record.Accepted is [var only] ? only.Payload : PayloadBlock.Of(record.Accepted, static e => e.Payload));

    public static EventsAccepted Join(EventsAcceptedHeader header, ReadOnlyMemory<byte> payloads)
    {
        if (header.Events.Count == 0
            || header.Events.Any(e => e.Bytes < 0)
            || header.Events.Sum(e => (long)e.Bytes) != payloads.Length)
        {
            throw new SerializationException(
                $"A record of {header.Events.Count} events has {payloads.Length} bytes of payloads, which is not what its events "
                    + "say.");
        }

        var accepted = new EventAccepted[header.Events.Count];
        var at = 0;
        var number = 0L;
        for (var i = 0; i < accepted.Length; i++)
        {
            var e = header.Events[i];
            number = e.Number ?? After(number);
            // Each payload gets its own array: a slice would keep all of them alive until the last one is delivered.
            accepted[i] = new EventAccepted(e.EventId, header.At, payloads.Slice(at, e.Bytes).ToArray())
            {
                Number = number,
                TraceParent = e.TraceParent,
                NearlyFullOf = e.NearlyFullOf,
            };
            at += e.Bytes;
        }

        return new EventsAccepted(header.Delivered, accepted);
    }

    private static AcceptedHeader[] HeadersOf(IReadOnlyList<EventAccepted> accepted)
    {
        var headers = new AcceptedHeader[accepted.Count];
        var number = 0L;
        for (var i = 0; i < headers.Length; i++)
        {
            var e = accepted[i];
            headers[i] = new AcceptedHeader(
                e.EventId, e.Payload.Length, e.TraceParent, e.NearlyFullOf, e.Number == After(number) ? null : e.Number);
            number = e.Number;
        }

        return headers;
    }

    /// <summary>The number that need not be written after this one; events of earlier versions have none.</summary>
    private static long After(long number) => number == 0 ? 0 : number + 1;
}
