using Webhook.Domain.Commands;

namespace Webhook.Domain;

public sealed partial class MemoryBudget
{
    /// <summary>One subscription's part of a <see cref="MemoryBudget"/>.</summary>
    /// <param name="budget">The node's budget.</param>
    /// <param name="isRetained">Whether the state belongs to an actor that has stopped.</param>
    /// <param name="isExempt">Whether the subscription loads and accepts events however full the node is.</param>
    public sealed partial class Share(MemoryBudget budget, bool isRetained = false, bool isExempt = false)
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

        /// <summary>The queue of the recovery that is waiting or running; null if there is none.</summary>
        private RecoveryQueue? _queue;

        /// <summary>This share's node in that queue; null if it is not waiting.</summary>
        private LinkedListNode<Share>? _queueNode;
        private Action? _onAdmitted;
        private bool _isRecovering;

        /// <summary>The memory that the recovery reserves once it is admitted.</summary>
        private long _recoveryBytes;

        /// <summary>The unload callback; null while the share must not be unloaded.</summary>
        private Action? _onUnloadRequested;

        /// <summary>Whether an unload has been requested, and neither carried out nor declined.</summary>
        private bool _isLeaving;

        /// <summary>Whether the backlog was loaded without room, and so does not count as staying.</summary>
        private bool _isTransient;

        private long _stayingBytes;
        private long _windowBytes;

        /// <summary>In UTC ticks; 0 if the subscription has written nothing since it recovered.</summary>
        private long _lastWrite;

        /// <summary>A copy of <see cref="_lastWrite"/> that changes only under the lock, because it is a sort key.</summary>
        private long _sortedWrite;

        /// <summary>The memory that the subscription's events use.</summary>
        public long Bytes { get; private set; }

        /// <summary>Whether unloading would free nothing.</summary>
        public bool IsEmpty => Bytes == 0 && _windowBytes == 0;

        /// <summary>Whether the reason for an unload request still holds.</summary>
        public bool ShouldBeUnloaded => budget.IsLarge(Bytes) || (_isLeaving && budget.WindowsUsed > 1);

        /// <summary>The memory that these events use.</summary>
        public static long SizeOf(EventQueue held) =>
            held.Bytes + ((long)held.Count * EventOverheadBytes)
            + ((long)(held.Deferred.Count + held.Parked.Count) * ReasonBytes);

        /// <summary>Whether a backlog of this size may take the command's event.</summary>
        public bool MayGrowBacklog(SubscriptionCommand command, long backlogBytes) =>
            !(budget.IsUsedUp || budget.IsLarge(backlogBytes)) || FreesMemory(command);

        /// <summary>
        /// Whether a replay may queue another event. Replays stop short of the memory use at which new events are rejected. An
        /// empty queue may always take one event, so that other subscriptions' backlogs cannot stall a replay.
        /// </summary>
        public bool MayReplay(ReplayDeliveredEvent replay, EventQueue held)
        {
            if (isExempt || budget.Used < LargeReplayLimit || held.Queued.IsEmpty)
            {
                return true;
            }

            return !budget.IsLargeOnceScarce(Bytes) && (!replay.IsInRange || budget.Used < SmallReplayLimit);
        }

        /// <summary>Whether the window may be loaded or grow for this event.</summary>
        public bool MayGrowWindow(AcceptEvent accept) => !budget.AreWindowsUsedUp || FreesMemory(accept);

        /// <summary>
        /// Reserves memory for a recovery, or queues the recovery until memory is available. A repeated call can raise the
        /// priority of a queued recovery.
        /// </summary>
        /// <param name="onAdmitted">Called once when a queued recovery may start.</param>
        /// <param name="priority">Decides how much memory must be free, and which recovery goes first.</param>
        /// <param name="backlogBytes">The expected size of the subscription's backlog.</param>
        /// <returns>Whether the recovery may start immediately.</returns>
        public bool TryReserve(Action onAdmitted, RecoveryPriority priority = RecoveryPriority.Urgent, long backlogBytes = 0)
        {
            lock (budget._lock)
            {
                var queue = priority switch
                {
                    RecoveryPriority.Urgent => budget._urgent,
                    RecoveryPriority.Request when _queue != budget._urgent => budget._requests,
                    RecoveryPriority.Job when _queue != budget._urgent && _queue != budget._requests => budget._jobs,
                    _ => _queue ?? budget._background,
                };
                return TryReserveIn(queue, onAdmitted, backlogBytes);
            }
        }

