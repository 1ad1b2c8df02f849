namespace Webhook.Domain;

/// <summary>The ids of the last 1,000 accepted events or of the last ten minutes, whichever is more, up to 50,000.</summary>
/// <remarks>
/// Behaves like an immutable list, but each instance is a slice of a shared append-only log, because an immutable tree allocated
/// more than the rest of an event's state. Instances that share a log are not thread-safe, except for <see cref="ByAge"/>.
/// </remarks>
public sealed class DeduplicationWindow
{
    private const int MinCount = 1_000;
    private const int MaxCount = 50_000;

    /// <summary>Otherwise the first event after an outage would evict the ids that senders are about to resend.</summary>
    private const int MaxEvictedPerEvent = 2;

    private static readonly TimeSpan MinAge = TimeSpan.FromMinutes(10);

    public static readonly DeduplicationWindow None = new(null, 0, 0);

    private readonly DeduplicationLog? _log;
    private readonly int _first;
    private readonly int _end;

    private DeduplicationWindow(DeduplicationLog? log, int first, int end) => (_log, _first, _end) = (log, first, end);

    public int Count => _end - _first;

    /// <summary>The estimated memory use, including expired ids that the log still has.</summary>
    public long Bytes => _log?.Bytes ?? 0;

    /// <summary>All ids in the window, oldest first.</summary>
    public IReadOnlyList<DeduplicationEntry> ByAge => _log is null ? [] : _log.Slice(_first, Count);

    /// <summary>Rebuilds the window from a snapshot's ids, which are ordered oldest first.</summary>
    public static DeduplicationWindow Restore(IReadOnlyList<DeduplicationEntry> byAge) =>
        byAge.Count == 0 ? None : new(new DeduplicationLog(byAge), 0, byAge.Count);

    public DeduplicationEntry? Find(string eventId) => _log?.Find(eventId, _first, _end);

    /// <summary>Adds <paramref name="id"/> and evicts up to two of the oldest ids, if they have expired.</summary>
    public DeduplicationWindow Add(DeduplicationEntry id)
    {
        var (log, first) = Appendable();
        log.Append(id);
        var end = log.Count;
        var maxFirst = Math.Min(first + MaxEvictedPerEvent, end - MinCount);
        while (first < maxFirst && (end - first > MaxCount || id.AcceptedAt - log[first].AcceptedAt > MinAge))
        {
            first++;
        }

        return new DeduplicationWindow(log, first, end);
    }

    /// <summary>
    /// Returns the shared log, or a copy of the window if another instance has appended to the log or too many of its entries
    /// have expired.
    /// </summary>
    private (DeduplicationLog Log, int First) Appendable() =>
        _log is { } log && log.Count == _end && _first <= Math.Max(MinCount, Count) / 2
            ? (log, _first)
            : (new DeduplicationLog(ByAge), 0);
}

/// <summary>An entry in the deduplication window.</summary>
/// <param name="EventId">The event's id.</param>
/// <param name="Hash">The hash of the accepted payload.</param>
/// <param name="AcceptedAt">When the event was accepted.</param>
/// <param name="PayloadRecord">The number of the journal record that contains the payload.</param>
public sealed record DeduplicationEntry(string EventId, PayloadHash Hash, DateTimeOffset AcceptedAt, long PayloadRecord);

/// <summary>Event ids in order of acceptance. The log is append-only, so existing slices stay valid.</summary>
internal sealed class DeduplicationLog
{
    /// <summary>The size of a <see cref="DeduplicationEntry"/> and of its id's string, without the characters.</summary>
    private const int EntryBytes = 88;

    private const int ArraySlotBytes = 8;
    private const int DictionarySlotBytes = 28;

    private readonly Dictionary<string, int> _latest;

    /// <summary>For ids that were accepted again after expiring: maps the later index to the earlier index.</summary>
    private Dictionary<int, int>? _earlier;
    private DeduplicationEntry[] _ids;
    private long _entryBytes;

    public DeduplicationLog(IReadOnlyList<DeduplicationEntry> ids)
    {
        _ids = new DeduplicationEntry[Math.Max(4, ids.Count)];
        _latest = new Dictionary<string, int>(ids.Count, StringComparer.Ordinal);
        foreach (var id in ids)
        {
            Append(id);
        }
    }

    public int Count { get; private set; }

    public long Bytes => _entryBytes + ((long)_ids.Length * ArraySlotBytes) + ((long)_latest.Capacity * DictionarySlotBytes);

    public DeduplicationEntry this[int at] => _ids[at];

    public void Append(DeduplicationEntry id)
    {
        if (Count == _ids.Length)
        {
            // The old array is left unchanged, because another thread may be reading a slice of it.
            Array.Resize(ref _ids, 2 * Count);
        }

        if (!_latest.TryAdd(id.EventId, Count))
        {
            (_earlier ??= [])[Count] = _latest[id.EventId];
            _latest[id.EventId] = Count;
        }

        _ids[Count++] = id;
        _entryBytes += EntryBytes + (sizeof(char) * id.EventId.Length);
    }

    /// <summary>
    /// Finds the newest entry for an id from index <paramref name="first"/> up to, but excluding, <paramref name="end"/>.
    /// </summary>
    public DeduplicationEntry? Find(string eventId, int first, int end)
    {
        var isFound = _latest.TryGetValue(eventId, out var at);
        while (isFound && at >= end)
        {
            isFound = _earlier is not null && _earlier.TryGetValue(at, out at);
        }

        return isFound && at >= first ? _ids[at] : null;
    }

    public IReadOnlyList<DeduplicationEntry> Slice(int first, int count) =>
        new ArraySegment<DeduplicationEntry>(_ids, first, count);
}
