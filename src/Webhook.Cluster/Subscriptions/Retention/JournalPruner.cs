using System.Runtime.Serialization;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>
/// Deletes payloads from journal records that a snapshot covers. Each step is a separate idempotent transaction, so a crash is
/// harmless, and a concurrent recovery still finds the snapshot and the records after it.
/// </summary>
/// <remarks>
/// Expired records are replaced by summaries. A record with queued or parked events is rewritten to keep only their payloads.
/// Dropped payloads are wiped from SQLite's files immediately; <see cref="RetentionSweep"/> wipes expired payloads once per
/// sweep.
/// </remarks>
public sealed class JournalPruner(Database database, DeliveryPolicy policy) : IJournalPruner, IDisposable
{
    /// <summary>The number of records that one transaction replaces by a summary.</summary>
    private const int PageSize = 500;

    /// <summary>Most subscriptions have few expired records, and each header costs the database a page read.</summary>
    private const int FirstHeaderPageSize = 16;

    /// <summary>A record with payloads can reach 128 KiB.</summary>
    private const int HeldPageSize = 100;

    /// <summary>
    /// Limits concurrent deletions per node, which leaves connections for journal writes. With fewer, a busy node accepts events
    /// faster than it deletes them. SQLite gets fewer anyway, because its reads block a thread.
    /// </summary>
    private readonly SemaphoreSlim _slots = new(database.Engine.IsEmbedded ? 2 : 8);

    private readonly JournalReader _journal = new(database);

    /// <summary>Carries out <paramref name="deletion"/> in the journal.</summary>
    /// <exception cref="System.Data.Common.DbException">
    /// The database is unavailable. Some records may have been deleted.
    /// </exception>
    /// <exception cref="InvalidOperationException">No snapshot covers the records, so they are still needed.</exception>
    public async Task RunAsync(PayloadDeletion deletion)
    {
        await _slots.WaitAsync();
        try
        {
            await CheckSnapshotAsync(deletion);
            await DeleteRemovedAsync(deletion);
            await DiscardAsync(deletion);
            if (deletion.WrittenBefore is { } time)
            {
                await DeleteFormerResponsesAsync(deletion, time);
                await DeleteExpiredAsync(deletion, time);
            }
        }
        finally
        {
            _slots.Release();
        }

        if (deletion.Discarded.Count > 0)
        {
            await database.WipeDeletedAsync();
        }
    }

    public void Dispose() => _slots.Dispose();

    /// <summary>Verifies that the snapshot exists, because a promoted standby may lack it.</summary>
    private async Task CheckSnapshotAsync(PayloadDeletion deletion)
    {
        var found = await database
            .ReadAsync(connection => connection.ExecuteAsync<long>(
                "SELECT COUNT(*) FROM snapshot WHERE persistence_id = @id AND sequence_number >= @number",
                CancellationToken.None,
                new DataParameter("id", SubscriptionActor.PersistenceIdOf(deletion.SubscriptionId)),
                new DataParameter("number", deletion.UpTo)));
        if (found == 0)
        {
            throw new InvalidOperationException($"No snapshot covers record {deletion.UpTo}.");
        }
    }

    /// <summary>Deletes the records from before a removal, oldest first, as a sweep does.</summary>
    private async Task DeleteRemovedAsync(PayloadDeletion deletion)
    {
        var id = deletion.SubscriptionId;
        var end = deletion.Discarded.Where(d => d.IsAllBefore).Select(d => d.PayloadRecord).DefaultIfEmpty().Max();
        for (var from = 1L; from < end;)
        {
            var page = await ReadHeadersAsync(id, from, end - 1, PageSize, summariesBefore: 0);
            if (page.Count == 0)
            {
                return;
            }

            var (first, last) = (page[0].Record, page[^1].Record);
            await database.WriteAsync(connection => JournalReader.RecordsOf(connection, id)
                .Where(r => r.SequenceNumber >= first && r.SequenceNumber <= last)
                .DeleteAsync());
            from = last + 1;
        }
    }

    /// <summary>
    /// A previous owner's events get no summary, so an erasure could not find a response that outlives its event's payload.
    /// Such responses have expired too. Later ones belong to a late delivery or a drop, whose record identifies the learner.
    /// </summary>
    private async Task DeleteFormerResponsesAsync(PayloadDeletion deletion, DateTimeOffset writtenBefore)
    {
        var id = deletion.SubscriptionId;
        var former = new RecordRange(1, deletion.CreationRecord - 1);
        var lastExpired = await _journal.FindLastBeforeAsync(id, former, writtenBefore, CancellationToken.None);
        var lastResponse = await _journal.FindLastBeforeAsync(
            id, former with { First = lastExpired + 1 }, writtenBefore + RetentionRules.LateAfter, CancellationToken.None);
        await foreach (var row in _journal.ReadAsync(new(id, lastExpired + 1, lastResponse, JournalRecords.WithPersonalData)))
        {
            var attempts = (TryRead(row)?.Parts ?? []).SelectMany(HistoryEntry.In)
                .Where(entry => entry.Attempt?.PayloadRecord <= lastExpired)
                .Select(entry => new EventKey(entry.EventId, At: null))
                .ToHashSet();
            if (attempts.Count > 0)
            {
                await database.WriteAsync(connection =>
                    RewriteAsync(connection, id, row.Record, record => PayloadRemoval.Erase(record, attempts.Contains)));
            }
        }
    }

