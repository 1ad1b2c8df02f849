using System.Buffers.Binary;
using Webhook.Domain;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>
/// The binary part of a snapshot's deduplication window. Each entry has four big-endian 64-bit values: the two halves of the
/// payload hash, the acceptance time in UTC ticks, and the payload's record number. As JSON, these entries
/// dominated the size of a snapshot and the time to write it.
/// </summary>
internal static class DeduplicationBlock
{
    private const int Bytes = 32;

    public static long LengthOf(int count) => (long)count * Bytes;

    /// <summary>Writes the entries into <paramref name="to"/>, which must have the size of the block.</summary>
    public static void Write(IReadOnlyList<DeduplicationEntry> ids, Span<byte> to)
    {
        foreach (var id in ids)
        {
            BinaryPrimitives.WriteUInt64BigEndian(to, id.Hash.High);
            BinaryPrimitives.WriteUInt64BigEndian(to[8..], id.Hash.Low);
            BinaryPrimitives.WriteInt64BigEndian(to[16..], id.AcceptedAt.UtcTicks);
            BinaryPrimitives.WriteInt64BigEndian(to[24..], id.PayloadRecord);
            to = to[Bytes..];
        }
    }

    /// <summary>Combines the ids from the snapshot's header with their entries.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A timestamp is invalid.</exception>
    public static List<DeduplicationEntry> Read(IReadOnlyList<string> ids, ReadOnlySpan<byte> from)
    {
        var remembered = new List<DeduplicationEntry>(ids.Count);
        foreach (var id in ids)
        {
            ArgumentNullException.ThrowIfNull(id);
            remembered.Add(new DeduplicationEntry(
                id,
                new PayloadHash(BinaryPrimitives.ReadUInt64BigEndian(from), BinaryPrimitives.ReadUInt64BigEndian(from[8..])),
                new DateTimeOffset(BinaryPrimitives.ReadInt64BigEndian(from[16..]), TimeSpan.Zero),
                BinaryPrimitives.ReadInt64BigEndian(from[24..])));
            from = from[Bytes..];
        }

        return remembered;
    }
}
