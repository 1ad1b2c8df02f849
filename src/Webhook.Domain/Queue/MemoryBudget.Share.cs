namespace Webhook.Domain;

public sealed partial class MemoryBudget
{
    /// <summary>One subscription's part of a <see cref="MemoryBudget"/>.</summary>
    /// <param name="budget">The node's budget.</param>
    /// <param name="isRetained">Whether the state belongs to an actor that has stopped.</param>
    public sealed class Share(MemoryBudget budget, bool isRetained = false)
    {
        internal static readonly Comparer<Share> BySize =
            Comparer<Share>.Create(static (a, b) => (a.Bytes, a._id).CompareTo((b.Bytes, b._id)));

        internal static readonly Comparer<Share> ByLastWrite =
            Comparer<Share>.Create(static (a, b) => (a._sortedWrite, a._id).CompareTo((b._sortedWrite, b._id)));

        /// <summary>The memory that an event uses in addition to its payload.</summary>
        private const int EventOverheadBytes = 512;

        /// <summary>The estimated size of the attempt that a deferred or parked event keeps as its reason.</summary>
        private const int ReasonBytes = 512;

        private readonly long _id = Interlocked.Increment(ref budget._lastShareId);

        /// <summary>This share's node in a recovery queue; null if it is not waiting.</summary>
        private LinkedListNode<Share>? _queueNode;
        private Action? _onAdmitted;

        /// <summary>The most urgent reason for the recovery so far.</summary>
        private RecoveryReason _reason = RecoveryReason.Restart;

        /// <summary>Whether a request or a job is waiting for the recovery, which a large backlog then does not delay.</summary>
        private bool _isAwaited;
        private bool _isRecovering;

        /// <summary>The memory that the recovery reserves once it is admitted.</summary>
        private long _recoveryBytes;

        /// <summary>The eviction callback; null while the share must not be evicted.</summary>
        private Action? _onEvictionRequested;

        /// <summary>Whether an eviction has been requested, and neither carried out nor declined.</summary>
        private bool _isLeaving;

        private long _windowBytes;

        /// <summary>In UTC ticks; 0 if the subscription has written nothing since it recovered.</summary>
        private long _lastWrite;

        /// <summary>A copy of <see cref="_lastWrite"/> that changes only under the lock, because it is a sort key.</summary>
        private long _sortedWrite;

        /// <summary>The memory that the subscription's events use.</summary>
        public long Bytes { get; private set; }

        /// <summary>Whether an eviction would free nothing.</summary>
        public bool IsEmpty => Bytes == 0 && _windowBytes == 0;

        /// <summary>Whether the subscription may accept another event.</summary>
        public bool AdmitsEvents => budget.Admits(Bytes) && budget.AdmitsWindow(_windowBytes);

        /// <summary>Whether the reason for an eviction request still holds.</summary>
        public bool ShouldBeEvicted => budget.IsLarge(Bytes) || (_isLeaving && budget.WindowsUsed > WindowEvictionThreshold);

        /// <summary>Orders the recoveries of different queues by their arrival.</summary>
        internal long Ticket { get; private set; }

        /// <summary>
        /// Reserves memory for a recovery, or queues the recovery until memory is available. A repeated call can move a queued
        /// recovery to another queue.
        /// </summary>
        /// <param name="onAdmitted">Called once when a queued recovery may start.</param>
        /// <param name="reason">Decides how much memory must be free, and which recovery goes first.</param>
        /// <param name="backlogBytes">The expected size of the subscription's backlog; 0 if unknown.</param>
        /// <returns>Whether the recovery may start immediately.</returns>
        public bool TryReserve(Action onAdmitted, RecoveryReason reason = RecoveryReason.Event, long backlogBytes = 0)
        {
            lock (budget._lock)
            {
                if (_isRecovering)
                {
                    return false;
                }

                _reason = reason < _reason ? reason : _reason;
                _isAwaited |= reason is RecoveryReason.Request or RecoveryReason.Job;
                _recoveryBytes = RecoveryBytes + backlogBytes;
                var need = new RecoveryNeed(_reason, !_isAwaited && budget.IsLargeOnceScarce(backlogBytes));
                // This overtakes no recovery: a queued one is admitted as soon as there is room for it.
                if (budget.HasRoomFor(need))
                {
                    BeginRecovery();
                    return true;
                }

                _onAdmitted = onAdmitted;
                JoinQueue(need);
                return false;
            }
        }

