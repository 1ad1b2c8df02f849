using Webhook.Domain;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>What one journal record contributes to delivery statements.</summary>
/// <param name="At">When the record was written. A stored summary has the time of the first record that it replaces.</param>
/// <param name="Events">One entry for each acceptance and each delivery, in order.</param>
internal sealed record RecordSummaries(DateTimeOffset At, IReadOnlyList<EventSummary> Events)
{
    /// <summary>Extracts the acceptances and deliveries from a journal record.</summary>
    /// <param name="row">The record.</param>
    /// <param name="erased">The events whose ids are left out.</param>
    /// <param name="withLearners">Whether to hash each event's learner, which requires parsing its payload.</param>
    public static RecordSummaries From(JournalRow row, RemovedEvents? erased = null, bool withLearners = true)
    {
        var parts = ReadParts(row);
        if (parts is [EventsSummarized stored])
        {
            // Stored summaries need no redaction, because an erasure rewrites them.
            return new RecordSummaries(stored.At, stored.Events);
        }

        var entries = parts.SelectMany(HistoryEntry.In)
            .Where(entry => entry is { Step: HistoryStep.Accepted or HistoryStep.Delivered, Event.Number: > 0 });
        return new RecordSummaries(parts[0].At, [.. entries.Select(Summarize)]);

        EventSummary Summarize(HistoryEntry entry) =>
            // An attempt in flight during an erasure is recorded after the erasure, but must still be redacted. So decide by when
            // the event's payload was recorded, not the attempt.
            erased?.HidesId(entry.EventId, entry.Event.AcceptedAt, entry.Attempt?.PayloadRecord ?? row.Record) == true
                ? entry.Event.Erased()
                : withLearners && !entry.Payload.IsEmpty
                    ? entry.Event with { Learner = LearnerHash.FromPayload(entry.Payload) }
                    : entry.Event;
    }
}
