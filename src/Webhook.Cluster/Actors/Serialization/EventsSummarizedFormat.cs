using System.Runtime.Serialization;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>Delta-encodes the sequence numbers and times of summaries, in about 15 bytes each plus the event id.</summary>
internal static class EventsSummarizedFormat
{
    public static bool HasFiltered(EventsSummarized record) => record.Events.Any(e => e.IsFiltered);

    public static (EventsSummarizedHeader Header, ReadOnlyMemory<byte> Block) Split(EventsSummarized record)
    {
        using var block = new MemoryStream();
        using var writer = new BinaryWriter(block);
        var (number, time) = (0L, record.At.ToUnixTimeMilliseconds());
        var hasFiltered = HasFiltered(record);
        foreach (var e in record.Events)
        {
            writer.Write7BitEncodedInt64(e.Number - number);
            writer.Write(e.EventId);
            writer.Write(e.Learner.Email);
            writer.Write(e.Learner.Id);
            number = e.Number;
            WriteTime(e.AcceptedAt);
            WriteTime(e.DeliveredAt);
            if (hasFiltered)
            {
                writer.Write(e.IsFiltered);
            }
        }

        return (new EventsSummarizedHeader(record.Events.Count, record.At, hasFiltered ? true : null), block.ToArray());

        // Zigzag encoding keeps small negative deltas short. 0 means null.
        void WriteTime(DateTimeOffset? at)
        {
            if (at?.ToUnixTimeMilliseconds() is not { } milliseconds)
            {
                writer.Write7BitEncodedInt64(0);
                return;
            }

            var delta = milliseconds - time;
            writer.Write7BitEncodedInt64(1 + (delta < 0 ? (-delta * 2) - 1 : delta * 2));
            time = milliseconds;
        }
    }

    public static EventsSummarized Join(EventsSummarizedHeader header, ReadOnlyMemory<byte> block)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(block.ToArray()));
            var (number, time) = (0L, header.At.ToUnixTimeMilliseconds());
            var events = new List<EventSummary>();
            while (events.Count < header.Count)
            {
                number += reader.Read7BitEncodedInt64();
                events.Add(
                    new EventSummary(number, reader.ReadString())
                    {
                        Learner = new LearnerHash(reader.ReadUInt32(), reader.ReadUInt32()),
                        AcceptedAt = ReadTime(),
                        DeliveredAt = ReadTime(),
                        IsFiltered = header.HasFiltered == true && reader.ReadBoolean(),
                    });
            }

            return new EventsSummarized(events, header.At);

            DateTimeOffset? ReadTime()
            {
                var written = reader.Read7BitEncodedInt64() - 1;
                if (written < 0)
                {
                    return null;
                }

                time += written % 2 == 0 ? written / 2 : -(written / 2) - 1;
                return DateTimeOffset.FromUnixTimeMilliseconds(time);
            }
        }
        catch (IOException e)
        {
            throw new SerializationException("Corrupt record: the summaries are truncated.", e);
        }
    }
}
