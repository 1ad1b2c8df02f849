using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>
/// Sends events to the cluster, by Akka remoting or over HTTPS, and returns their receipts. Each event is retried with
/// exponential backoff until a receipt arrives. Retries are safe because the event id is an idempotency key.
/// </summary>
/// <remarks>
/// This class is thread-safe. Concurrent calls with the same event id run one at a time. Concurrent events of one subscription
/// can be reordered while its shard moves; if order matters, await each receipt before sending the next event.
/// </remarks>
public sealed class LessonEventSender : ILessonEventSender, ICheckpointClient, IAsyncDisposable, IDisposable
{
    /// <summary>An outbox retries every minute by itself, so it gets the rejection instead of a longer wait.</summary>
    private static readonly TimeSpan MaxOutboxWait = TimeSpan.FromMinutes(1);

    private readonly LessonEventSenderOptions _options;
    private readonly PendingReceipts _receipts;
    private readonly ISenderTransport _transport;

    // Separate rate limits, because nodes discard most reports of invalid typed events, which must not crowd out the others.
    private readonly RejectionReports _lessonReports = new(TimeProvider.System);
    private readonly RejectionReports _typedReports = new(TimeProvider.System);
    private readonly RejectionReports _resendReports = new(TimeProvider.System);

    private readonly FairSemaphore _inFlight;
    private readonly CancellationTokenSource _disposed = new();
    private readonly ConnectionMonitor _monitor;
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lazy<Task> _shutdown;

    /// <summary>The number of calls in progress, plus one until the sender is disposed.</summary>
    private int _activeCalls = 1;

