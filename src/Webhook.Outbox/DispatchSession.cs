using System.Collections.Concurrent;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// Sends outbox events sequentially within a subscription and concurrently across subscriptions. An event is sent only after the
/// previous one has a receipt, so neither a lost message nor a full queue changes their order, and a full queue does not block
/// other subscriptions. Retries are left to <see cref="ILessonEventSender"/>, which knows which rejections are temporary. One
/// subscription is therefore limited to one event per round trip to the cluster.
/// </summary>
/// <param name="table">The outbox table.</param>
/// <param name="sender">Sends events to the cluster.</param>
/// <param name="report">Called for each permanently rejected event, after the rejection has been stored.</param>
/// <param name="end">
/// Stops the session. Events whose receipts have not been recorded stay in the table, and are sent again later; the cluster
/// deduplicates them.
/// </param>
internal sealed class DispatchSession(
    OutboxTable table, ILessonEventSender sender, Action<StoredEvent, Rejected> report, CancellationToken end)
{
    /// <summary>The maximum number of active subscriptions, and also of events buffered in memory.</summary>
    private const int MaxInMemory = 10_000;

    /// <summary>How long to back off from a subscription whose queue is full and not draining.</summary>
    private static readonly TimeSpan FullQueueBackoff = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, SubscriptionQueue> _queues = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<(StoredEvent Event, Receipt Receipt)> _receipts = [];

    // Events that have a receipt but may still be in the table, because stopping can cancel their DELETE.
    private readonly List<long> _done = [];
    private readonly Queue<(StoredEvent Event, Rejected Rejection)> _rejected = new();

    /// <summary>Records the receipts that have arrived, and starts sending more events.</summary>
    /// <returns>Whether there was any work.</returns>
    public async Task<bool> StepAsync()
    {
        var hasReceipts = await RecordReceiptsAsync(end).ConfigureAwait(false);
        return await SendMoreAsync().ConfigureAwait(false) || hasReceipts;
    }

    /// <summary>Records the remaining receipts after the session was stopped. Database errors are ignored.</summary>
    public async Task EndAsync()
    {
        await Task.WhenAll(_queues.Values.Select(queue => queue.Sending)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _queues.Clear();
        using var limit = new CancellationTokenSource(StopTimeout);
        await ((Task)RecordReceiptsAsync(limit.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<bool> RecordReceiptsAsync(CancellationToken cancellation)
    {
        // Find the finished queues before draining the receipts, so that all of their receipts are included.
        var ended = _queues.Where(queue => queue.Value.Sending.IsCompleted).ToList();
        while (_receipts.TryDequeue(out var next))
        {
            if (next.Receipt is Rejected { Reason: not RejectReason.NoSubscription } rejection)
            {
                _rejected.Enqueue((next.Event, rejection));
            }
            else
            {
                _done.Add(next.Event.Id);
            }
        }

        var hasReceipts = _done.Count + _rejected.Count > 0;
        await table.DeleteAsync(_done, cancellation).ConfigureAwait(false);
        _done.Clear();
        while (_rejected.TryPeek(out var next))
        {
            await table.MarkRejectedAsync(next.Event.Id, next.Rejection, cancellation).ConfigureAwait(false);
            _rejected.Dequeue();
            report(next.Event, next.Rejection);
        }

        foreach (var (subscription, queue) in ended)
        {
            // Rethrows if sending failed.
            await queue.Sending.ConfigureAwait(false);
            _queues.Remove(subscription);
        }

        return hasReceipts;
    }

    private async Task<bool> SendMoreAsync()
    {
        if (_queues.Count >= MaxInMemory)
        {
            return false;
        }

        if (_queues.Values.Sum(queue => queue.Unsent.Count) >= MaxInMemory)
        {
            // Drop the buffered events. They are still in the table and will be read again.
            foreach (var queue in _queues.Values)
            {
                queue.Unsent.Clear();
            }
        }

        var events = await table.ReadAsync(_queues.Keys, end).ConfigureAwait(false);
        foreach (var group in events.GroupBy(stored => stored.Event.SubscriptionId, StringComparer.Ordinal))
        {
            var unsent = new ConcurrentQueue<StoredEvent>(group);
            _queues.Add(group.Key, new SubscriptionQueue(unsent, SendAsync(unsent)));
        }

        return events.Count > 0;
    }

    private async Task SendAsync(ConcurrentQueue<StoredEvent> unsent)
    {
        while (unsent.TryDequeue(out var next))
        {
            var receipt = await sender.SendAsync(next.Event, end).ConfigureAwait(false);
            if (receipt is Rejected { Reason: RejectReason.OutboxFull or RejectReason.Overloaded })
            {
                // Leave the event in the table and retry after the backoff.
                unsent.Clear();
                await Task.Delay(FullQueueBackoff, end).ConfigureAwait(false);
                return;
            }

            _receipts.Enqueue((next, receipt));
        }
    }

    /// <summary>The events of one subscription that are being sent.</summary>
    /// <param name="Unsent">The events that have not been sent yet, oldest first.</param>
    /// <param name="Sending">Completes when the queue is empty.</param>
    private sealed record SubscriptionQueue(ConcurrentQueue<StoredEvent> Unsent, Task Sending);
}
