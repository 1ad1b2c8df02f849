using System.Runtime.Serialization;
using Webhook.Domain.Events;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>Splits a batch of accepted events into a JSON header and a block of payloads, and joins them again.</summary>
internal static class EventsAcceptedFormat
{
    public static (EventsAcceptedHeader Header, ReadOnlyMemory<byte> Payloads) Split(EventsAccepted record) => (
        new EventsAcceptedHeader(CreateHeaders(record.Accepted), record.At, record.Delivered),
        record.Accepted is [var only] ? only.Payload : PayloadBlock.Concat(record.Accepted, static e => e.Payload));

    public static EventsAccepted Join(EventsAcceptedHeader header, ReadOnlyMemory<byte> payloads)
    {
        if (header.Events.Count == 0
            || header.Events.Any(e => e.Bytes < 0)
            || header.Events.Sum(e => (long)e.Bytes) != payloads.Length)
        {
            throw new SerializationException(
                $"Corrupt record: {payloads.Length} payload bytes do not match the sizes of its {header.Events.Count} events.");
        }

        var accepted = new EventAccepted[header.Events.Count];
        var at = 0;
        var number = 0L;
        for (var i = 0; i < accepted.Length; i++)
        {
            var e = header.Events[i];
            number = e.Number ?? NextNumber(number);
            // Each payload gets its own array: a slice would keep all of them alive until the last one is delivered.
            accepted[i] = new EventAccepted(e.EventId, header.At, payloads.Slice(at, e.Bytes).ToArray())
            {
                Number = number,
                IsFiltered = e.Filtered == true,
                HasFilterError = e.FilterError == true,
                IsFilterUndecided = e.FilterUndecided == true,
                TraceParent = e.TraceParent,
                NearlyFullOf = e.NearlyFullOf,
                Learner = e.LearnerHash,
            };
            at += e.Bytes;
        }

        return new EventsAccepted(header.Delivered, accepted);
    }

    /// <summary>Runs for every batch that is written, so it does not allocate.</summary>
    public static bool HasFiltered(EventsAccepted record)
    {
        for (var i = 0; i < record.Accepted.Count; i++)
        {
            if (record.Accepted[i].IsFiltered)
            {
                return true;
            }
        }

        return false;
    }

    private static AcceptedHeader[] CreateHeaders(IReadOnlyList<EventAccepted> accepted)
    {
        var headers = new AcceptedHeader[accepted.Count];
        var number = 0L;
        for (var i = 0; i < headers.Length; i++)
        {
            var e = accepted[i];
            headers[i] = new AcceptedHeader(
                e.EventId, e.Payload.Length, e.TraceParent, e.NearlyFullOf, e.Number == NextNumber(number) ? null : e.Number,
                e.IsFiltered ? true : null, e.HasFilterError ? true : null, e.IsFilterUndecided ? true : null, e.Learner);
            number = e.Number;
        }

        return headers;
    }

    /// <summary>
    /// The sequence number of an event whose header omits it: the previous number plus one, or 0 for events from before 0.5.0.
    /// </summary>
    private static long NextNumber(long number) => number == 0 ? 0 : number + 1;
}
