using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Reads one page of failed attempts. Each has a record of its own, which the database selects by manifest.</summary>
internal sealed class FailureScan(JournalReader journal, string id, GenerationStart start, TimeSpan timeLimit)
{
    private static readonly string[] Failures =
        [JournalRecords.AttemptFailed, JournalRecords.EventRefused, JournalRecords.TransformationFailed];

    public async Task<AttemptList> ReadAsync(DateTimeOffset since, long? before, int limit, CancellationToken cancellation)
    {
        var first = await journal.FindFirstSinceAsync(id, start.Record, since, cancellation);
        var (_, latest) = await journal.GetBoundsAsync(id, start.Record, cancellation);
        var range = new RecordRange(first, Math.Min(latest, before - 1 ?? latest));
        var page = await FindAsync(range, since, limit, cancellation);
        if (page.Attempts.Count == 0)
        {
            return page;
        }

        // The journal keeps an attempt's response after a drop, and its event id after an erasure.
        var erased = await ReadErasuresAsync(page.Attempts.Min(attempt => attempt.PayloadRecord), cancellation);
        return page with { Attempts = [.. page.Attempts.Select(Redact)] };

        AttemptRecord Redact(AttemptRecord attempt) => attempt.WithoutResponse() with
        {
            EventId = erased.Contains(attempt.EventId, acceptedAt: null, attempt.PayloadRecord) ? "" : attempt.EventId,
        };
    }

    private async Task<AttemptList> FindAsync(RecordRange range, DateTimeOffset since, int limit, CancellationToken cancellation)
    {
        var scan = new JournalScan(journal, id, timeLimit);
        var attempts = new List<AttemptRecord>();
        var searchedFrom = range.Last + 1;
        await foreach (var window in scan.WindowsAsync(range, descending: true, cancellation))
        {
            var query = new JournalQuery(id, window.First, window.Last, Failures) { Descending = true };
            await foreach (var row in journal.ReadAsync(query, cancellation))
            {
                if (AttemptIn(row) is not { } attempt || attempt.StartedAt < since)
                {
                    continue;
                }

                if (attempts.Count == limit)
                {
                    return new AttemptList(attempts) { Next = row.Record + 1 };
                }

                attempts.Add(attempt);
            }

            searchedFrom = window.First;
        }

        if (!scan.StoppedEarly)
        {
            return new AttemptList(attempts);
        }

        var ticks = await journal.WrittenAtAsync(id, searchedFrom, cancellation);
        return new AttemptList(attempts) { Next = searchedFrom, SearchedBackTo = new DateTimeOffset(ticks, TimeSpan.Zero) };
    }

    private async Task<RemovedEvents> ReadErasuresAsync(long from, CancellationToken cancellation)
    {
        var erased = new RemovedEvents();
        await foreach (var row in
            new FollowUpScan(journal, id, start).ReadAsync(from, [JournalRecords.EventsErased], cancellation))
        {
            erased.Add(row);
        }

        return erased;
    }

    private static AttemptRecord? AttemptIn(JournalRow row) => HistoryRecords.ReadParts(row)[0] switch
    {
        AttemptFailed e => e.Attempt,
        EventRefused e => e.Attempt,
        TransformationFailed e => e.Attempt,
        SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
            or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventAccepted or EventsAccepted
            or EventsDelivered or ParkedEventReplayed or DeliveredEventReplayed or EventDropped or EventsErased or EventsNumbered
            or EventsSummarized or OperatorsNotified => null,
    };
}