    private async Task DeleteExpiredAsync(PayloadDeletion deletion, DateTimeOffset writtenBefore)
    {
        var held = deletion.Held.Queued.Values.Concat(deletion.Held.Parked.Values).ToLookup(e => e.PayloadRecord);
        var summariesBefore = policy.SummariesBefore(writtenBefore);
        EventSummarizer? summarizer = null;
        await foreach (var page in ReadExpiredAsync(deletion, writtenBefore, summariesBefore).Chunk(PageSize))
        {
            foreach (var run in SplitIntoRuns(page, deletion.CreationRecord))
            {
                summarizer ??= new EventSummarizer(
                    _journal, deletion, held, await FindRemovedAsync(deletion, run[0].Record));
                var summary = await summarizer.SummarizeAsync(
                    [.. run.Select(r => r.Record)], new DateTimeOffset(run[0].Created, TimeSpan.Zero), summariesBefore);
                await database.WriteAsync(connection => DeleteAsync(connection, deletion, run, held, summary));
            }
        }
    }

    private Task<RemovedEvents> FindRemovedAsync(PayloadDeletion deletion, long from) =>
        new FollowUpScan(_journal, deletion.SubscriptionId, deletion.Start).FindRemovedAsync(from, CancellationToken.None);

    /// <summary>Streams the headers of the expired records, and of the retained summaries among them.</summary>
    private async IAsyncEnumerable<RecordHeader> ReadExpiredAsync(
        PayloadDeletion deletion, DateTimeOffset writtenBefore, DateTimeOffset summariesBefore)
    {
        var from = 1L;
        for (var limit = FirstHeaderPageSize; ; limit = Math.Min(2 * limit, PageSize))
        {
            var page = await ReadHeadersAsync(deletion.SubscriptionId, from, deletion.UpTo, limit, summariesBefore.UtcTicks);
            var expired = page.TakeWhile(r => r.IsRetainedSummary || r.Created < writtenBefore.UtcTicks).ToList();
            foreach (var header in expired)
            {
                yield return header;
            }

            if (expired.Count < limit)
            {
                yield break;
            }

            from = expired[^1].Record + 1;
        }
    }

    /// <summary>
    /// Groups records into runs that can share a summary. A new run starts at an existing summary (to keep deliveries in order),
    /// when the subscription was recreated for a new owner, and after a week (a summary expires with its oldest record).
    /// </summary>
    private static IEnumerable<List<RecordHeader>> SplitIntoRuns(RecordHeader[] expired, long creationRecord)
    {
        var run = new List<RecordHeader>();
        foreach (var header in expired)
        {
            if (run is [var first, ..]
                && (header.IsRetainedSummary
                    || (first.Record < creationRecord && header.Record >= creationRecord)
                    || header.Created - first.Created >= DeliveryPolicy.MaxSummarySpan.Ticks))
            {
                yield return run;
                run = [];
            }

            if (!header.IsRetainedSummary)
            {
                run.Add(header);
            }
        }

        if (run.Count > 0)
        {
            yield return run;
        }
    }

    private async Task<List<RecordHeader>> ReadHeadersAsync(
        string subscriptionId, long from, long to, int limit, long summariesBefore)
    {
        await using var connection = await database.OpenAsync();
        var rows = await JournalReader.RecordsOf(connection, subscriptionId)
            .Where(r => r.SequenceNumber >= from && r.SequenceNumber <= to)
            .OrderBy(r => r.SequenceNumber)
            .Take(limit)
            .Select(r => new { r.SequenceNumber, r.Created, r.Manifest })
            .ToListAsync();
        return rows.ConvertAll(r =>
            new RecordHeader(
                r.SequenceNumber, r.Created, JournalRecords.Summaries.Contains(r.Manifest) && r.Created >= summariesBefore));
    }