        /// <summary>Notes a write. The latest writes are unloaded last, because a database failover may lose them.</summary>
        public void NoteWrite(DateTimeOffset now) => _lastWrite = now.UtcTicks;

        /// <summary>
        /// Sets whether the subscription may be unloaded, which is the case while it has no attempt due. Either way, an earlier
        /// unload request no longer counts.
        /// </summary>
        /// <param name="onUnloadRequested">Called once when the memory is needed; null prevents unloading.</param>
        public void SetUnloadable(Action? onUnloadRequested)
        {
            lock (budget._lock)
            {
                Unregister();
                _onUnloadRequested = onUnloadRequested;
                _isLeaving = false;
                _sortedWrite = _lastWrite;
                Register();
                budget.RequestUnloads();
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
            var bytes = SizeOf(held) + arriving;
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

        internal void RequestUnload()
        {
            var unload = _onUnloadRequested!;
            Unregister();
            _onUnloadRequested = null;
            _isLeaving = true;
            Register();
            unload();
        }

        /// <summary>A state stays in memory until its notifications or resent events are accepted.</summary>
        private bool FreesMemory(SubscriptionCommand command)
        {
            lock (budget._lock)
            {
                return isExempt || (command is AcceptEvent { IsResend: true } && budget.HasRoomForOne(budget._urgent));
            }
        }

        private void Charge(long bytes, long windowBytes)
        {
            lock (budget._lock)
            {
                EndRecovery();

                // The totals are read without the lock, so each changes in one step.
                var stayingBytes = _isTransient ? 0 : bytes;
                budget._held += bytes - Bytes;
                budget._staying += stayingBytes - _stayingBytes;
                budget._windows += windowBytes - _windowBytes;
                if (isRetained)
                {
                    budget._retained += bytes - Bytes;
                    budget._retainedWindows += windowBytes - _windowBytes;
                }

                Unregister();
                Bytes = bytes;
                _stayingBytes = stayingBytes;
                _windowBytes = windowBytes;
                Register();
                budget.AdmitWaiting();
                budget.GrantTurns();
                budget.RequestUnloads();
            }
        }

        /// <summary>Takes the share out of the sets of unloadable shares, which depend on its sizes and sort keys.</summary>
        private void Unregister()
        {
            budget._leavingWindows -= _isLeaving ? _windowBytes : 0;
            if (_onUnloadRequested is not null)
            {
                budget._unloadableBySize.Remove(this);
                budget._unloadableByLastWrite.Remove(this);
            }
        }

        private void Register()
        {
            budget._leavingWindows += _isLeaving ? _windowBytes : 0;
            if (_onUnloadRequested is null)
            {
                return;
            }

            if (Bytes > 0)
            {
                budget._unloadableBySize.Add(this);
            }

            if (_windowBytes > 0)
            {
                budget._unloadableByLastWrite.Add(this);
            }
        }

        private bool TryReserveIn(RecoveryQueue queue, Action onAdmitted, long backlogBytes)
        {
            if (_isRecovering || _queue == queue)
            {
                return false;
            }

            LeaveQueue();
            _queue = queue;
            _recoveryBytes = RecoveryBytes + backlogBytes;
            // This overtakes no recovery: a queued one is admitted as soon as there is room for it.
            if (isExempt || budget.HasRoom(queue))
            {
                BeginRecovery();
                return true;
            }

            _onAdmitted = onAdmitted;
            _queueNode = queue.Waiting.AddLast(this);
            return false;
        }

        private void BeginRecovery()
        {
            LeaveQueue();
            _isRecovering = true;
            _queue!.Running++;
            budget._reserved += _recoveryBytes;
            budget._reservedWindows += RecoveryWindowBytes;
        }

        private void EndRecovery()
        {
            LeaveQueue();
            if (_isRecovering)
            {
                _isRecovering = false;
                _queue!.Running--;
                budget._reserved -= _recoveryBytes;
                budget._reservedWindows -= RecoveryWindowBytes;
            }

            _queue = null;
        }

        private void LeaveQueue()
        {
            _queueNode?.List!.Remove(_queueNode);
            _queueNode = null;
            _onAdmitted = null;
        }
    }
}
