using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Webhook.Domain;

/// <summary>
/// Event ids in order of acceptance, packed into three arrays of a fixed size. The log is append-only, so existing slices stay
/// valid. It has no hash table: a lookup scans two bytes for each id, with vector instructions.
/// </summary>
internal sealed class DeduplicationLog
{
    /// <summary>A new log has room for an eighth more entries.</summary>
    private const int SpareDivisor = 8;

    /// <summary>The log, its window and the headers of its arrays.</summary>
    private const int OverheadBytes = 152;

    private const int MaxStackBytes = 128;

    public static readonly DeduplicationLog Empty = new(0, 0);

    private readonly ushort[] _fingerprints;
    private readonly Slot[] _slots;

    /// <summary>Each entry's <see cref="PackedId"/>, without separators.</summary>
    private readonly byte[] _ids;

    private DeduplicationLog(int count, int idBytes)
    {
        var capacity = count + (count / SpareDivisor);
        _fingerprints = new ushort[capacity];
        _slots = new Slot[capacity];
        _ids = new byte[idBytes + (idBytes / SpareDivisor)];
    }

    public int Count { get; private set; }

    /// <summary>False if no entry is lost, which saves a lookup.</summary>
    public bool MayHaveLost { get; private set; }

    public long Bytes => OverheadBytes + ((long)_slots.Length * (Unsafe.SizeOf<Slot>() + sizeof(ushort))) + _ids.Length;

    public static DeduplicationLog Create(IReadOnlyList<DeduplicationEntry> entries)
    {
        var log = new DeduplicationLog(entries.Count, entries.Sum(entry => PackedId.GetLength(entry.EventId)));
        foreach (var entry in entries)
        {
            log.Append(entry);
        }

        return log;
    }

    public DateTimeOffset AcceptedAt(int index) => new(_slots[index].AcceptedTicks, TimeSpan.Zero);

    public bool HasRoomFor(string eventId) =>
        Count < _slots.Length && IdStart(Count) + PackedId.GetLength(eventId) <= _ids.Length;

    public void Append(DeduplicationEntry entry)
    {
        var start = IdStart(Count);
        var id = PackedId.Pack(entry.EventId, _ids.AsSpan(start));
        _fingerprints[Count] = Fingerprint(id);
        var record = entry.IsLost ? ~entry.PayloadRecord : entry.PayloadRecord;
        _slots[Count] = new Slot(entry.Hash, entry.AcceptedAt.UtcTicks, record, start + id.Length);
        MayHaveLost |= entry.IsLost;
        Count++;
    }

    /// <summary>Copies a range of entries into a log that has room for at least <paramref name="nextId"/>.</summary>
    public DeduplicationLog Copy(int first, int end, string nextId = "")
    {
        var offset = IdStart(first);
        var ids = _ids.AsSpan(offset..IdStart(end));
        var copy = new DeduplicationLog(end - first + 1, ids.Length + PackedId.GetLength(nextId));
        ids.CopyTo(copy._ids);
        _fingerprints.AsSpan(first..end).CopyTo(copy._fingerprints);
        foreach (var slot in _slots.AsSpan(first..end))
        {
            copy._slots[copy.Count++] = slot with { IdEnd = slot.IdEnd - offset };
            copy.MayHaveLost |= slot.IsLost;
        }

        return copy;
    }

    /// <summary>Finds the id's latest entry from <paramref name="first"/> until before <paramref name="end"/>.</summary>
    public DeduplicationEntry? Find(string eventId, int first, int end)
    {
        var length = PackedId.GetLength(eventId);
        var id = PackedId.Pack(eventId, length <= MaxStackBytes ? stackalloc byte[MaxStackBytes] : new byte[length]);
        var fingerprint = Fingerprint(id);
        var candidates = _fingerprints.AsSpan(first..end);
        while (candidates.LastIndexOf(fingerprint) is >= 0 and var match)
        {
            if (IdAt(first + match).SequenceEqual(id))
            {
                return EntryAt(first + match);
            }

            candidates = candidates[..match];
        }

        return null;
    }

    public IReadOnlyList<DeduplicationEntry> Slice(int first, int count) => [.. Enumerable.Range(first, count).Select(EntryAt)];

    private static ushort Fingerprint(ReadOnlySpan<byte> id) => (ushort)XxHash3.HashToUInt64(id);

    private DeduplicationEntry EntryAt(int index) =>
        new(PackedId.Unpack(IdAt(index)), _slots[index].Hash, AcceptedAt(index), _slots[index].PayloadRecord)
        {
            IsLost = _slots[index].IsLost,
        };

    private int IdStart(int index) => index == 0 ? 0 : _slots[index - 1].IdEnd;

    private ReadOnlySpan<byte> IdAt(int index) => _ids.AsSpan(IdStart(index).._slots[index].IdEnd);

    /// <summary>A lost entry has the complement of its record number, because a flag would enlarge every slot.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct Slot(PayloadHash Hash, long AcceptedTicks, long Record, int IdEnd)
    {
        public bool IsLost => Record < 0;

        public long PayloadRecord => IsLost ? ~Record : Record;
    }
}
