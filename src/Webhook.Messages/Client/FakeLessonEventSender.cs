namespace Webhook.Messages;

/// <summary>
/// An in-memory <see cref="ILessonEventSender"/> for tests. It behaves like a cluster in which every subscription exists and
/// selects every type: it validates and deduplicates events, and returns the same receipts. It also stores outbox checkpoints.
/// </summary>
public sealed class FakeLessonEventSender : ILessonEventSender, ICheckpointClient
{
    private const string Epoch = "fake";

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly List<LessonCompleted> _sent = [];
    private readonly List<RenderedEvent> _rendered = [];
    private readonly Dictionary<(string SubscriptionId, string EventId), RenderedEvent> _accepted = [];
    private readonly Dictionary<string, Checkpoint> _checkpoints = [];

    private TaskCompletionSource _nextSend = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// The events sent as <see cref="LessonCompleted"/>, oldest first, including rejected ones. Events sent as
    /// <see cref="RenderedEvent"/> appear only in <see cref="Rendered"/>.
    /// </summary>
    public IReadOnlyList<LessonCompleted> Sent => Copy(_sent);

    /// <summary>All events that were sent, oldest first, in their wire format.</summary>
    public IReadOnlyList<RenderedEvent> Rendered => Copy(_rendered);

    /// <summary>
    /// Overrides the receipt, for example to simulate a <see cref="Rejected"/> event. Return null to get the default receipt.
    /// </summary>
    public Func<RenderedEvent, Receipt?>? Answer { get; set; }

    /// <inheritdoc />
    public Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(lesson);
        return SendAsync(lesson, LessonPayload.ToRendered(lesson), cancellation);
    }

    /// <inheritdoc />
    public Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(rendered);
        return SendAsync(null, rendered, cancellation);
    }

    /// <summary>Returns the first matching event of <see cref="Rendered"/>, and waits for it if necessary.</summary>
    /// <param name="match">Selects the event; null for any event.</param>
    /// <param name="timeout">How long to wait; null for one minute.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="TimeoutException">No matching event was sent in time.</exception>
    public async Task<RenderedEvent> WaitForEventAsync(
        Func<RenderedEvent, bool>? match = null, TimeSpan? timeout = null, CancellationToken cancellation = default)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout ?? DefaultTimeout);
        while (true)
        {
            var nextSend = Volatile.Read(ref _nextSend).Task;
            var events = Rendered;
            if (events.FirstOrDefault(e => match is null || match(e)) is { } found)
            {
                return found;
            }

            cancellation.ThrowIfCancellationRequested();
            if (limit.IsCancellationRequested)
            {
                throw new TimeoutException(
                    $"No matching event was sent within {timeout ?? DefaultTimeout}. Other events sent: {events.Count}.");
            }

            await nextSend.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    Task<CheckpointState> ICheckpointClient.ReadCheckpointAsync(string outboxId, CancellationToken cancellation)
    {
        lock (_lock)
        {
            return Task.FromResult(new CheckpointState(Epoch, _checkpoints.GetValueOrDefault(outboxId)));
        }
    }

    Task<bool> ICheckpointClient.WriteCheckpointAsync(string outboxId, Checkpoint checkpoint, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        if (checkpoint.Epoch != Epoch)
        {
            return Task.FromResult(false);
        }

        lock (_lock)
        {
            _checkpoints[outboxId] = checkpoint;
            return Task.FromResult(true);
        }
    }

    private Task<Receipt> SendAsync(LessonCompleted? lesson, RenderedEvent rendered, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return Task.FromCanceled<Receipt>(cancellation);
        }

        var (canonical, rejection) = EventCheck.Check(rendered);
        lock (_lock)
        {
            _rendered.Add(canonical ?? rendered);
            if (lesson is not null)
            {
                _sent.Add(lesson);
            }

            Interlocked.Exchange(ref _nextSend, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            return Task.FromResult(Answer?.Invoke(rendered) ?? rejection ?? DefaultReceipt(canonical!));
        }
    }

    private Receipt DefaultReceipt(RenderedEvent canonical)
    {
        var (subscriptionId, eventId, _) = canonical;
        if (_accepted.TryAdd((subscriptionId, eventId), canonical))
        {
            return new Accepted(subscriptionId, eventId);
        }

        return _accepted[(subscriptionId, eventId)].Equals(canonical)
            ? new Duplicate(subscriptionId, eventId)
            : new Rejected(subscriptionId, eventId, RejectReason.Conflict, null, Rejected.ConflictDetail);
    }

    private T[] Copy<T>(List<T> list)
    {
        lock (_lock)
        {
            return [.. list];
        }
    }
}