        /// <summary>Notes a write. The latest writes are evicted last, because a database failover may lose them.</summary>
        public void NoteWrite(DateTimeOffset now) => _lastWrite = now.UtcTicks;

        /// <summary>
        /// Sets whether the subscription may be evicted, which is the case while it has no attempt due. Either way, an earlier
        /// eviction request no longer counts.
        /// </summary>
        /// <param name="onEvictionRequested">Called once when the memory is needed; null prevents eviction.</param>
        public void SetEvictable(Action? onEvictionRequested)
        {
            lock (budget._lock)
            {
                Unregister();
                _onEvictionRequested = onEvictionRequested;
                _isLeaving = false;
                _sortedWrite = _lastWrite;
                Register();
                budget.RequestEvictions();
            }
        }

        /// <summary>
        /// Updates the subscription's memory use. The first call also releases the reservation for its recovery.
        /// </summary>
        /// <param name="held">The subscription's queued and parked events.</param>
        /// <param name="arriving">Payload bytes of events that are not in <paramref name="held"/> yet.</param>
        /// <param name="windowBytes">The size of the subscription's deduplication window.</param>
        public void Hold(EventQueue held, int arriving, long windowBytes = 0)
        {
            var reasons = (long)(held.Deferred.Count + held.Parked.Count) * ReasonBytes;
            var bytes = held.Bytes + ((long)held.Count * EventOverheadBytes) + reasons + arriving;
            if (bytes != Bytes || windowBytes != _windowBytes || _isRecovering)
            {
                Charge(bytes, windowBytes);
            }
        }

        /// <summary>Releases the subscription's memory and reservation, and removes it from any recovery queue.</summary>
        public void Release() => Charge(0, 0);

        internal void Admit()
        {
            var onAdmitted = _onAdmitted!;
            BeginRecovery();
            onAdmitted();
        }

        internal void RequestEviction()
        {
            var evict = _onEvictionRequested!;
            Unregister();
            _onEvictionRequested = null;
            _isLeaving = true;
            Register();
            evict();
        }

        private void Charge(long bytes, long windowBytes)
        {
            lock (budget._lock)
            {
                LeaveQueue();
                budget._reserved -= _isRecovering ? _recoveryBytes : 0;
                _isRecovering = false;

                // The totals are read without the lock, so each changes in one step.
                budget._held += bytes - Bytes;
                budget._windows += windowBytes - _windowBytes;
                if (isRetained)
                {
                    budget._retained += bytes - Bytes;
                    budget._retainedWindows += windowBytes - _windowBytes;
                }
                else
                {
                    budget._largeWindows += IfLarge(windowBytes) - IfLarge(_windowBytes);
                }

                Unregister();
                Bytes = bytes;
                _windowBytes = windowBytes;
                Register();
                budget.AdmitWaiting();
                budget.RequestEvictions();
            }

            static long IfLarge(long window) => window > LargeWindowBytes ? window : 0;
        }

        /// <summary>Takes the share out of the eviction's bookkeeping, which depends on its sizes and sort keys.</summary>
        private void Unregister()
        {
            budget._leavingWindows -= _isLeaving ? _windowBytes : 0;
            if (_onEvictionRequested is not null)
            {
                budget._evictableBySize.Remove(this);
                budget._evictableByLastWrite.Remove(this);
            }
        }

        private void Register()
        {
            budget._leavingWindows += _isLeaving ? _windowBytes : 0;
            if (_onEvictionRequested is null)
            {
                return;
            }

            if (Bytes > 0)
            {
                budget._evictableBySize.Add(this);
            }

            if (_windowBytes > 0)
            {
                budget._evictableByLastWrite.Add(this);
            }
        }

        private void BeginRecovery()
        {
            LeaveQueue();
            _onAdmitted = null;
            _isRecovering = true;
            budget._reserved += _recoveryBytes;
        }

        private void JoinQueue(RecoveryNeed need)
        {
            if (!budget._queues.TryGetValue(need, out var queue))
            {
                queue = new LinkedList<Share>();
                budget._queues.Add(need, queue);
            }

            if (_queueNode?.List == queue)
            {
                return;
            }

            LeaveQueue();
            _queueNode = queue.AddLast(this);
            Ticket = ++budget._lastTicket;
            budget._waiting++;
        }

        private void LeaveQueue()
        {
            if (_queueNode is { } node)
            {
                node.List!.Remove(node);
                _queueNode = null;
                budget._waiting--;
            }
        }
    }
}
