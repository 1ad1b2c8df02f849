namespace Webhook.Domain;

/// <summary>
/// Limits the memory used by all queued events on a node. Once half of the budget is used, subscriptions with a large backlog
/// reject new events, and are evicted while they have nothing due. Other subscriptions are unaffected until the hard limit.
/// </summary>
/// <param name="limit">The hard limit, in bytes.</param>
public sealed class MemoryBudget(long limit)
{
    /// <summary>
    /// The budget is a quarter of the process's memory, because writing events doubles their memory use, and saving a snapshot
    /// takes twice the size of its events.
    /// </summary>
    private const int ProcessMemoryDivisor = 4;

    /// <summary>
    /// A backlog is large if it exceeds 1/128 of the free budget. The threshold shrinks as the budget fills, so even thousands of
    /// slow endpoints leave room for the others.
    /// </summary>
    private const int FreeBudgetDivisor = 128;

    /// <summary>The memory reserved for each recovery, since a subscription's size is unknown until it has recovered.</summary>
    private const long RecoveryBytes = DeliveryPolicy.MaxBytes;

    private readonly Lock _lock = new();

    /// <summary>Subscriptions whose recovery is waiting for free memory, in order.</summary>
    private readonly LinkedList<Share> _waiting = new();

    /// <summary>Evicted subscriptions with a large backlog. They recover after those in <see cref="_waiting"/>.</summary>
    private readonly LinkedList<Share> _waitingLarge = new();

    /// <summary>Subscriptions that have events in memory but no attempt due, sorted by size.</summary>
    private readonly SortedSet<Share> _evictable = new(Share.BySize);
    private long _held;

    /// <summary>The part of <see cref="_held"/> that stopped actors have left for their next incarnations.</summary>
    private long _retained;
    private int _recovering;
    private long _lastShareId;

    /// <summary>The fraction of the budget in use; 1 is the hard limit.</summary>
    public double Used => (double)Volatile.Read(ref _held) / limit;

    /// <summary>Whether memory is low, so that subscriptions with a large backlog reject events and may be evicted.</summary>
    public bool IsScarce => Used >= 0.5;

    /// <summary>Whether the hard limit is reached, at which every new event is rejected.</summary>
    public bool IsUsedUp => Used >= 1;

    /// <summary>The budget of a process that may use <paramref name="bytes"/> in total.</summary>
    public static MemoryBudget ForProcess(long bytes) => new(bytes / ProcessMemoryDivisor);

    /// <summary>Whether a subscription that holds <paramref name="backlogBytes"/> may accept another event.</summary>
    public bool Admits(long backlogBytes) => !IsUsedUp && !IsLarge(backlogBytes);

    private bool IsLarge(long backlogBytes) =>
        IsScarce && backlogBytes > Math.Max(0, limit - Volatile.Read(ref _held)) / FreeBudgetDivisor;

    /// <summary>
    /// Whether there is memory for the next recovery in <paramref name="queue"/>. Large backlogs may not use the last quarter of
    /// the budget, or recovering them for retries would push the node to its hard limit. Retained memory never blocks all
    /// recoveries, because only a recovery releases it.
    /// </summary>
    private bool CanRecoverFrom(LinkedList<Share> queue) =>
        _held + (_recovering == 0 ? -_retained : _recovering * RecoveryBytes)
        < (queue == _waitingLarge ? limit - (limit / 4) : limit);

    /// <summary>One subscription's part of a <see cref="MemoryBudget"/>.</summary>
    /// <param name="budget">The node's budget.</param>
    /// <param name="isRetained">Whether the events belong to an actor that has stopped.</param>
    public sealed class Share(MemoryBudget budget, bool isRetained = false)
    {
        internal static readonly Comparer<Share> BySize =
            Comparer<Share>.Create(static (a, b) => (a.Bytes, a._id).CompareTo((b.Bytes, b._id)));

        /// <summary>The memory that an event uses in addition to its payload.</summary>
        private const int EventOverheadBytes = 512;

        /// <summary>The estimated size of the attempt that a deferred or parked event keeps as its reason.</summary>
        private const int ReasonBytes = 512;

        private readonly long _id = Interlocked.Increment(ref budget._lastShareId);

        /// <summary>This share's node in a recovery queue; allocated on first use.</summary>
        private LinkedListNode<Share>? _queueNode;
        private Action? _onAdmitted;

        /// <summary>The eviction callback. Set if and only if the share is in <see cref="_evictable"/>.</summary>
        private Action? _onEvictionRequested;
        private bool _isRecovering;

        /// <summary>The memory that the subscription's events use.</summary>
        public long Bytes { get; private set; }

