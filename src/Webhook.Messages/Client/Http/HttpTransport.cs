using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>Sends events in batches to <c>POST /v1/events</c>. Needs no actor system, and only outbound connections.</summary>
internal sealed class HttpTransport : ISenderTransport, IDisposable
{
    private const string EventsPath = "v1/events";

    /// <summary>Well below a node's limit of concurrent requests for one API key, which a service's instances share.</summary>
    private const int MaxRequests = 64;

    /// <summary>
    /// How long the next request waits for more events, for each request in flight. Batches therefore grow with load and latency,
    /// while a single event leaves immediately.
    /// </summary>
    private static readonly TimeSpan DelayPerRequest = TimeSpan.FromMilliseconds(1);

    /// <summary>Limits the request rate until a request succeeds again, however many subscriptions are retrying.</summary>
    private static readonly TimeSpan DelayAfterFailure = TimeSpan.FromMilliseconds(20);

    private readonly LessonEventSenderOptions _options;
    private readonly PendingReceipts _receipts;
    private readonly FailureLog _log;
    private readonly ApiConnection _api;
    private readonly RequestQueue _queue = new(TimeProvider.System);
    private readonly ConcurrentQueue<Rejected> _reports = new();
    private readonly RequestSizeLimit _sizeLimit = new(TimeProvider.System);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    /// <summary>Holds one item whenever there may be something to send.</summary>
    private readonly Channel<bool> _work = Channel.CreateBounded<bool>(1);

    private volatile string? _lastFailure;
    private int _requests;

    /// <exception cref="ArgumentException">The URL or the key is invalid.</exception>
    public HttpTransport(LessonEventSenderOptions options, PendingReceipts receipts, ILogger logger)
    {
        (_options, _receipts, _log) = (options, receipts, new FailureLog(logger, TimeProvider.System));
        _api = new ApiConnection(options);
        if (_api.ExposesKey)
        {
            logger.TryLog(log => log.LogWarning("Url uses http, so the API key and learners' data are unencrypted. Use https."));
        }

        _running = RunAsync();
    }

    /// <remarks>A retry does not send a second copy of an event whose request is still in flight.</remarks>
    public void Send(PendingReceipt pending, bool isRetry)
    {
        if (_queue.Add(pending))
        {
            _work.Writer.TryWrite(true);
        }
    }

    public void Report(Rejected report)
    {
        _reports.Enqueue(report);
        _work.Writer.TryWrite(true);
    }

    public void DiscardCancelled()
    {
        // The queue checks each event when it builds a request.
    }

    public Task<string> DiagnoseAsync(CancellationToken cancellation) =>
        Task.FromResult(_lastFailure ?? $"The request has no response yet. {_api.SilenceAdvice}");

    public Task<CheckpointState> ReadCheckpointAsync(string outboxId, CancellationToken cancellation) =>
        AskAsync(outboxId, null, cancellation)!;

    public async Task<bool> WriteCheckpointAsync(string outboxId, Checkpoint checkpoint, CancellationToken cancellation) =>
        await AskAsync(outboxId, checkpoint, cancellation).ConfigureAwait(false) is not null;

    public async Task StopAsync()
    {
        _work.Writer.TryComplete();
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        Dispose();
    }

    public void Dispose() => _api.Dispose();

    /// <returns>Null if a write failed because the epoch has changed.</returns>
    private async Task<CheckpointState?> AskAsync(string outboxId, Checkpoint? write, CancellationToken cancellation)
    {
        // A valid id is also a safe path segment.
        if (Ids.CheckOutboxId(outboxId) is { } error)
        {
            throw new CheckpointException(error);
        }

        try
        {
            return await _api
                .SendAsync(
                    write is null ? HttpMethod.Get : HttpMethod.Put,
                    $"v1/outboxes/{outboxId}/checkpoint",
                    write is null ? null : JsonSerializer.SerializeToUtf8Bytes(write, HttpJson.Default.Checkpoint),
                    HttpJson.Default.CheckpointState,
                    state => write is null ? state.Epoch is not null : state.Epoch == write.Epoch,
                    cancellation)
                .ConfigureAwait(false);
        }
        catch (RequestFailedException e)
        {
            return write is not null && e is { Status: HttpStatusCode.Conflict, Problem.Field: "epoch" }
                ? null
                : throw new CheckpointException(e.Message);
        }
    }

