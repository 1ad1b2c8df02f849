using System.Collections.Concurrent;
using Akka.Actor;

namespace Webhook.Messages;

/// <summary>Tracks the events that await a receipt, and matches receipts to them by their ids and their receiver.</summary>
internal sealed class PendingReceipts : IDisposable
{
    /// <summary>A silence that lasts this many times the shortest wait is an outage.</summary>
    private const int OutageWaits = 3;

    private readonly ConcurrentDictionary<(string SubscriptionId, string EventId), PendingReceipt> _pending = new();

    /// <summary>One shared timer, to avoid a timer per event.</summary>
    private readonly Timer _timer;

    private readonly TimeSpan _shortestWait;

    private volatile bool _isDisposed;
    private long _lastReceiptAt = Environment.TickCount64;
    private int _count;
    private int _hasReceived;
    private volatile bool _hasTimedOut;
    private volatile bool _hasEverReceived;

    /// <summary>
    /// Whether a call was abandoned since the last receipt. If so, <see cref="Silence"/> keeps growing even if briefly no event
    /// is pending.
    /// </summary>
    private volatile bool _wasAbandoned;

    /// <param name="shortestWait">The shortest receipt timeout. Determines the timer's resolution.</param>
    public PendingReceipts(TimeSpan shortestWait)
    {
        _shortestWait = shortestWait;
        var interval = TimeSpan.FromMilliseconds(Math.Clamp(shortestWait.TotalMilliseconds / 10, 1, 100));
        _timer = new Timer(static receipts => ((PendingReceipts)receipts!).TimeOutOverdue(), this, interval, interval);
    }

    /// <summary>Whether any event has timed out since the last receipt.</summary>
    public bool HasTimedOut => _hasTimedOut;

    public bool HasEverReceived => _hasEverReceived;

    /// <summary>The actors at which receipts are still expected.</summary>
    public IEnumerable<IActorRef> Receivers => _pending.Select(entry => entry.Value.Receiver).OfType<IActorRef>();

    /// <summary>Returns whether a receipt has arrived since the previous call.</summary>
    public bool TakeReceivedFlag() => Interlocked.Exchange(ref _hasReceived, 0) != 0;

    /// <summary>How long the sender has been waiting without receiving any receipt.</summary>
    public TimeSpan Silence => TimeSpan.FromMilliseconds(Environment.TickCount64 - Volatile.Read(ref _lastReceiptAt));

    /// <summary>Registers an event, after waiting for any pending event with the same ids to finish.</summary>
    public async ValueTask<PendingReceipt> AddAsync(RenderedEvent rendered, CancellationToken cancellation)
    {
        var pending = new PendingReceipt(this, rendered);
        while (_pending.GetOrAdd(pending.Key, pending) is var first && first != pending)
        {
            await first.WhenDisposedAsync().WaitAsync(cancellation).ConfigureAwait(false);
        }

        if (Interlocked.Increment(ref _count) == 1 && !_wasAbandoned)
        {
            // Idle time does not count as silence: no receipt was expected.
            Volatile.Write(ref _lastReceiptAt, Environment.TickCount64);
        }

        CancelIfDisposed(pending);
        return pending;
    }

    /// <summary>Ends the silence. Call it for each message with receipts, before passing them on.</summary>
    public void NoteReceipt()
    {
        if (_hasTimedOut && Silence >= OutageWaits * _shortestWait)
        {
            // The cluster is back, so events need not wait for the rest of their backoff. Their receipts may be on the way.
            var dueAt = Environment.TickCount64 + (long)_shortestWait.TotalMilliseconds;
            foreach (var (_, pending) in _pending)
            {
                pending.ShortenWait(dueAt);
            }
        }

        Volatile.Write(ref _lastReceiptAt, Environment.TickCount64);
        _wasAbandoned = false;
        _hasTimedOut = false;
        _hasEverReceived = true;
        Volatile.Write(ref _hasReceived, 1);
    }

    /// <summary>Passes a receipt to its call, if that is still pending. A later call has another receiver.</summary>
    public void Set(Receipt receipt, IActorRef receiver)
    {
        if (_pending.TryGetValue((receipt.SubscriptionId, receipt.EventId), out var pending)
            && receiver.Equals(pending.Receiver))
        {
            pending.Set(receipt);
        }
    }

