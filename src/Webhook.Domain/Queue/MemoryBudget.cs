namespace Webhook.Domain;

/// <summary>
/// Limits the memory that a node's subscriptions use. Queued events and deduplication windows have separate budgets, so that
/// many established customers never make the node reject a healthy customer's events.
/// </summary>
/// <remarks>
/// Once half of the events' budget is used, subscriptions with a large backlog reject new events, and are evicted while they have
/// nothing due. When the windows' budget is nearly full, any subscription with nothing due may be evicted. Recoveries wait for
/// room in both budgets.
/// </remarks>
/// <param name="limit">The hard limit for queued events, in bytes.</param>
/// <param name="windowBudget">The budget for deduplication windows, in bytes. Only work that is due may exceed it.</param>
public sealed partial class MemoryBudget(long limit, long windowBudget = long.MaxValue)
{
    /// <summary>
    /// Each budget is a quarter of the process's memory. Writing events doubles their memory use, saving a snapshot takes twice
    /// the size of its events, and windows may exceed their budget.
    /// </summary>
    private const int ProcessMemoryDivisor = 4;

    /// <summary>
    /// A backlog is large if it exceeds 1/128 of the free budget. The threshold shrinks as the budget fills, so even thousands of
    /// slow endpoints leave room for the others.
    /// </summary>
    private const int FreeBudgetDivisor = 128;

    /// <summary>
    /// The memory reserved for each recovery, since a subscription's size is unknown until it has recovered. A backlog that is
    /// known is reserved in addition, because its snapshot and its state are both in memory during the recovery.
    /// </summary>
    private const long RecoveryBytes = DeliveryPolicy.MaxBytes;

    /// <summary>Eviction starts before the windows' budget is full, so that a job can recover while others leave.</summary>
    private const double WindowEvictionThreshold = 0.9;

    /// <summary>Retries to slow endpoints stay in memory for long, so they must leave the rest to events and requests.</summary>
    private const double WindowRetryLimit = 1.25;

    private const double WindowHardLimit = 1.5;

    /// <summary>Only a subscription that gets several events a second has a larger window.</summary>
    private const long LargeWindowBytes = 1024 * 1024;

    private readonly Lock _lock = new();

    /// <summary>The recoveries that are waiting for memory. Those in one queue need the same room, oldest first.</summary>
    private readonly Dictionary<RecoveryNeed, LinkedList<Share>> _queues = [];

    /// <summary>Subscriptions that have events in memory but no attempt due.</summary>
    private readonly SortedSet<Share> _evictableBySize = new(Share.BySize);

    /// <summary>Subscriptions that have a window in memory but no attempt due.</summary>
    private readonly SortedSet<Share> _evictableByLastWrite = new(Share.ByLastWrite);

    private long _held;
    private long _windows;

    /// <summary>The part of <see cref="_held"/> that stopped actors have left for their next incarnations.</summary>
    private long _retained;

    /// <summary>The part of <see cref="_windows"/> that stopped actors have left for their next incarnations.</summary>
    private long _retainedWindows;

    /// <summary>The part of <see cref="_windows"/> whose eviction has been requested.</summary>
    private long _leavingWindows;

    /// <summary>The part of <see cref="_windows"/> that running actors have in large windows.</summary>
    private long _largeWindows;

    /// <summary>The memory reserved for the recoveries in progress.</summary>
    private long _reserved;

    private int _waiting;
    private long _lastShareId;
    private long _lastTicket;

    /// <summary>The fraction of the events' budget in use; 1 is the hard limit.</summary>
    public double Used => (double)Volatile.Read(ref _held) / limit;

    /// <summary>Whether memory is low, so that subscriptions with a large backlog reject events and may be evicted.</summary>
    public bool IsScarce => Used >= 0.5;

    /// <summary>Whether the hard limit is reached, at which every new event is rejected.</summary>
    public bool IsUsedUp => Used >= 1;

    /// <summary>The fraction of the windows' budget in use. Work that is due can take it above 1.</summary>
    public double WindowsUsed => ShareOfWindowBudget(Volatile.Read(ref _windows));

    /// <summary>Whether windows use so much memory that even due retries wait for room.</summary>
    public bool AreWindowsDelayingWork => WindowsUsed >= WindowRetryLimit;

    /// <summary>Whether windows have reached their hard limit, at which every recovery waits.</summary>
    public bool AreWindowsUsedUp => WindowsUsed >= WindowHardLimit;

