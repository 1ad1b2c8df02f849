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

    /// <summary>The record that accepted the oldest id; null if the window is empty.</summary>
    public long? FirstRecord => Count == 0 ? null : _log!.Slice(_first, 1)[0].PayloadRecord;

    /// <summary>The memory use, including the log's expired ids and spare capacity.</summary>
    public long Bytes => _log?.Bytes ?? 0;

    /// <summary>A copy of all ids in the window, oldest first.</summary>
    public IReadOnlyList<DeduplicationEntry> ByAge => _log is null ? [] : _log.Slice(_first, Count);

    /// <summary>Rebuilds the window from a snapshot's ids, which are ordered oldest first.</summary>
    public static DeduplicationWindow Restore(IReadOnlyList<DeduplicationEntry> byAge) =>
        byAge.Count == 0 ? None : new(DeduplicationLog.Create(byAge), 0, byAge.Count);

    public DeduplicationEntry? Find(string eventId) => _log?.Find(eventId, _first, _end);

    /// <summary>Adds <paramref name="id"/> and evicts up to two of the oldest ids, if they have expired.</summary>
    public DeduplicationWindow Add(DeduplicationEntry id)
    {
        // The ids that follow a lost event are about to be resent too, so its resend evicts none of them.
        var isResend = _log is { MayHaveLost: true } && Count < MaxCount && Find(id.EventId) is { IsLost: true };
        var (log, first) = Appendable(id.EventId);
        log.Append(id);
        var maxFirst = isResend ? first : first + MaxEvictedPerEvent;
        while (first < maxFirst && HasExpired(log, first, log.Count, id.AcceptedAt))
        {
            first++;
        }

        return new DeduplicationWindow(log, first, log.Count);
    }

    /// <summary>Whether adding <paramref name="count"/> ids would evict fewer ids than that.</summary>
    public bool WouldGrow(int count, DateTimeOffset now) =>
        _log is null || count > Count || !HasExpired(_log, _first + count - 1, _end + count, now);

    /// <summary>
    /// Evicts all expired ids from before <paramref name="acceptedBefore"/>. After an import, <see cref="Add"/> could take years.
    /// </summary>
    public DeduplicationWindow Trim(DateTimeOffset acceptedBefore, DateTimeOffset now)
    {
        if (_log is null)
        {
            return this;
        }

        var first = _first;
        while (HasExpired(_log, first, _end, now) && _log.AcceptedAt(first) < acceptedBefore)
        {
            first++;
        }

        return first == _first ? this : new DeduplicationWindow(_log.Copy(first, _end), 0, _end - first);
    }

    /// <summary>Whether a window that ends before <paramref name="end"/> may evict the id at <paramref name="index"/>.</summary>
    private static bool HasExpired(DeduplicationLog log, int index, int end, DateTimeOffset now) =>
        end - index > MaxCount || (end - index > MinCount && now - log.AcceptedAt(index) > MinAge);

    /// <summary>Returns the shared log, or a copy of the window if the log is full or another instance has appended.</summary>
    private (DeduplicationLog Log, int First) Appendable(string eventId)
    {
        var log = _log ?? DeduplicationLog.Empty;
        return log.Count == _end && log.HasRoomFor(eventId) ? (log, _first) : (log.Copy(_first, _end, eventId), 0);
    }
}

/// <summary>An entry in the deduplication window.</summary>
/// <param name="EventId">The event's id.</param>
/// <param name="Hash">The hash of the accepted payload.</param>
/// <param name="AcceptedAt">When the event was accepted.</param>
/// <param name="PayloadRecord">The number of the journal record that contains the payload.</param>
public sealed record DeduplicationEntry(string EventId, PayloadHash Hash, DateTimeOffset AcceptedAt, long PayloadRecord)
{
    /// <summary>
    /// Whether a failover has lost the event's records. The same payload is then stored again, and any other is still a conflict.
    /// </summary>
    public bool IsLost { get; init; }
}