    private static async Task DeleteAsync(
        DataConnection connection, PayloadDeletion deletion, List<RecordHeader> expired, ILookup<long, QueuedEvent> held,
        StoredSummary? summary)
    {
        var records = JournalReader.RecordsOf(connection, deletion.SubscriptionId);
        var summaryPosition = summary?.Position ?? 0;
        var kept = expired.Select(r => r.Record).Where(held.Contains).ToList();
        foreach (var numbers in kept.Chunk(HeldPageSize))
        {
            await ReduceToHeldAsync(connection, deletion.SubscriptionId, numbers, held);
        }

        // Records before this page have already been processed; any that remain are still needed.
        var (first, last) = (expired[0].Record, expired[^1].Record);
        if (kept.Count < expired.Count)
        {
            long[] staying = [.. kept, summaryPosition, deletion.UpTo];
            await records.Where(r => r.SequenceNumber >= first && r.SequenceNumber <= last && !staying.Contains(r.SequenceNumber))
                .DeleteAsync();
        }

        if (summary is not null)
        {
            await StoreAsync(connection, deletion.SubscriptionId, summary);
        }

        if (last == deletion.UpTo && last != summaryPosition && !held.Contains(last))
        {
            await records.Where(r => r.SequenceNumber == last)
                .Set(r => r.Manifest, JournalRecords.Deleted)
                .Set(r => r.Message, Array.Empty<byte>())
                .UpdateAsync();
        }
    }

    /// <summary>Removes all but the payloads of queued and parked events from the given records.</summary>
    private static async Task ReduceToHeldAsync(
        DataConnection connection, string subscriptionId, long[] numbers, ILookup<long, QueuedEvent> held)
    {
        var rows = await JournalReader.RecordsOf(connection, subscriptionId)
            .Where(r => numbers.Contains(r.SequenceNumber))
            .OrderBy(r => r.SequenceNumber)
            .Select(r => new JournalRow(r.SequenceNumber, r.Manifest, r.Message))
            .ToListAsync();
        foreach (var row in rows)
        {
            var ids = held[row.Record].Select(e => e.EventId).ToHashSet(StringComparer.Ordinal);
            if (!await TryRewriteAsync(connection, subscriptionId, row, Reduce))
            {
                await RewriteAsync(connection, subscriptionId, row.Record, Reduce);
            }

            SubscriptionEvent? Reduce(SubscriptionEvent record) =>
                PayloadRemoval.Apply(record, e => ids.Contains(e.EventId), keepsDeliveries: false);
        }
    }

    private static async Task StoreAsync(DataConnection connection, string subscriptionId, StoredSummary summary)
    {
        var (created, message) = (summary.Record.At.UtcTicks, JournalRecords.Table.Write(summary.Record));
        var manifest = JournalRecords.Table.ManifestOf(summary.Record);
        var updated = await JournalReader.RecordsOf(connection, subscriptionId).Where(r => r.SequenceNumber == summary.Position)
            // Update the timestamp too, because the summary may reuse the row of an older, emptied record.
            .Set(r => r.Created, created)
            .Set(r => r.Manifest, manifest)
            .Set(r => r.Message, message)
            .UpdateAsync();
        if (updated == 0)
        {
            await connection
                .InsertAsync(new JournalRecord
                {
                    PersistenceId = SubscriptionActor.PersistenceIdOf(subscriptionId),
                    SequenceNumber = summary.Position,
                    Created = created,
                    Message = message,
                    Manifest = manifest,
                    Identifier = JournalSerializer.Number,
                    Writer = nameof(JournalPruner),
                });
        }
    }

    private async Task DiscardAsync(PayloadDeletion deletion)
    {
        var everywhere = new HashSet<EventKey>();
        var replayed = new HashSet<(EventKey Key, long Record)>();
        var events = deletion.Discarded.Where(d => !d.IsAllBefore);
        foreach (var record in events.GroupBy(d => d.PayloadRecord, d => new EventKey(d.EventId, d.At)))
        {
            if (record.Key == StoredPayload.Everywhere)
            {
                everywhere.UnionWith(record);
                continue;
            }

            var ids = record.Select(key => key.EventId).ToHashSet(StringComparer.Ordinal);
            await database.WriteAsync(connection => RewriteAsync(connection, deletion.SubscriptionId, record.Key, stored =>
            {
                if (stored is not (DeliveredEventReplayed or ParkedEventReplayed))
                {
                    return PayloadRemoval.Apply(stored, e => !ids.Contains(e.EventId), keepsDeliveries: true);
                }

                // Earlier records also contain a replayed event's payload. Only this replay record shows that, so clear it last.
                replayed.UnionWith(record.Select(key => (key, record.Key)));
                return stored;
            }));
        }

        var removed = replayed.Count == 0 ? new RemovedEvents() : await FindRemovedAsync(deletion, replayed.Min(e => e.Record));
        var byKeepsId = replayed.ToLookup(e => removed.IsDroppedReplay(e.Key.EventId, e.Key.At, e.Record), e => e.Key);
        await EraseAsync(deletion, [.. byKeepsId[true]], keepsIds: true);
        await EraseAsync(deletion, [.. everywhere, .. byKeepsId[false]], keepsIds: false);
    }