    private LessonEventSender(LessonEventSenderOptions options, ILogger? logger)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MaxInFlight, 1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.FirstWait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.LongestWait, options.FirstWait);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.DisposeTimeout, TimeSpan.Zero);
        _options = options;
        _inFlight = new FairSemaphore(options.MaxInFlight);
        logger ??= StandardErrorLogger.Instance;
        _receipts = new PendingReceipts(options.FirstWait);
        try
        {
            _transport = string.IsNullOrWhiteSpace(options.Url)
                ? new RemotingTransport(options, _receipts, logger)
                : new HttpTransport(options, _receipts, logger);
        }
        catch
        {
            _receipts.Dispose();
            throw;
        }

        _monitor = new ConnectionMonitor(_receipts, _transport, logger);
        _shutdown = new Lazy<Task>(ShutDownAsync);
    }

    /// <summary>Creates a sender, which connects in the background. The cluster does not have to be running yet.</summary>
    /// <remarks>Without a logger, warnings are written to standard error.</remarks>
    /// <exception cref="ArgumentException">An option is invalid. The message names the option.</exception>
    public static LessonEventSender Connect(LessonEventSenderOptions options) => Connect(options, null);

    /// <summary>
    /// Creates a sender that connects in the background, and logs when the connection is established, lost or restored. The
    /// cluster does not have to be running yet.
    /// </summary>
    /// <inheritdoc cref="Connect(LessonEventSenderOptions)"/>
    public static LessonEventSender Connect(LessonEventSenderOptions options, ILogger<LessonEventSender>? logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new LessonEventSender(options, logger);
    }

    /// <inheritdoc />
    public Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(lesson);
        var rendered = LessonPayload.ToRendered(lesson);
        return SendAsync(rendered, EventCheck.CheckForSending(rendered), cancellation);
    }

    /// <inheritdoc />
    public Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(rendered);
        var (canonical, rejection) = rendered.OutboxCallback is null
            ? EventCheck.CheckForSending(rendered)
            : EventCheck.CheckOutboxRow(rendered);
        if (canonical is not null && canonical.Payload.Equals(rendered.Payload))
        {
            // Copy the payload: the caller may reuse its buffer before the last retry has been serialized.
            canonical = canonical with { Payload = rendered.Payload.ToArray() };
        }

        return SendAsync(rendered, (canonical, rejection), cancellation);
    }

    /// <inheritdoc />
    public Task<CheckpointState> ReadCheckpointAsync(string outboxId, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(outboxId);
        return AskAsync(token => _transport.ReadCheckpointAsync(outboxId, token), cancellation);
    }

    /// <inheritdoc />
    public Task<bool> WriteCheckpointAsync(string outboxId, Checkpoint checkpoint, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(outboxId);
        ArgumentNullException.ThrowIfNull(checkpoint);
        return AskAsync(token => _transport.WriteCheckpointAsync(outboxId, checkpoint, token), cancellation);
    }

    /// <summary>
    /// Stops accepting events and waits up to <see cref="LessonEventSenderOptions.DisposeTimeout"/> for outstanding receipts.
    /// Calls that still have no receipt then throw <see cref="ObjectDisposedException"/>.
    /// </summary>
    public ValueTask DisposeAsync() => new(_shutdown.Value);

    /// <summary>Calls <see cref="DisposeAsync"/> and blocks until it completes.</summary>
    public void Dispose() => _shutdown.Value.GetAwaiter().GetResult();

    private async Task ShutDownAsync()
    {
        EndCall();
        await _drained.Task.EndsWithinAsync(_options.DisposeTimeout).ConfigureAwait(false);
        await _disposed.CancelAsync().ConfigureAwait(false);
        _monitor.Dispose();
        _receipts.Dispose();
        await _transport.StopAsync().ConfigureAwait(false);
    }

    private async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> request, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_shutdown.IsValueCreated, this);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _disposed.Token);
        return await request(linked.Token).ConfigureAwait(false);
    }

    private void EndCall()
    {
        if (Interlocked.Decrement(ref _activeCalls) == 0)
        {
            _drained.TrySetResult();
        }
    }

    private Task<Receipt> SendAsync(
        RenderedEvent original, (RenderedEvent? Canonical, Rejected? Fault) checkedEvent, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_shutdown.IsValueCreated, this);
        if (checkedEvent.Fault is not { } rejection)
        {
            return SendCoreAsync(checkedEvent.Canonical!, cancellation);
        }

        Report(original, rejection);
        return Task.FromResult<Receipt>(rejection);
    }

    private void Report(RenderedEvent rendered, Rejected rejection)
    {
        var type = EventType.Read(rendered.SubscriptionId, rendered.Payload);
        var reports = (EventType.IsUnselected(rejection), type) switch
        {
            (true, _) => _resendReports,
            (_, null) => _lessonReports,
            _ => _typedReports,
        };
        if (reports.Create(rejection with { Type = type }) is { } report)
        {
            _transport.Report(report.WithDetailsOf(rendered.Payload));
        }
    }

    private async Task<Receipt> SendCoreAsync(RenderedEvent rendered, CancellationToken cancellation)
    {
        using var activity = Tracing.Begin(
            "webhook send", ActivityKind.Producer, rendered.TraceParent, rendered.SubscriptionId, rendered.EventId);
        // Fall back to the current activity, so the event joins the caller's trace even if our source has no listener.
        rendered = rendered with { TraceParent = activity?.Id ?? rendered.TraceParent ?? Activity.Current?.Id };
        using var linked = cancellation.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(cancellation, _disposed.Token)
            : null;
        var stopping = linked?.Token ?? _disposed.Token;
        Interlocked.Increment(ref _activeCalls);
        try
        {
            var receipt = await SendUntilFinalAsync(rendered, cancellation, stopping).ConfigureAwait(false);
            Tracing.SetRejection(activity, (receipt as Rejected)?.Reason);
            if (rendered.WasAccepted && EventType.IsUnselected(receipt))
            {
                Report(rendered, (Rejected)receipt);
            }

            return receipt;
        }
        catch (OperationCanceledException e) when (cancellation.IsCancellationRequested)
        {
            _transport.DiscardCancelled();
            // The exception may carry a linked token. Rethrow with the caller's token, which the caller may compare.
            throw new TaskCanceledException(e.Message, e, cancellation);
        }
        catch (OperationCanceledException) when (_disposed.IsCancellationRequested)
        {
            throw new ObjectDisposedException(
                nameof(LessonEventSender),
                "The sender was disposed before a receipt arrived. The cluster may have accepted the event, so resend it with "
                + "the same id.");
        }
        finally
        {
            EndCall();
        }
    }

    /// <summary>Sends the event until it is accepted or permanently rejected.</summary>
    private async Task<Receipt> SendUntilFinalAsync(
        RenderedEvent rendered, CancellationToken cancellation, CancellationToken stopping)
    {
        using var pending = await _receipts.AddAsync(rendered, stopping).ConfigureAwait(false);
        var isRetry = false;
        for (var wait = _options.FirstWait; ; wait = NextBackoff(wait))
        {
            await _inFlight.WaitAsync(rendered.SubscriptionId, stopping).ConfigureAwait(false);
            var sentAt = Stopwatch.GetTimestamp();
            Receipt? receipt;
            try
            {
                receipt = await SendUntilReceiptAsync(pending, isRetry, cancellation).ConfigureAwait(false);
            }
            finally
            {
                // Free the slot, so that other events can be sent while this event backs off.
                _inFlight.Release();
            }

            if (receipt is null)
            {
                isRetry = true;
                continue;
            }

            if (receipt is not Rejected { IsTemporary: true } rejected)
            {
                return receipt;
            }

            if (rendered.OutboxCallback is not null && rejected.RetryAfter > MaxOutboxWait)
            {
                return rejected;
            }

            rendered.OutboxCallback?.Invoke(rejected);
            if (Stopwatch.GetElapsedTime(sentAt) > 2 * _options.FirstWait)
            {
                // A node holds an event while its shard moves. That wait was the backoff; a longer one would miss the recovery.
                wait = _options.FirstWait;
            }

            pending.Renew();
            // Add jitter, so that events that were rejected together are not retried together.
            await Task.Delay((rejected.RetryAfter ?? (wait / 2)) + (wait / 2 * Random.Shared.NextDouble()), stopping)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sends the event with exponential backoff until any receipt arrives. Returns null once the backoff has reached its maximum
    /// and other subscriptions are waiting, so that an unresponsive subscription cannot occupy every slot.
    /// </summary>
    private async Task<Receipt?> SendUntilReceiptAsync(PendingReceipt pending, bool isRetry, CancellationToken cancellation)
    {
        for (var wait = _options.FirstWait; ; wait = NextBackoff(wait))
        {
            _transport.Send(pending, isRetry);
            // Disposing the sender cancels all pending receipts, so the caller's token is enough here.
            if (await pending.ReceiptAsync(wait, cancellation).ConfigureAwait(false) is { } receipt)
            {
                return receipt;
            }

            pending.Renew();
            if (wait >= _options.LongestWait && _inFlight.HasOtherWaiters(pending.Event.SubscriptionId))
            {
                return null;
            }

            isRetry = true;
        }
    }

    private TimeSpan NextBackoff(TimeSpan wait) => wait * 2 < _options.LongestWait ? wait * 2 : _options.LongestWait;
}
