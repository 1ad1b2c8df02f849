namespace Webhook.Messages;

/// <summary>
/// Groups events into HTTP requests. A subscription's events are in one request at a time, and stay at the front of its queue
/// until they have receipts. They therefore keep their order, and a slow or failed request holds up only its own subscriptions.
/// </summary>
internal sealed class RequestQueue(TimeProvider clock)
{
    private readonly Lock _lock = new();

    /// <summary>The subscriptions that have events. Each is either ready, failed or in a request.</summary>
    private readonly Dictionary<string, Backlog> _backlogs = new(StringComparer.Ordinal);
    private readonly Queue<Backlog> _ready = new();
    private readonly List<Backlog> _failed = [];
    private (long Since, TimeSpan Length) _pause;

    /// <summary>
    /// Queues the event unless it is already queued. Any call also resumes the failed subscriptions if their pause is over, so
    /// the sender's retry schedule drives the retries.
    /// </summary>
    /// <returns>Whether <see cref="Take"/> has work.</returns>
    public bool Add(PendingReceipt pending)
    {
        lock (_lock)
        {
            if (!pending.IsQueued)
            {
                pending.IsQueued = true;
                var id = pending.Event.SubscriptionId;
                if (!_backlogs.TryGetValue(id, out var backlog))
                {
                    _ready.Enqueue(_backlogs[id] = backlog = new Backlog(id));
                }

                backlog.Events.Add(pending);
            }

            if (_failed.Count > 0 && clock.GetElapsedTime(_pause.Since) >= _pause.Length)
            {
                _failed.ForEach(_ready.Enqueue);
                _failed.Clear();
            }

            return _ready.Count > 0;
        }
    }

    /// <summary>
    /// Returns the next request's events, if any. Pass the batch to <see cref="Complete"/> or <see cref="Fail"/>.
    /// </summary>
    /// <param name="maxBytes">The limit on the request's size. A single event may exceed it.</param>
    public Batch Take(int maxBytes = EventBatch.MaxBytes)
    {
        var batch = new Batch(maxBytes);
        lock (_lock)
        {
            while (!batch.IsFull && _ready.TryPeek(out var backlog))
            {
                backlog.Events.RemoveAll(static pending => pending.IsDisposed);
                if (backlog.Events.Count == 0)
                {
                    _backlogs.Remove(_ready.Dequeue().SubscriptionId);
                }
                else if (batch.TryAdd(backlog))
                {
                    _ready.Dequeue();
                }
            }
        }

        return batch;
    }

    /// <summary>Removes the batch's events, which have receipts.</summary>
    public void Complete(Batch batch)
    {
        lock (_lock)
        {
            batch.Events.ForEach(static pending => pending.IsQueued = false);
            foreach (var (backlog, count) in batch.Parts)
            {
                backlog.Events.RemoveRange(0, count);
                backlog.MaxEvents = Math.Min(backlog.MaxEvents + 1, EventBatch.MaxEvents);
                if (backlog.Events.Count > 0)
                {
                    _ready.Enqueue(backlog);
                }
                else
                {
                    _backlogs.Remove(backlog.SubscriptionId);
                }
            }
        }
    }

    /// <summary>Keeps the batch's events for a retry.</summary>
    /// <param name="batch">The events of the failed request.</param>
    /// <param name="pause">
    /// The minimum time until the retry. Requests that fail during a pause share its end. With zero, the events are ready now.
    /// </param>
    /// <param name="split">Whether to retry in smaller requests, because the body's size or content may be the cause.</param>
    public void Fail(Batch batch, TimeSpan pause, bool split)
    {
        lock (_lock)
        {
            if (_failed.Count == 0)
            {
                _pause = (clock.GetTimestamp(), pause);
            }

            foreach (var (backlog, _) in batch.Parts)
            {
                backlog.MaxEvents = split ? Math.Max(1, batch.Events.Count / 4) : backlog.MaxEvents;
                if (pause > TimeSpan.Zero)
                {
                    _failed.Add(backlog);
                }
                else
                {
                    _ready.Enqueue(backlog);
                }
            }
        }
    }

    /// <summary>The events of one request.</summary>
    internal sealed class Batch(int maxBytes)
    {
        public int Bytes { get; private set; }

        public List<PendingReceipt> Events { get; } = [];

        /// <summary>Whether an event was left out because it did not fit.</summary>
        public bool IsFull { get; private set; }

        public List<(Backlog Backlog, int Count)> Parts { get; } = [];

        /// <summary>Whether the size is reduced because an earlier request of these subscriptions failed.</summary>
        public bool IsSplit => Parts.Count > 0 && Parts[0].Backlog.MaxEvents < EventBatch.MaxEvents;

        /// <summary>Adds as many of the subscription's oldest events as fit, and returns whether any did.</summary>
        public bool TryAdd(Backlog backlog)
        {
            // Subscriptions from a split request stay apart from the others, whose requests they could make fail.
            var room = Parts is [var first, ..] && first.Backlog.MaxEvents != backlog.MaxEvents ? 0 : backlog.MaxEvents;
            var before = Events.Count;
            foreach (var pending in backlog.Events)
            {
                var bytes = Bytes + EventBatch.SizeOf(pending.Event);
                IsFull = Events.Count > 0 && (Events.Count >= room || bytes > maxBytes);
                if (IsFull)
                {
                    break;
                }

                Events.Add(pending);
                Bytes = bytes;
            }

            if (Events.Count > before)
            {
                Parts.Add((backlog, Events.Count - before));
            }

            return Events.Count > before;
        }
    }

    /// <summary>One subscription's events without a receipt, oldest first.</summary>
    internal sealed class Backlog(string subscriptionId)
    {
        public string SubscriptionId => subscriptionId;

        public List<PendingReceipt> Events { get; } = [];

        /// <summary>The maximum number of events in a request that includes this subscription.</summary>
        public int MaxEvents { get; set; } = EventBatch.MaxEvents;
    }
}