    /// <summary>
    /// Erases events from all records that the snapshot covers. Any record may contain a copy of the payload, or a response that
    /// echoes it. Failed attempts go first: once the payloads are gone, a concurrent erasure finds nothing to wait for.
    /// </summary>
    private async Task EraseAsync(PayloadDeletion deletion, HashSet<EventKey> events, bool keepsIds)
    {
        if (events.Count == 0)
        {
            return;
        }

        var keys = events.ToLookup(key => key.EventId, StringComparer.Ordinal);
        var ids = keys.Select(group => group.Key).ToList();
        var filter = RecordFilter.ForEvents(ids);
        RemovedEvents? removed = null;
        var remaining = new List<long>();
        await foreach (var row in _journal.ReadAsync(EventMentions.Query(deletion.SubscriptionId, deletion.UpTo, ids)))
        {
            if (!filter.MayMatch(row) || TryRead(row) is not { } record)
            {
                continue;
            }

            if (record is EventDropped dropped && keys[dropped.EventId].Any(key => key.At is null))
            {
                // Dropping a replayed event also leads here. Only a later erasure removes the learner from the drop's record.
                removed ??= await FindRemovedAsync(deletion, row.Record);
                if (!removed.Contains(dropped.EventId, dropped.At, row.Record))
                {
                    continue;
                }
            }

            if (ReferenceEquals(Redact(record, row.Record), record))
            {
                continue;
            }

            if (record is EventRefused or AttemptFailed or TransformationFailed)
            {
                await RedactAsync(row.Record);
            }
            else
            {
                remaining.Add(row.Record);
            }
        }

        foreach (var number in remaining)
        {
            await RedactAsync(number);
        }

        Task RedactAsync(long number) => database.WriteAsync(
            connection => RewriteAsync(connection, deletion.SubscriptionId, number, record => Redact(record, number)));

        // Keep the payload of an event that was accepted again after the erasure. The next journal write may also require that
        // record as its predecessor.
        SubscriptionEvent? Redact(SubscriptionEvent record, long number) => PayloadRemoval.Erase(
            record, e => keys[e.EventId].Any(e.Matches) && deletion.Held.Find(e.EventId)?.PayloadRecord != number, keepsIds);
    }

    /// <summary>
    /// Returns null for a corrupt record, which must not keep the other records from being erased. An erasure's search reports
    /// it, and so does <c>database verify</c>.
    /// </summary>
    private static SubscriptionEvent? TryRead(JournalRow row)
    {
        try
        {
            return (SubscriptionEvent)JournalRecords.Table.Read(row.Message, row.Manifest);
        }
        catch (SerializationException)
        {
            return null;
        }
    }

    /// <summary>Replaces a record with the result of <paramref name="rewrite"/>, or deletes it if the result is null.</summary>
    private static async Task RewriteAsync(
        DataConnection connection, string subscriptionId, long number, Func<SubscriptionEvent, SubscriptionEvent?> rewrite)
    {
        while (true)
        {
            var stored = await JournalReader.RecordsOf(connection, subscriptionId).Where(r => r.SequenceNumber == number)
                .Select(r => new JournalRow(r.SequenceNumber, r.Manifest, r.Message))
                .FirstOrDefaultAsync();
            if (stored is null || await TryRewriteAsync(connection, subscriptionId, stored, rewrite))
            {
                return;
            }
        }
    }

    /// <summary>Returns false if the record has changed since <paramref name="stored"/> was read.</summary>
    private static async Task<bool> TryRewriteAsync(
        DataConnection connection, string subscriptionId, JournalRow stored, Func<SubscriptionEvent, SubscriptionEvent?> rewrite)
    {
        if (stored.Manifest == JournalRecords.Deleted)
        {
            return true;
        }

        var record = (SubscriptionEvent)JournalRecords.Table.Read(stored.Message, stored.Manifest);
        var rewritten = rewrite(record);
        if (ReferenceEquals(rewritten, record))
        {
            return true;
        }

        // Compare and swap: overwriting a concurrent deletion's change would restore the payload that it removed.
        var unchanged = JournalReader.RecordsOf(connection, subscriptionId)
            .Where(r => r.SequenceNumber == stored.Record && r.Message == stored.Message);
        var changed = rewritten is null
            ? await unchanged.DeleteAsync()
            : await unchanged.Set(r => r.Manifest, JournalRecords.Table.ManifestOf(rewritten))
                .Set(r => r.Message, JournalRecords.Table.Write(rewritten))
                .UpdateAsync();
        return changed > 0;
    }

    /// <summary>A record's metadata, without its contents.</summary>
    private sealed record RecordHeader(long Record, long Created, bool IsRetainedSummary);
}