    /// <summary>The budget of a process that may use <paramref name="bytes"/> in total.</summary>
    public static MemoryBudget ForProcess(long bytes) => new(bytes / ProcessMemoryDivisor, bytes / ProcessMemoryDivisor);

    /// <summary>Whether a subscription that holds <paramref name="backlogBytes"/> may accept another event.</summary>
    public bool Admits(long backlogBytes) => !IsUsedUp && !IsLarge(backlogBytes);

    /// <summary>
    /// Whether a window may grow. Busy subscriptions are never idle long enough to be evicted, so their windows could otherwise
    /// keep all other subscriptions out. Only large windows count, so that slow endpoints cause no rejections.
    /// </summary>
    private bool AdmitsWindow(long windowBytes) =>
        windowBytes <= LargeWindowBytes || ShareOfWindowBudget(Volatile.Read(ref _largeWindows)) < WindowRetryLimit;

    private bool IsLarge(long backlogBytes) => IsScarce && IsLargeOnceScarce(backlogBytes);

    private bool IsLargeOnceScarce(long backlogBytes) =>
        backlogBytes > Math.Clamp(limit - Volatile.Read(ref _held), 0, limit / 2) / FreeBudgetDivisor;

    private double ShareOfWindowBudget(long bytes) => (double)bytes / windowBudget;

    /// <summary>
    /// Large backlogs may not use the last quarter of the events' budget, or recovering them for retries would push the node to
    /// its hard limit. Retained memory never blocks all recoveries, because only a recovery releases it.
    /// </summary>
    private bool HasRoomFor(RecoveryNeed need)
    {
        var held = _reserved == 0 ? _held - _retained : _held + _reserved;
        var windows = _reserved == 0 ? _windows - _retainedWindows : _windows;
        var heldLimit = need.HasLargeBacklog ? limit - (limit / 4) : limit;
        var windowLimit = need.Reason switch
        {
            RecoveryReason.Request or RecoveryReason.Event => WindowHardLimit,
            RecoveryReason.Retry => WindowRetryLimit,
            _ => 1,
        };
        return held < heldLimit && ShareOfWindowBudget(windows) < windowLimit;
    }

    private void AdmitWaiting()
    {
        while (_waiting > 0 && FindNextRecovery() is { } next)
        {
            next.Admit();
        }
    }

    private Share? FindNextRecovery()
    {
        Share? next = null;
        var best = (Rank: int.MaxValue, Ticket: 0L);
        foreach (var (need, queue) in _queues)
        {
            if (queue.First is { Value: var first } && HasRoomFor(need) && (need.Rank, first.Ticket).CompareTo(best) < 0)
            {
                next = first;
                best = (need.Rank, first.Ticket);
            }
        }

        return next;
    }

    /// <summary>
    /// Asks the largest backlog to leave if memory is low. Each eviction calls this method again, so that continues as long as
    /// necessary. Windows are small and many, so as many as necessary are asked together.
    /// </summary>
    private void RequestEvictions()
    {
        if (IsScarce && _evictableBySize.Max is { } largest && IsLarge(largest.Bytes))
        {
            largest.RequestEviction();
        }

        while (ShareOfWindowBudget(_windows - _leavingWindows) > WindowEvictionThreshold
            && _evictableByLastWrite.Min is { } oldest)
        {
            oldest.RequestEviction();
        }
    }

    private readonly record struct RecoveryNeed(RecoveryReason Reason, bool HasLargeBacklog)
    {
        /// <summary>Lower ranks recover first. Events, retries and jobs share a rank, so that none starves the others.</summary>
        public int Rank => Reason switch
        {
            RecoveryReason.Request => 0,
            RecoveryReason.Restart => 3,
            _ => HasLargeBacklog ? 2 : 1,
        };
    }
}

/// <summary>Why a subscription is loaded into memory, most urgent first.</summary>
public enum RecoveryReason
{
    /// <summary>A command or query whose caller is waiting.</summary>
    Request,

    /// <summary>A new event, or a state in memory that the database may have lost.</summary>
    Event,

    /// <summary>An attempt is due.</summary>
    Retry,

    /// <summary>A job that visits many subscriptions, such as an export or the retention sweep.</summary>
    Job,

    /// <summary>Sharding has started the actor, and no work is known to be due.</summary>
    Restart,
}