    /// <summary>Cancels all pending receipts.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
        foreach (var (_, pending) in _pending)
        {
            pending.Cancel();
        }
    }

    /// <summary>Handles the race in which a receipt becomes pending during <see cref="Dispose"/>.</summary>
    internal void CancelIfDisposed(PendingReceipt pending)
    {
        if (_isDisposed)
        {
            pending.Cancel();
        }
    }

    /// <summary>Unregisters an event, so that the next event with the same ids can be added.</summary>
    internal void Remove(PendingReceipt pending)
    {
        _pending.TryRemove(pending.Key, out _);
        _wasAbandoned |= !pending.HasReceipt;
        Interlocked.Decrement(ref _count);
    }

    private void TimeOutOverdue()
    {
        var now = Environment.TickCount64;
        foreach (var (_, pending) in _pending)
        {
            if (pending.TimeOutIfOverdue(now))
            {
                _hasTimedOut = true;
            }
        }
    }
}

/// <summary>One event's wait for its receipt. Dispose it to unregister the event.</summary>
/// <remarks>Must implement none of Akka's interfaces, because an HTTP sender never loads Akka.</remarks>
internal sealed class PendingReceipt(PendingReceipts all, RenderedEvent rendered) : IDisposable
{
    private volatile TaskCompletionSource<Receipt?> _receipt = NewSource();
    private long _dueAt = long.MaxValue;

    /// <summary>A receipt that arrived before <see cref="Renew"/> was called, after a timeout or a temporary rejection.</summary>
    private Receipt? _late;

    /// <summary>Signals disposal. Created only when another call with the same ids has to wait.</summary>
    private TaskCompletionSource? _ended;
    private bool _isDisposed;

    public (string SubscriptionId, string EventId) Key => (rendered.SubscriptionId, rendered.EventId);

    public RenderedEvent Event => rendered;

    /// <summary>Whether the call has ended, with or without a receipt.</summary>
    public bool IsDisposed => Volatile.Read(ref _isDisposed);

    /// <summary>Whether the event is in a <see cref="RequestQueue"/>, whose lock guards this property.</summary>
    public bool IsQueued { get; set; }

    /// <summary>Set by <see cref="ReceiptReceivers"/> before the event leaves by remoting; null over HTTP.</summary>
    public IActorRef? Receiver { get; set; }

    public bool HasReceipt => _receipt.Task is { IsCompletedSuccessfully: true, Result: not null };

    /// <summary>Waits for the receipt. Returns null after roughly <paramref name="timeout"/>.</summary>
    public Task<Receipt?> ReceiptAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        Volatile.Write(ref _dueAt, Environment.TickCount64 + (long)timeout.TotalMilliseconds);
        return cancellation.CanBeCanceled ? _receipt.Task.WaitAsync(cancellation) : _receipt.Task;
    }

    /// <summary>Ends the current wait at <paramref name="dueAt"/> at the latest. Does nothing between two waits.</summary>
    public void ShortenWait(long dueAt)
    {
        if (Volatile.Read(ref _dueAt) is var current and not long.MaxValue && dueAt < current)
        {
            Interlocked.CompareExchange(ref _dueAt, dueAt, current);
        }
    }

    /// <summary>Prepares to wait again after a timeout or a temporary rejection.</summary>
    public void Renew()
    {
        Volatile.Write(ref _dueAt, long.MaxValue);
        Interlocked.Exchange(ref _receipt, NewSource());
        UseLateReceipt();
        all.CancelIfDisposed(this);
    }

    /// <summary>Completes when this instance is disposed.</summary>
    public Task WhenDisposedAsync()
    {
        var ended = LazyInitializer.EnsureInitialized(ref _ended, static () =>
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        if (IsDisposed)
        {
            ended.TrySetResult();
        }

        return ended.Task;
    }

    public void Set(Receipt receipt)
    {
        var source = _receipt;
        if (source.TrySetResult(receipt))
        {
            return;
        }

        Interlocked.Exchange(ref _late, receipt);
        if (_receipt != source)
        {
            UseLateReceipt();
        }
    }

    /// <summary>Completes the wait with null if its deadline has passed, and returns whether it did.</summary>
    public bool TimeOutIfOverdue(long now)
    {
        // Read the completion source before the deadline, so that a concurrent Renew is not timed out by the old deadline.
        var source = _receipt;
        return now >= Volatile.Read(ref _dueAt) && source.TrySetResult(null);
    }

    public void Cancel() => _receipt.TrySetCanceled();

    public void Dispose()
    {
        all.Remove(this);
        Cancel();
        Interlocked.Exchange(ref _isDisposed, true);
        _ended?.TrySetResult();
    }

    private void UseLateReceipt()
    {
        if (Interlocked.Exchange(ref _late, null) is { } late)
        {
            _receipt.TrySetResult(late);
        }
    }

    private static TaskCompletionSource<Receipt?> NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
