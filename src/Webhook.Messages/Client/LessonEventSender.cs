using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>
/// Hands events to the cluster and gives their receipts. An event is sent again, with growing waits, until a receipt arrives;
/// its id makes that safe. Safe for use by many threads. Calls for one id are made one after the other; after one that was
/// cancelled or sent again, the next may get its receipt, if that comes late.
/// </summary>
public sealed class LessonEventSender : ILessonEventSender, IAsyncDisposable, IDisposable
{
    private readonly LessonEventSenderOptions _options;
    private readonly PendingReceipts _receipts;
    private readonly SenderConnection _connection;
    private readonly FairSemaphore _inFlight;
    private readonly CancellationTokenSource _disposed = new();
    private readonly ConnectionMonitor _monitor;
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lazy<Task> _end;

    /// <summary>Calls under way, and one for the sender itself until it is disposed.</summary>
    private int _underWay = 1;

    private LessonEventSender(LessonEventSenderOptions options, ILogger? logger)
    {
        var contacts = SenderSystem.Receptionists(options).ToHashSet();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MaxInFlight, 1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.FirstWait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.LongestWait, options.FirstWait);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.DisposeTimeout, TimeSpan.Zero);
        _options = options;
        _inFlight = new FairSemaphore(options.MaxInFlight);
        logger ??= StandardErrorLogger.Instance;
        var system = SenderSystem.Create(options);
        _receipts = new PendingReceipts(options.FirstWait);
        _connection = new SenderConnection(system, options, contacts, _receipts, logger);
        _monitor = new ConnectionMonitor(_receipts, options, logger);
        _end = new Lazy<Task>(EndAsync);
    }

    /// <summary>A sender that begins to look for the cluster at once; the cluster need not be up yet.</summary>
    /// <remarks>Warnings go to standard error; give a logger to have them elsewhere.</remarks>
    /// <exception cref="ArgumentException">An option is wrong; the message names it.</exception>
    public static LessonEventSender Connect(LessonEventSenderOptions options) => Connect(options, null);

    /// <summary>
    /// The same with a logger, which gets a line whenever the connection to the cluster begins, is lost or comes back.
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
        return SendAsync(EventCheck.Check(lesson), cancellation);
    }

    /// <inheritdoc />
    public Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(rendered);
        var (canonical, fault) = EventCheck.Check(rendered);
        if (canonical is not null && canonical.Payload.Equals(rendered.Payload))
        {
            // The caller may use its buffer again before the event was sent for the last time.
            canonical = canonical with { Payload = rendered.Payload.ToArray() };
        }

        return SendAsync((canonical, fault), cancellation);
    }

    /// <summary>
    /// Takes no more events, waits for the receipts of those under way for at most
    /// <see cref="LessonEventSenderOptions.DisposeTimeout"/>, and stops. Events without a receipt then end with
    /// <see cref="ObjectDisposedException"/>.
    /// </summary>
    public ValueTask DisposeAsync() => new(_end.Value);

    /// <summary>The same, blocking.</summary>
    public void Dispose() => _end.Value.GetAwaiter().GetResult();

    private async Task EndAsync()
    {
        Leave();
        await Task.WhenAny(_drained.Task, Task.Delay(_options.DisposeTimeout)).ConfigureAwait(false);
        await _disposed.CancelAsync().ConfigureAwait(false);
        _monitor.Dispose();
        _receipts.Dispose();
        await _connection.StopAsync().ConfigureAwait(false);
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _underWay) == 0)
        {
            _drained.TrySetResult();
        }
    }

    private Task<Receipt> SendAsync((RenderedEvent? Canonical, Rejected? Fault) checkedEvent, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_end.IsValueCreated, this);
        return checkedEvent.Fault is { } fault
            ? Task.FromResult<Receipt>(fault)
            : HandOverAsync(checkedEvent.Canonical!, cancellation);
    }

    private async Task<Receipt> HandOverAsync(RenderedEvent rendered, CancellationToken cancellation)
    {
        using var activity = Tracing.Begin(
            "webhook send", ActivityKind.Producer, rendered.TraceParent, rendered.SubscriptionId, rendered.EventId);
        // Where the caller traces with a source of its own only, the event belongs to that trace all the same.
        rendered = rendered with { TraceParent = activity?.Id ?? rendered.TraceParent ?? Activity.Current?.Id };
        using var both = cancellation.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(cancellation, _disposed.Token)
            : null;
        var ends = both?.Token ?? _disposed.Token;
        Interlocked.Increment(ref _underWay);
        try
        {
            return await SendUntilSettledAsync(rendered, cancellation, ends).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (cancellation.IsCancellationRequested)
        {
            // The waits listen to other tokens, too. Callers know their own cancellation by their token.
            throw new TaskCanceledException(e.Message, e, cancellation);
        }
        catch (OperationCanceledException) when (_disposed.IsCancellationRequested)
        {
            throw new ObjectDisposedException(
                nameof(LessonEventSender),
                "The sender was disposed before a receipt arrived; the cluster may have the event. Send it again under the same "
                    + "id.");
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>Hands the event over until it is accepted, or turned away for good.</summary>
    private async Task<Receipt> SendUntilSettledAsync(
        RenderedEvent rendered, CancellationToken cancellation, CancellationToken ends)
    {
        using var pending = await _receipts.AddAsync(rendered, ends).ConfigureAwait(false);
        object message = rendered;
        for (var wait = _options.FirstWait; ; wait = Next(wait))
        {
            await _inFlight.WaitAsync(rendered.SubscriptionId, ends).ConfigureAwait(false);
            Receipt? receipt;
            try
            {
                receipt = await SendUntilAnsweredAsync(pending, rendered, message, cancellation).ConfigureAwait(false);
            }
            finally
            {
                // Other events go ahead while this one waits for room.
                _inFlight.Release();
            }

            if (receipt is null)
            {
                message = new EventSenderActor.Repeat(rendered);
                continue;
            }

            if (receipt is not Rejected { IsTemporary: true } rejected)
            {
                return receipt;
            }

            pending.Renew();
            // Spread out, so that all that were turned away together do not come back together.
            await Task.Delay((rejected.RetryAfter ?? (wait / 2)) + (wait / 2 * Random.Shared.NextDouble()), ends)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sends the event, again after growing waits, until a receipt arrives. Null when none came for long and others wait: a
    /// subscription that answers nothing must not take all places.
    /// </summary>
    private async Task<Receipt?> SendUntilAnsweredAsync(
        PendingReceipt pending, RenderedEvent rendered, object message, CancellationToken cancellation)
    {
        for (var wait = _options.FirstWait; ; wait = Next(wait))
        {
            _connection.Send(message);
            // All pending receipts end with the sender, so an event need not listen for that.
            if (await pending.ReceiptAsync(wait, cancellation).ConfigureAwait(false) is { } receipt)
            {
                return receipt;
            }

            pending.Renew();
            if (wait >= _options.LongestWait && _inFlight.OthersWait(rendered.SubscriptionId))
            {
                return null;
            }

            message = new EventSenderActor.Repeat(rendered);
        }
    }

    private TimeSpan Next(TimeSpan wait) => wait * 2 < _options.LongestWait ? wait * 2 : _options.LongestWait;
}
