namespace Webhook.Domain;

/// <summary>
/// Limits the memory that a node's subscriptions use. Queued events and deduplication windows have separate budgets, so that
/// many established customers never make the node reject a healthy customer's events.
/// </summary>
/// <remarks>
/// Once half of the events' budget is used, subscriptions with a large backlog reject new events, and are unloaded while they
/// have nothing due. When windows exceed their budget, any subscription with nothing due may be unloaded. Recoveries wait for
/// room in both budgets, and large backlogs take turns to send.
/// </remarks>
/// <param name="limit">The hard limit for queued events, in bytes.</param>
/// <param name="windowBudget">The budget for deduplication windows, in bytes. Their hard limit is 150 % of it.</param>
/// <param name="maxBackgroundRecoveries">Retries and restarts wait while this many recoveries of any kind run.</param>
public sealed partial class MemoryBudget(
    long limit, long windowBudget = long.MaxValue, int maxBackgroundRecoveries = int.MaxValue)
{
    /// <summary>
    /// Each budget is a quarter of the process's memory. Writing events doubles their memory use, saving a snapshot takes twice
    /// the size of its events, and windows may exceed their budget.
    /// </summary>
    private const int ProcessMemoryDivisor = 4;

    /// <summary>
    /// What the hard limits must leave of a small heap: room for the node itself, for the buffers of a few snapshots and
    /// replays, and for the garbage collector.
    /// </summary>
    private const long WorkingBytes = 224 * 1024 * 1024;

    /// <summary>A heap that cannot spare the working room must still hold a full queue.</summary>
    private const long MinBudget = 2L * DeliveryPolicy.MaxBytes;

    /// <summary>
    /// A backlog is large if it exceeds 1/128 of the free budget. The threshold shrinks as the budget fills, so even thousands of
    /// slow endpoints leave room for the others.
    /// </summary>
    private const int FreeBudgetDivisor = 128;

    /// <summary>
    /// What a recovery reserves for the snapshot and the records that it reads. It reserves its backlog in addition, because
    /// both are in memory together.
    /// </summary>
    private const long RecoveryBytes = DeliveryPolicy.MaxBytes;

    /// <summary>What a recovery reserves for its window: the size of the longest window of UUIDs.</summary>
    private const long RecoveryWindowBytes = 3 * 1024 * 1024;

    /// <summary>Retries to slow endpoints stay in memory for long, so they must leave the rest to events and requests.</summary>
    private const double WindowBackgroundLimit = 1.25;

    private const double WindowHardLimit = 1.5;

    /// <summary>From this fraction of the events' budget on, replays build no large backlog.</summary>
    private const double LargeReplayLimit = 0.25;

    /// <summary>From this fraction on, time ranges queue one event at a time, because many small backlogs add up too.</summary>
    private const double SmallReplayLimit = 0.375;

    private readonly Lock _lock = new();

    private readonly RecoveryQueue _urgent = new(WindowHardLimit);
    private readonly RecoveryQueue _requests = new(WindowHardLimit);
    private readonly RecoveryQueue _jobs = new(WindowBackgroundLimit);
    private readonly RecoveryQueue _background = new(WindowBackgroundLimit, maxBackgroundRecoveries);

    /// <summary>Subscriptions that have events in memory but no attempt due.</summary>
    private readonly SortedSet<Share> _unloadableBySize = new(Share.BySize);

    /// <summary>Subscriptions that have a window in memory but no attempt due.</summary>
    private readonly SortedSet<Share> _unloadableByLastWrite = new(Share.ByLastWrite);

    private long _held;
    private long _windows;

    /// <summary>
    /// <see cref="_held"/> without the backlogs that were loaded without room. Those leave as soon as they have replied, so they
    /// delay recoveries, but cause no other subscription's event to be rejected at the hard limit.
    /// </summary>
    private long _staying;

    /// <summary>The part of <see cref="_held"/> that stopped actors have left for their next incarnations.</summary>
    private long _retained;

    /// <summary>The part of <see cref="_windows"/> that stopped actors have left for their next incarnations.</summary>
    private long _retainedWindows;

    /// <summary>The part of <see cref="_windows"/> whose unloading has been requested.</summary>
    private long _leavingWindows;

    private long _reserved;
    private long _reservedWindows;
    private long _lastShareId;

    /// <summary>The fraction of the events' budget in use; 1 is the hard limit.</summary>
    public double Used => (double)Volatile.Read(ref _held) / limit;

    /// <summary>Whether memory is low, so that subscriptions with a large backlog reject events and may be unloaded.</summary>
    public bool IsScarce => Used >= 0.5;

    /// <summary>Whether the hard limit is reached, at which every new event is rejected.</summary>
    public bool IsUsedUp => Volatile.Read(ref _staying) >= limit;

    public long WindowBudget => windowBudget;

    /// <summary>The fraction of the windows' budget in use. Work that is due can take it above 1.</summary>
    public double WindowsUsed => ShareOfWindowBudget(Volatile.Read(ref _windows));

    /// <summary>Whether windows use so much memory that retries, jobs and restarts wait for room.</summary>
    public bool AreWindowsDelayingWork => WindowsUsed >= WindowBackgroundLimit;

    /// <summary>Whether windows have reached their hard limit, at which no window is loaded or may grow.</summary>
    public bool AreWindowsUsedUp => WindowsUsed >= WindowHardLimit;

    private int RunningRecoveries => _urgent.Running + _requests.Running + _jobs.Running + _background.Running;

    /// <summary>The budget of a process that may use <paramref name="bytes"/> in total.</summary>
    /// <param name="bytes">The size of the heap.</param>
    /// <param name="recoveryPermits">
    /// How many recoveries Akka runs at the same time. It grants permits in the order of the requests, so retries and restarts
    /// leave half of them free. Otherwise events and starting shards would wait behind hundreds of them.
    /// </param>
    public static MemoryBudget ForProcess(long bytes, int recoveryPermits)
    {
        var affordable = (long)((bytes - WorkingBytes) / (1 + WindowHardLimit));
        var budget = Math.Min(bytes / ProcessMemoryDivisor, Math.Max(affordable, MinBudget));
        return new MemoryBudget(budget, budget, recoveryPermits / 2);
    }

    private bool IsLarge(long backlogBytes) => IsScarce && IsLargeOnceScarce(backlogBytes);

    private bool IsLargeOnceScarce(long backlogBytes) =>
        backlogBytes > Math.Clamp(limit - Volatile.Read(ref _staying), 0, limit / 2) / FreeBudgetDivisor;

    /// <summary>
    /// Whether a large backlog may start sending, which keeps it in memory until it is empty. That needs a free quarter of the
    /// budget. On a small heap, a full queue would take all of that, so it needs twice its size, or half of the budget.
    /// </summary>
    private bool HasRoomToSend(long backlogBytes) =>
        limit - (_staying - _retained + _granted) > Math.Clamp(2 * backlogBytes, limit / 4, limit / 2);

    private double ShareOfWindowBudget(long bytes) => (double)bytes / windowBudget;

    private bool IsBelowLimits(RecoveryQueue queue, long held, long windows) =>
        held < limit && ShareOfWindowBudget(windows) < queue.WindowLimit;

    /// <summary>Ignores retained states, because only a recovery or a resend releases them.</summary>
    private bool HasRoomForOne(RecoveryQueue queue) => IsBelowLimits(queue, _held - _retained, _windows - _retainedWindows);

    /// <summary>A queue's first recovery ignores the other queues' reservations, so that no queue starves another.</summary>
    private bool HasRoom(RecoveryQueue queue) =>
        queue.Running == 0
            ? HasRoomForOne(queue)
            : RunningRecoveries < queue.MaxRunning && IsBelowLimits(queue, _held + _reserved, _windows + _reservedWindows);

    private void AdmitWaiting()
    {
        foreach (var queue in (ReadOnlySpan<RecoveryQueue>)[_urgent, _requests, _jobs, _background])
        {
            while (queue.Waiting.First is { } next && HasRoom(queue))
            {
                next.Value.Admit();
            }
        }
    }

    /// <summary>
    /// Asks the largest backlog to leave if memory is low. Each unload calls this method again, so that continues as long as
    /// necessary. Windows are small and many, so as many as necessary are asked together.
    /// </summary>
    private void RequestUnloads()
    {
        if (IsScarce && _unloadableBySize.Max is { } largest && IsLarge(largest.Bytes))
        {
            largest.RequestUnload();
        }

        while (_windows - _leavingWindows > windowBudget && _unloadableByLastWrite.Min is { } oldest)
        {
            oldest.RequestUnload();
        }
    }

    /// <summary>Recoveries that stop at the same limits.</summary>
    /// <param name="windowLimit">For windows, as a fraction of their budget.</param>
    /// <param name="maxRunning">For the running recoveries of all queues, however much memory is free.</param>
    private sealed class RecoveryQueue(double windowLimit, int maxRunning = int.MaxValue)
    {
        public double WindowLimit => windowLimit;

        public int MaxRunning => maxRunning;

        public LinkedList<Share> Waiting { get; } = [];

        public int Running { get; set; }
    }
}

public enum RecoveryPriority
{
    /// <summary>For an event, or a repair after a database failover.</summary>
    Urgent,

    /// <summary>For a command or a query. Polls of large backlogs are slow, so events must not wait behind them.</summary>
    Request,

    /// <summary>For an export or a sweep, which would time out behind thousands of restarts or retries.</summary>
    Job,

    /// <summary>For a retry, or a restart by sharding.</summary>
    Background,
}