    private async Task RunAsync()
    {
        while (await _work.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            _work.Reader.TryRead(out _);
            while (Volatile.Read(ref _requests) < MaxRequests && !_stop.IsCancellationRequested)
            {
                var (batch, reports) = (_queue.Take(_sizeLimit.Bytes), TakeReports());
                if (batch.Events.Count + reports.Count == 0)
                {
                    break;
                }

                var delay = DelayPerRequest * Interlocked.Increment(ref _requests);
                var request = PostAsync(batch, reports);
                if (_lastFailure is not null)
                {
                    await Task.Delay(DelayAfterFailure).ConfigureAwait(false);
                }
                else if (!batch.IsFull)
                {
                    await request.EndsWithinAsync(delay).ConfigureAwait(false);
                }
            }
        }
    }

    private List<Rejected> TakeReports()
    {
        List<Rejected> reports = [];
        while (reports.Count < HttpBatch.MaxReports && _reports.TryDequeue(out var report))
        {
            reports.Add(report);
        }

        return reports;
    }

    private async Task PostAsync(RequestQueue.Batch batch, List<Rejected> reports)
    {
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            var events = batch.Events.ConvertAll(static pending => pending.Event);
            var response = await _api
                .SendAsync(
                    HttpMethod.Post, EventsPath, HttpBatch.Write(events, reports), HttpJson.Default.EventReceipts,
                    body => body.Match(events), _stop.Token)
                .ConfigureAwait(false);
            _lastFailure = null;
            _sizeLimit.NoteAccepted(batch.Bytes);
            // Dequeue first, so that a temporary rejection can queue its event again.
            _queue.Complete(batch);
            _receipts.NoteReceipt();
            for (var i = 0; i < events.Count; i++)
            {
                batch.Events[i].Set(response.Receipts[i].ToReceipt());
            }
        }
        catch (Exception e)
        {
            var failure = e as RequestFailedException ?? new RequestFailedException($"The request failed: {e.GetType().Name}.");
            Fail(batch, reports.Count > 0, Stopwatch.GetElapsedTime(startedAt), failure);
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
            _work.Writer.TryWrite(true);
        }
    }

    private void Fail(RequestQueue.Batch batch, bool hasReports, TimeSpan duration, RequestFailedException failure)
    {
        // A timeout usually means a failed node, so it neither lowers the size limit nor blames an event.
        var mayBeBlocked = failure is { MayConcernBody: true, IsTimeout: false } && !hasReports;
        var willShrink = mayBeBlocked && batch.Events.Count > 1 && _sizeLimit.NoteBlocked(batch.Bytes);
        // ConnectionMonitor logs an outage, but stays quiet while other requests succeed. So log every wrong response here, and
        // also a split request that gets no response although the previous request succeeded.
        if (!_stop.IsCancellationRequested && (failure.Status is not null || (batch.IsSplit && _lastFailure is null)))
        {
            if (mayBeBlocked && batch.Events is [var blocked])
            {
                _log.LogBlocked(blocked.Event, failure);
            }
            else
            {
                _log.LogFailed(failure);
            }
        }

        // A smaller request needs no backoff. Neither does one that took so long that its events' retries are overdue.
        var isDue = failure.RetryAfter is null && (willShrink || failure.IsTimeout || duration >= _options.LongestWait);
        // Without Retry-After, the pause ends before an event's first retry is due.
        var pause = isDue
            ? 0
            : Math.Clamp(failure.RetryAfter?.Ticks ?? 0, _options.FirstWait.Ticks / 2, _options.LongestWait.Ticks);
        _lastFailure = failure.Message;
        _queue.Fail(batch, TimeSpan.FromTicks(pause), failure.MayConcernBody);
    }
}