        /// <summary>Whether the subscription may accept another event.</summary>
        public bool AdmitsEvents => budget.Admits(Bytes);

        /// <summary>Whether memory is scarce and this backlog is large.</summary>
        public bool ShouldBeEvicted => budget.IsLarge(Bytes);

        /// <summary>Reserves memory for a recovery, or queues the recovery until memory is available.</summary>
        /// <param name="onAdmitted">Called once when a queued recovery may start.</param>
        /// <param name="isUrgent">Whether the recovery goes to the front of the queue.</param>
        /// <param name="backlogBytes">The size of the subscription's backlog when it was evicted; 0 if unknown.</param>
        /// <returns>Whether the recovery may start immediately.</returns>
        public bool TryReserve(Action onAdmitted, bool isUrgent = false, long backlogBytes = 0)
        {
            lock (budget._lock)
            {
                var queue = !isUrgent && budget.IsLarge(backlogBytes) ? budget._waitingLarge : budget._waiting;
                if (_isRecovering || (!isUrgent && (_queueNode?.List == queue || _queueNode?.List == budget._waiting)))
                {
                    return false;
                }

                LeaveQueue();
                if (budget.CanRecoverFrom(queue) && (isUrgent || queue.Count == 0))
                {
                    BeginRecovery();
                    return true;
                }

                (_queueNode, _onAdmitted) = (_queueNode ?? new LinkedListNode<Share>(this), onAdmitted);
                if (isUrgent)
                {
                    queue.AddFirst(_queueNode);
                }
                else
                {
                    queue.AddLast(_queueNode);
                }

                return false;
            }
        }

        /// <summary>Sets whether the subscription may be evicted, which is the case while it has no attempt due.</summary>
        /// <param name="onEvictionRequested">Called once when the memory is needed; null prevents eviction.</param>
        public void SetEvictable(Action? onEvictionRequested)
        {
            lock (budget._lock)
            {
                Update(Bytes, onEvictionRequested);
                if (onEvictionRequested is not null)
                {
                    RequestEviction();
                }
            }
        }

        /// <summary>
        /// Updates the subscription's memory use. The first call also releases the reservation for its recovery.
        /// </summary>
        /// <param name="held">The subscription's queued and parked events.</param>
        /// <param name="arriving">Payload bytes of events that are not in <paramref name="held"/> yet.</param>
        public void Hold(EventQueue held, int arriving)
        {
            var reasons = (long)(held.Deferred.Count + held.Parked.Count) * ReasonBytes;
            var bytes = held.Bytes + ((long)held.Count * EventOverheadBytes) + reasons + arriving;
            if (bytes != Bytes || _isRecovering)
            {
                Charge(bytes);
            }
        }

        /// <summary>Releases the subscription's memory and reservation, and removes it from any recovery queue.</summary>
        public void Release() => Charge(0);

        private void Charge(long bytes)
        {
            lock (budget._lock)
            {
                LeaveQueue();
                budget._held += bytes - Bytes;
                budget._retained += isRetained ? bytes - Bytes : 0;
                budget._recovering -= _isRecovering ? 1 : 0;
                _isRecovering = false;
                Update(bytes, bytes == 0 ? null : _onEvictionRequested);
                AdmitFrom(budget._waiting);
                AdmitFrom(budget._waitingLarge);
                RequestEviction();
            }
        }

        /// <summary>Removes the share from the sorted set while its size changes, because the size is the sort key.</summary>
        private void Update(long bytes, Action? onEvictionRequested)
        {
            if (_onEvictionRequested is not null)
            {
                budget._evictable.Remove(this);
            }

            (Bytes, _onEvictionRequested) = (bytes, onEvictionRequested);
            if (onEvictionRequested is not null)
            {
                budget._evictable.Add(this);
            }
        }

        private void AdmitFrom(LinkedList<Share> queue)
        {
            while (queue.First is { Value: var next } && budget.CanRecoverFrom(queue))
            {
                next.LeaveQueue();
                next.BeginRecovery();
                next._onAdmitted!();
            }
        }

        /// <summary>
        /// If memory is low, asks the largest evictable backlog to release its memory. Each eviction calls this method again, so
        /// evictions continue as long as necessary.
        /// </summary>
        private void RequestEviction()
        {
            if (budget.IsScarce && budget._evictable.Max is { ShouldBeEvicted: true, _onEvictionRequested: { } evict } largest)
            {
                largest.Update(largest.Bytes, null);
                evict();
            }
        }

        private void BeginRecovery()
        {
            _isRecovering = true;
            budget._recovering++;
        }

        private void LeaveQueue() => _queueNode?.List?.Remove(_queueNode);
    }
}
