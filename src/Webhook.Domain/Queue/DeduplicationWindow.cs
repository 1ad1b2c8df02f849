namespace Webhook.Domain;

/// <summary>
/// The ids of the last 1,000 accepted events or of the last ten minutes, whichever is more; at most 50,000. Behaves like
/// an immutable list: all values share one log, and each sees only its part. (A tree of immutable nodes cost more, in garbage,
/// than the rest of an event's state.) One thread at a time may use values that come from each other, save <see cref="ByAge"/>.
/// </summary>
public sealed class DeduplicationWindow
{
    private const int AtLeast = 1_000;
    private const int AtMost = 50_000;
    private static readonly TimeSpan For = TimeSpan.FromMinutes(10);

    /// <summary>Nothing remembered.</summary>
    public static readonly DeduplicationWindow None = new(null, 0, 0);

    private readonly DeduplicationLog? _log;
    private readonly int _first;
    private readonly int _end;

    private DeduplicationWindow(DeduplicationLog? log, int first, int end) => (_log, _first, _end) = (log, first, end);

    /// <summary>How many are remembered.</summary>
    public int Count => _end - _first;

    /// <summary>When the latest was accepted, and how long after the one before; null where there are not two.</summary>
    public (DateTimeOffset At, TimeSpan Gap)? Latest =>
        Count < 2 ? null : (_log![_end - 1].AcceptedAt, _log[_end - 1].AcceptedAt - _log[_end - 2].AcceptedAt);

    /// <summary>All of them, oldest first.</summary>
    public IReadOnlyList<RememberedId> ByAge => _log is null ? [] : _log.Slice(_first, Count);

    /// <summary>The ids that a snapshot kept, oldest first.</summary>
    public static DeduplicationWindow Restore(IReadOnlyList<RememberedId> byAge) =>
        byAge.Count == 0 ? None : new(new DeduplicationLog(byAge), 0, byAge.Count);

    /// <summary>What is known of <paramref name="eventId"/>, or null.</summary>
    public RememberedId? Find(string eventId) => _log?.Find(eventId, _first, _end);

    /// <summary>Adds <paramref name="id"/> and forgets what is too old by then.</summary>
    public DeduplicationWindow Add(RememberedId id)
    {
        var (log, first) = Appendable();
        log.Append(id);
        var end = log.Count;
        while (end - first > AtLeast && (end - first > AtMost || id.AcceptedAt - log[first].AcceptedAt > For))
        {
            first++;
        }

        return new DeduplicationWindow(log, first, end);
    }

    /// <summary>
    /// The log, or a copy of the window where another value has appended to it already, or most of it is forgotten.
    /// </summary>
    private (DeduplicationLog Log, int First) Appendable() =>
        _log is { } log && log.Count == _end && _first <= Math.Max(AtLeast, Count) / 2
            ? (log, _first)
            : (new DeduplicationLog(ByAge), 0);
}

/// <summary>An id that was accepted, so that the same event sent again is known.</summary>
/// <param name="EventId">The id.</param>
/// <param name="Hash">Of the payload that was accepted under it.</param>
/// <param name="AcceptedAt">When, UTC.</param>
/// <param name="PayloadRecord">Sequence number of the record that carries the payload.</param>
public sealed record RememberedId(string EventId, PayloadHash Hash, DateTimeOffset AcceptedAt, long PayloadRecord);

/// <summary>Ids in the order in which they were accepted. Only grows, so that what was read from it stays true.</summary>
internal sealed class DeduplicationLog
{
    private readonly Dictionary<string, int> _latest;

    /// <summary>For an id that was accepted again after it was forgotten: its earlier position, by its later one.</summary>
    private Dictionary<int, int>? _earlier;
    private RememberedId[] _ids;

    /// <summary>A log that begins with <paramref name="ids"/>.</summary>
    public DeduplicationLog(IReadOnlyList<RememberedId> ids)
    {
        _ids = new RememberedId[Math.Max(4, ids.Count)];
        _latest = new Dictionary<string, int>(ids.Count, StringComparer.Ordinal);
        foreach (var id in ids)
        {
            Append(id);
        }
    }

    public int Count { get; private set; }

    public RememberedId this[int at] => _ids[at];

    public void Append(RememberedId id)
    {
        if (Count == _ids.Length)
        {
            // The old array stays as it is, for whoever reads a part of it on another thread.
            Array.Resize(ref _ids, 2 * Count);
        }

        if (!_latest.TryAdd(id.EventId, Count))
        {
            (_earlier ??= [])[Count] = _latest[id.EventId];
            _latest[id.EventId] = Count;
        }

        _ids[Count++] = id;
    }

    /// <summary>The latest entry of an id from <paramref name="first"/> on and before <paramref name="end"/>, or null.</summary>
    public RememberedId? Find(string eventId, int first, int end)
    {
        var isThere = _latest.TryGetValue(eventId, out var at);
        while (isThere && at >= end)
        {
            isThere = _earlier is not null && _earlier.TryGetValue(at, out at);
        }

        return isThere && at >= first ? _ids[at] : null;
    }

    public IReadOnlyList<RememberedId> Slice(int first, int count) => new ArraySegment<RememberedId>(_ids, first, count);
}
