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
        journal.ReadAsync(Query(from, to) with { Descending = descending }, cancellation);

    /// <summary>
    /// Streams the records that can concern an event in the statement's time range, oldest first. After that range, these are
    /// only the follow-ups and the records shortly after them. A summary that a sweep changes meanwhile is repeated.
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
        var summaries = new JournalQuery(scope.SubscriptionId, scope.CreationRecord, long.MaxValue, JournalRecords.Summaries);
        long? next = from;
        while (next is { } first)
        {
            next = null;
            var scan = new ForwardScan(journal, summaries, seen: []) { Reached = first - 1 };
            await foreach (var step in scan.ReadAsync(Query(first, long.MaxValue), cancellation))
            {
                foreach (var earlier in step.SkipLast(1))
                {
                    yield return (earlier, RecordSummaries.From(earlier, erased, withLearners: false));
                }

                var row = step[^1];
                var record = RecordSummaries.From(row, erased, withLearners: false);
                yield return (row, record);

                while (followUps.TryPeek(out var passed) && passed.Last < row.Record)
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
                if (await FindLastOutcomeAsync(scan.Reached + 1, ahead.First, cancellation) is { } target)
                {
                    next = target.Record;
                    if (JournalRecords.Summaries.Contains(target.Manifest))
                    {
                        // No sweep moves an event past an existing summary.
                        summaries = summaries with { From = target.Record };
                    }

                    break;
                }
            }
        }
    }

    private JournalQuery Query(long from, long to) =>
        new(scope.SubscriptionId, from, to, JournalRecords.WithSummaries) { Paging = Paging.BySize };

    /// <summary>Returns the last record in a range that has a delivered or filtered event; null if there is none.</summary>
    private ValueTask<JournalRow?> FindLastOutcomeAsync(long from, long to, CancellationToken cancellation) =>
        ReadAsync(from, to, descending: true, cancellation)
            .FirstOrDefaultAsync(row => HasOutcomes(RecordSummaries.From(row, withLearners: false)), cancellation);

    private static bool HasOutcomes(RecordSummaries record) => record.Events.Any(e => e.Outcome is not null);
}
