using System.Runtime.CompilerServices;
using LinqToDB;
using LinqToDB.Async;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>Searches the journal for a learner, and leaves most of that work to the database.</summary>
/// <param name="database">The database.</param>
/// <param name="journal">The reader for single subscriptions.</param>
/// <param name="window">The maximum number of records that one statement scans.</param>
internal sealed class LearnerJournal(Database database, JournalReader journal, int window = JournalReader.Window)
{
    /// <summary>A snapshot can have many megabytes.</summary>
    private const int SnapshotsPerStatement = 50;

    /// <summary>An event's outcome is usually among the next few records.</summary>
    private static readonly Paging Following = Paging.BySize with { First = 16 };

    private static readonly string Prefix = SubscriptionActor.PersistenceIdOf("");

    /// <summary>Checks as many subscriptions as fit into one window, with one statement for all of their records.</summary>
    /// <param name="records">The learner.</param>
    /// <param name="after">The last subscription of the previous batch; empty to start.</param>
    /// <param name="withParked">The subscriptions that have parked events.</param>
    /// <param name="cancellation">Stops the search.</param>
    public async Task<SubscriptionBatch> CheckNextAsync(
        LearnerRecords records, string after, IReadOnlySet<string> withParked, CancellationToken cancellation)
    {
        var (persistenceIds, isFull) = await ListAsync(SubscriptionActor.PersistenceIdOf(after), cancellation);
        var ids = persistenceIds.TakeWhile(id => id.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(id => id[Prefix.Length..]).ToList();
        var isLast = !isFull || ids.Count < persistenceIds.Count;
        if (!isLast && ids is [var large])
        {
            // This subscription fills the window. Its own search can skip by time, and can stop in the middle.
            return new SubscriptionBatch(ids, [large], withParked.Contains(large) ? [large] : [], IsLast: false);
        }

        // The last subscription of a full window may have more records, so it starts the next batch.
        ids = isLast ? ids : ids[..^1];
        return new SubscriptionBatch(
            ids, ids.Count == 0 ? [] : await SearchRecordsAsync(records, ids[0], ids[^1], cancellation),
            await SearchSnapshotsAsync(records, ids.Where(withParked.Contains), cancellation), isLast);
    }

    /// <summary>
    /// Streams a subscription's records after <paramref name="after"/> that <paramref name="trails"/> needs, oldest first. The
    /// caller must add each row before it takes the next. A step without a row only reports how far the search has come.
    /// </summary>
    /// <remarks>
    /// A step that does not advance has an earlier record, which a sweep may have changed. The caller must not stop there: the
    /// next rows can have the payloads that rule out a summary's hash match.
    /// </remarks>
    public async IAsyncEnumerable<(long Reached, JournalRow? Row)> ReadAsync(
        string id, long after, LearnerTrails trails, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var scan = new ForwardScan(journal, Candidates(new(1, long.MaxValue), afterHashMatch: true), trails.SeenSummaries)
        {
            Reached = after,
        };
        await foreach (var row in FollowAsync())
        {
            yield return (scan.Reached, row);
        }

        while (true)
        {
            var range = await journal.GetWindowAsync(
                id, new RecordRange(scan.Reached + 1, long.MaxValue), window, descending: false, cancellation);
            var afterHashMatch = trails.HasHashMatches;
            await foreach (var step in scan.ReadAsync(Candidates(range, afterHashMatch), cancellation))
            {
                await foreach (var row in step.ToAsyncEnumerable().Concat(FollowAsync()))
                {
                    yield return (scan.Reached, row);
                }

                if (trails.HasHashMatches != afterHashMatch)
                {
                    // The rest of the window needs the wider selection.
                    range = range with { Last = scan.Reached };
                    break;
                }
            }

            if (range.Last == long.MaxValue)
            {
                yield break;
            }

            if (range.Last > scan.Reached)
            {
                scan.Reached = range.Last;
                yield return (scan.Reached, null);
            }
        }

        JournalQuery Candidates(RecordRange range, bool afterHashMatch) =>
            new(id, range.First, range.Last) { Where = trails.Records.Candidates(afterHashMatch), Paging = Paging.BySize };

        // Attempts do not mention the learner, so every record is read while one of the learner's events is queued.
        async IAsyncEnumerable<JournalRow> FollowAsync()
        {
            if (!trails.HasQueuedEvents)
            {
                yield break;
            }

            var query = new JournalQuery(id, scan.Reached + 1, long.MaxValue, JournalRecords.WithPersonalData);
            await foreach (var step in scan.ReadAsync(query with { Paging = Following }, cancellation))
            {
                foreach (var row in step)
                {
                    yield return row;
                }

                if (!trails.HasQueuedEvents)
                {
                    yield break;
                }
            }
        }
    }

    /// <summary>Lists the persistence ids in the next window, in the database's order.</summary>
    private async Task<(List<string> Ids, bool IsFull)> ListAsync(string after, CancellationToken cancellation)
    {
        var counts = await database.ReadAsync(
            connection => connection.GetTable<JournalRecord>()
                .Where(r => r.PersistenceId.CompareTo(after) > 0)
                .OrderBy(r => r.PersistenceId)
                .Select(r => r.PersistenceId)
                .Take(window)
                .GroupBy(id => id)
                .Select(group => new { Id = group.Key, Records = group.Count() })
                .OrderBy(count => count.Id)
                .ToListAsync(cancellation),
            cancellation);
        return (counts.ConvertAll(count => count.Id), counts.Sum(count => count.Records) == window);
    }

    /// <summary>The candidates are streamed, because a short learner id can select every record.</summary>
    private Task<HashSet<string>> SearchRecordsAsync(
        LearnerRecords records, string firstId, string lastId, CancellationToken cancellation) =>
        database.ReadAsync(
            async connection =>
            {
                var (first, last) = (SubscriptionActor.PersistenceIdOf(firstId), SubscriptionActor.PersistenceIdOf(lastId));
                var since = (records.WrittenSince - JournalReader.ClockMargin)?.UtcTicks ?? 0;
                var candidates = connection.GetTable<JournalRecord>()
                    .Where(r => r.PersistenceId.CompareTo(first) >= 0 && r.PersistenceId.CompareTo(last) <= 0 && !r.Deleted)
                    // A record without a timestamp may be from any time.
                    .Where(r => r.Created >= since || r.Created == 0)
                    .Where(records.Candidates(afterHashMatch: false))
                    .Select(r => new { r.PersistenceId, Row = new JournalRow(r.SequenceNumber, r.Manifest, r.Message) });
                var found = new HashSet<string>(StringComparer.Ordinal);
                await foreach (var candidate in candidates.AsAsyncEnumerable().WithCancellation(cancellation))
                {
                    var id = candidate.PersistenceId[Prefix.Length..];
                    if (!found.Contains(id) && records.MayConcern(candidate.Row))
                    {
                        found.Add(id);
                    }
                }

                return found;
            },
            cancellation);

    // old data: 0.3
    /// <summary>Version 0.3.0 kept no record for some parked events. Their payloads are only in snapshots.</summary>
    private async Task<HashSet<string>> SearchSnapshotsAsync(
        LearnerRecords records, IEnumerable<string> ids, CancellationToken cancellation)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        foreach (var chunk in ids.Select(SubscriptionActor.PersistenceIdOf).Chunk(SnapshotsPerStatement))
        {
            var matches = await database.ReadAsync(
                connection => connection.GetTable<SnapshotContent>()
                    .Where(s => chunk.Contains(s.PersistenceId))
                    .Where(records.CandidateSnapshots())
                    .Select(s => s.PersistenceId)
                    .ToListAsync(cancellation),
                cancellation);
            found.UnionWith(matches.Select(id => id[Prefix.Length..]));
        }

        return found;
    }
}

/// <summary>Consecutive subscriptions, and which of them may have a learner's events.</summary>
/// <param name="Ids">All subscriptions of the batch, in the order of the search.</param>
/// <param name="InRecords">The subscriptions whose records need a closer look.</param>
/// <param name="InSnapshots">The subscriptions that may have parked events of the learner without a record.</param>
/// <param name="IsLast">Whether no subscription follows.</param>
internal sealed record SubscriptionBatch(List<string> Ids, HashSet<string> InRecords, HashSet<string> InSnapshots, bool IsLast);
