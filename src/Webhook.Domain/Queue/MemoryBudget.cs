namespace Webhook.Domain;

/// <summary>
/// Bounds the memory of all queued events on a node. Once half of it is used, subscriptions with a large backlog get no new
/// events, and are evicted while they have nothing due. All others are unaffected until the hard limit.
/// </summary>
/// <param name="limit">The hard limit, in bytes.</param>
public sealed class MemoryBudget(long limit)
{
    /// <summary>
    /// The budget is a quarter of the process's memory: events need as much again while they are written, and a snapshot needs
    /// twice what it holds.
    /// </summary>
    private const int ProcessMemoryDivisor = 4;

    /// <summary>
    /// A backlog is large if it exceeds 1/128 of the free budget. The threshold shrinks as the budget fills, so even thousands of
    /// slow endpoints leave room for the others.
    /// </summary>
    private const int FreeBudgetDivisor = 128;

    /// <summary>Reserved for each recovery, since its size is unknown until it ends.</summary>
    private const long RecoveryBytes = DeliveryPolicy.MaxBytes;

    private readonly Lock _lock = new();

    /// <summary>Subscriptions that are waiting for memory to recover, in order.</summary>
    private readonly LinkedList<Share> _waiting = new();

    /// <summary>Evicted subscriptions with a large backlog. They recover after those in <see cref="_waiting"/>.</summary>
    private readonly LinkedList<Share> _waitingLarge = new();

    /// <summary>Subscriptions that hold events and have nothing due, by size.</summary>
    private readonly SortedSet<Share> _evictable = new(Share.BySize);
    private long _held;
    private int _recovering;
    private long _lastShareId;

    /// <summary>The fraction in use; 1 is the hard limit.</summary>
    public double Used => (double)Volatile.Read(ref _held) / limit;

    /// <summary>Whether large backlogs are being rejected and evicted.</summary>
    public bool IsScarce => Used >= 0.5;

    /// <summary>Whether the hard limit is reached, at which every new event is rejected.</summary>
    public bool IsUsedUp => Used >= 1;

    /// <summary>The budget of a process that may use <paramref name="bytes"/> in total.</summary>
    public static MemoryBudget ForProcess(long bytes) => new(bytes / ProcessMemoryDivisor);

    /// <summary>Whether a subscription that holds <paramref name="backlogBytes"/> may accept another event.</summary>
    public bool Admits(long backlogBytes) => !IsUsedUp && !IsLarge(backlogBytes);

    private bool IsLarge(long backlogBytes) =>
        IsScarce && backlogBytes > Math.Max(0, limit - Volatile.Read(ref _held)) / FreeBudgetDivisor;

    /// <summary>Large backlogs leave the last quarter alone, or their retries would take the node to its hard limit.</summary>
    private bool CanRecoverFrom(LinkedList<Share> queue) =>
        _held + (_recovering * RecoveryBytes) < (queue == _waitingLarge ? limit - (limit / 4) : limit);

    /// <summary>One subscription's part of a <see cref="MemoryBudget"/>.</summary>
    /// <param name="budget">The node's budget.</param>
    public sealed class Share(MemoryBudget budget)
    {
        internal static readonly Comparer<Share> BySize =
            Comparer<Share>.Create(static (a, b) => (a.Bytes, a._id).CompareTo((b.Bytes, b._id)));

        /// <summary>What an event needs in addition to its payload.</summary>
        private const int EventOverheadBytes = 512;

        private readonly long _id = Interlocked.Increment(ref budget._lastShareId);

        /// <summary>Its node in a recovery queue; allocated on first use.</summary>
        private LinkedListNode<Share>? _queueNode;
        private Action? _onAdmitted;

        /// <summary>Not null exactly while the share is in <see cref="_evictable"/>.</summary>
        private Action? _onEvictionRequested;
        private bool _isRecovering;

        /// <summary>The memory that the subscription's events use.</summary>
        public long Bytes { get; private set; }

        /// <summary>Whether the subscription may accept another event.</summary>
        public bool AdmitsEvents => budget.Admits(Bytes);

        /// <summary>Whether memory is scarce and this backlog is large.</summary>
        public bool ShouldBeEvicted => budget.IsLarge(Bytes);

        /// <summary>Reserves memory for a recovery, or queues for it.</summary>
        /// <param name="onAdmitted">Called once when a queued recovery may start.</param>
        /// <param name="isUrgent">Whether it goes to the front of the queue.</param>
        /// <param name="backlogBytes">What the subscription held when it was evicted; 0 if unknown.</param>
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

        /// <summary>Marks the subscription as having nothing due, or removes the mark.</summary>
        /// <param name="onEvictionRequested">Called once when its memory is needed; null removes the mark.</param>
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

        /// <summary>Reports what the subscription holds. The first call ends its recovery.</summary>
        /// <param name="held">Its events.</param>
        /// <param name="arriving">Payload bytes of events that are not in <paramref name="held"/> yet.</param>
        public void Hold(EventQueue held, int arriving)
        {
            var bytes = held.Bytes + ((long)held.Count * EventOverheadBytes) + arriving;
            if (bytes != Bytes || _isRecovering)
            {
                Charge(bytes);
            }
        }

        /// <summary>Releases the subscription's memory, its reservation and its place in a queue.</summary>
        public void Release() => Charge(0);

        private void Charge(long bytes)
        {
            lock (budget._lock)
            {
                LeaveQueue();
                budget._held += bytes - Bytes;
                budget._recovering -= _isRecovering ? 1 : 0;
                _isRecovering = false;
                Update(bytes, bytes == 0 ? null : _onEvictionRequested);
                AdmitFrom(budget._waiting);
                AdmitFrom(budget._waitingLarge);
                RequestEviction();
            }
        }

        /// <summary>The size is the sort key, so it may change only while the share is out of the set.</summary>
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

        /// <summary>Requests one eviction for each change. An eviction is a change too, so this continues as needed.</summary>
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
