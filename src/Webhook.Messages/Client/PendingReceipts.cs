using System.Collections.Concurrent;
using Akka.Actor;

namespace Webhook.Messages;

/// <summary>Tracks the events that await a receipt, and matches receipts to them by subscription id and event id.</summary>
/// <remarks>
/// A single actor receives all receipts, because the cluster's receptionist keeps an actor for each reply address. A reply
/// address per event would cost more than the delivery itself.
/// </remarks>
internal sealed class PendingReceipts : IDisposable
{
    private readonly ConcurrentDictionary<(string SubscriptionId, string EventId), PendingReceipt> _pending = new();

    /// <summary>One shared timer, to avoid a timer per event.</summary>
    private readonly Timer _timer;

    private volatile bool _isDisposed;
    private long _lastReceiptAt = Environment.TickCount64;
    private int _count;
    private int _hasReceived;
    private volatile bool _hasTimedOut;

    /// <summary>
    /// Whether a call was abandoned since the last receipt. If so, <see cref="Silence"/> keeps growing even if briefly no event
    /// is pending.
    /// </summary>
    private volatile bool _wasAbandoned;

    /// <param name="shortestWait">The shortest receipt timeout. Determines the timer's resolution.</param>
    public PendingReceipts(TimeSpan shortestWait)
    {
        var interval = TimeSpan.FromMilliseconds(Math.Clamp(shortestWait.TotalMilliseconds / 10, 1, 100));
        _timer = new Timer(static receipts => ((PendingReceipts)receipts!).TimeOutOverdue(), this, interval, interval);
    }

    /// <summary>Whether any event has timed out since the last receipt.</summary>
    public bool HasTimedOut => _hasTimedOut;

    /// <summary>Returns whether a receipt has arrived since the previous call.</summary>
    public bool TakeReceivedFlag() => Interlocked.Exchange(ref _hasReceived, 0) != 0;

    /// <summary>How long the sender has been waiting without receiving any receipt.</summary>
    public TimeSpan Silence => TimeSpan.FromMilliseconds(Environment.TickCount64 - Volatile.Read(ref _lastReceiptAt));

    /// <summary>The props of the actor that receives the receipts.</summary>
    public Props ReceiverProps => Props.Create(() => new Receiver(this));

    /// <summary>Registers an event, after waiting for any pending event with the same ids to finish.</summary>
    public async ValueTask<PendingReceipt> AddAsync(RenderedEvent rendered, CancellationToken cancellation)
    {
        var pending = new PendingReceipt(this, (rendered.SubscriptionId, rendered.EventId));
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

    private void Set(Receipt receipt)
    {
        if (_pending.TryGetValue((receipt.SubscriptionId, receipt.EventId), out var pending))
        {
            pending.Set(receipt);
        }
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

    private sealed class Receiver(PendingReceipts receipts) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            Volatile.Write(ref receipts._lastReceiptAt, Environment.TickCount64);
            receipts._wasAbandoned = false;
            receipts._hasTimedOut = false;
            Volatile.Write(ref receipts._hasReceived, 1);
            switch (message)
            {
                case ReceiptBatch batch:
                    foreach (var one in batch.Receipts)
                    {
                        receipts.Set(one);
                    }

                    break;
                case Receipt receipt:
                    receipts.Set(receipt);
                    break;
                default:
                    Unhandled(message);
                    break;
            }
        }
    }
}

/// <summary>One event's wait for its receipt. Dispose it to unregister the event.</summary>
internal sealed class PendingReceipt(PendingReceipts all, (string SubscriptionId, string EventId) key) : IDisposable
{
    private volatile TaskCompletionSource<Receipt?> _receipt = NewSource();
    private long _dueAt = long.MaxValue;

    /// <summary>A receipt that arrived before <see cref="Renew"/> was called, after a timeout or a temporary rejection.</summary>
    private Receipt? _late;

    /// <summary>Signals disposal. Created only when another call with the same ids has to wait.</summary>
    private TaskCompletionSource? _ended;
    private bool _isDisposed;

    public (string SubscriptionId, string EventId) Key => key;

    public bool HasReceipt => _receipt.Task is { IsCompletedSuccessfully: true, Result: not null };

    /// <summary>Waits for the receipt. Returns null after roughly <paramref name="timeout"/>.</summary>
    public Task<Receipt?> ReceiptAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        Volatile.Write(ref _dueAt, Environment.TickCount64 + (long)timeout.TotalMilliseconds);
        return cancellation.CanBeCanceled ? _receipt.Task.WaitAsync(cancellation) : _receipt.Task;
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
        if (Volatile.Read(ref _isDisposed))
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
