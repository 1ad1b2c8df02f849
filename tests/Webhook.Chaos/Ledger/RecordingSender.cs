using System.Collections.Concurrent;
using System.Diagnostics;
using Webhook.Messages;

namespace Webhook.Chaos.Ledger;

/// <summary>Wraps the real sender, and writes each receipt to the ledger.</summary>
internal sealed class RecordingSender(LessonEventSender inner, TextWriter ledger) : ILessonEventSender, ICheckpointClient
{
    /// <summary>Starts the ids of events of an unselected type, which the ledger leaves out.</summary>
    public const string UnselectedPrefix = "unselected-";

    private readonly ConcurrentDictionary<string, long> _lastReceipts = new(StringComparer.Ordinal);

    /// <summary>The number of the subscription's event that last got a receipt.</summary>
    public long LastReceipt(string subscription) => _lastReceipts.GetValueOrDefault(subscription);

    public Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default) =>
        RecordAsync(lesson.SubscriptionId, lesson.EventId, () => inner.SendAsync(lesson, cancellation));

    public Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default) =>
        rendered.EventId.StartsWith(UnselectedPrefix, StringComparison.Ordinal)
            ? inner.SendAsync(rendered, cancellation)
            : RecordAsync(rendered.SubscriptionId, rendered.EventId, () => inner.SendAsync(rendered, cancellation));

    public Task<CheckpointState> ReadCheckpointAsync(string outboxId, CancellationToken cancellation) => inner.ReadCheckpointAsync(outboxId, cancellation);

    public Task<bool> WriteCheckpointAsync(string outboxId, Checkpoint checkpoint, CancellationToken cancellation) =>
        inner.WriteCheckpointAsync(outboxId, checkpoint, cancellation);

    private async Task<Receipt> RecordAsync(string subscription, string eventId, Func<Task<Receipt>> send)
    {
        var start = Stopwatch.GetTimestamp();
        try
        {
            var receipt = await send();
            Write(receipt is Rejected rejected ? $"Rejected:{rejected.Reason}" : receipt.GetType().Name);
            _lastReceipts[subscription] = LedgerEntry.NumberOf(eventId);
            return receipt;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            Write($"Error:{e.GetType().Name}");
            throw;
        }

        void Write(string result) =>
            ledger.WriteLine(new LedgerEntry(DateTimeOffset.UtcNow, subscription, eventId, result, Stopwatch.GetElapsedTime(start)).ToLine());
    }
}
