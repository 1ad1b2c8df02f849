using System.Runtime.CompilerServices;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Reads the records that have a delivery statement's acceptances and deliveries.</summary>
internal sealed class StatementRecords(JournalReader journal, StatementScope scope)
{
    /// <summary>An event is delivered within this time after its acceptance or replay, or its delivery is a follow-up.</summary>
    private static readonly TimeSpan MaxOrdinaryDelay = RetentionRules.LateAfter + JournalReader.ClockMargin;

    public FollowUpScan FollowUps { get; } = new(journal, scope.SubscriptionId, scope.Start);

    public IAsyncEnumerable<JournalRow> ReadAsync(long from, long to, bool descending, CancellationToken cancellation) =>
        journal.ReadAsync(
            new(scope.SubscriptionId, from, to, JournalRecords.WithSummaries) { Descending = descending, Paging = Paging.BySize },
            cancellation);

    /// <summary>
    /// Streams the records that can concern an event in the statement's time range, oldest first. After that range, these are
    /// only the follow-ups and the records shortly after them.
    /// </summary>
    /// <param name="from">The first record to read.</param>
    /// <param name="erased">The events whose ids are left out.</param>
    /// <param name="maySkip">While this returns false, no record is skipped.</param>
    /// <param name="cancellation">Cancels the reads.</param>
    public async IAsyncEnumerable<(JournalRow Row, RecordSummaries Record)> ReadRelevantAsync(
        long from, RemovedEvents? erased, Func<bool> maySkip, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var followUps = new Queue<RecordRange>(await FollowUps.GetRangesAsync(from, cancellation));
        var lastQueuedAt = scope.Until;
        long? next = from;
        while (next is { } first)
        {
            next = null;
            await foreach (var row in ReadAsync(first, long.MaxValue, descending: false, cancellation))
            {
                var record = RecordSummaries.From(row, erased, withLearners: false);
                yield return (row, record);

                while (followUps.TryPeek(out var passed) && passed.Last < row.SequenceNumber)
                {
                    followUps.Dequeue();
                    lastQueuedAt = record.At > lastQueuedAt ? record.At : lastQueuedAt;
                }

                // Only records with outcomes are in time order: a sweep leaves the records of held events among its summaries.
                if (!HasOutcomes(record) || record.At - lastQueuedAt < MaxOrdinaryDelay || !maySkip())
                {
                    continue;
                }

                if (!followUps.TryPeek(out var ahead))
                {
                    yield break;
                }

                // A sweep may have moved the follow-up into the summary before it.
                next = await FindLastOutcomeAsync(row.SequenceNumber + 1, ahead.First, cancellation);
                if (next is not null)
                {
                    break;
                }
            }
        }
    }

    /// <summary>Returns the last record in a range that has a delivered or filtered event; null if there is none.</summary>
    public async Task<long?> FindLastOutcomeAsync(long from, long to, CancellationToken cancellation)
    {
        var found = await ReadAsync(from, to, descending: true, cancellation)
            .FirstOrDefaultAsync(row => HasOutcomes(RecordSummaries.From(row, withLearners: false)), cancellation);
        return found?.SequenceNumber;
    }

    public static bool HasOutcomes(RecordSummaries record) => record.Events.Any(e => e.Outcome is not null);
}
