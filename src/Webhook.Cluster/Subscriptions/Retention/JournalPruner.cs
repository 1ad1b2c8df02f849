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
/// Deletes payloads from the journal. Each step is a transaction of its own and can be repeated, so that a node may die in the
/// middle, and a recovery meanwhile reads what it needs: the snapshot and the records behind it. What was dropped is gone from
/// the files too when it ends; for the rest <see cref="RetentionSweep"/> sees to that once for all.
/// </summary>
public sealed class JournalPruner(Database database, DeliveryPolicy policy) : IDisposable
{
    private const int RecordsAtOnce = 500;

    /// <summary>Deletions at a time on a node: the journal needs the database more.</summary>
    private readonly SemaphoreSlim _turns = new(2);

    private readonly JournalReader _journal = new(database);

    /// <summary>Deletes what <paramref name="deletion"/> says.</summary>
    /// <exception cref="System.Data.Common.DbException">The database does not answer; a part may be deleted.</exception>
    /// <exception cref="InvalidOperationException">The records are needed: no snapshot stands for them.</exception>
    public async Task RunAsync(PayloadDeletion deletion)
    {
        await _turns.WaitAsync();
        try
        {
            await CheckSnapshotAsync(deletion);
            await DiscardAsync(deletion);
            if (deletion.WrittenBefore is { } time)
            {
                await DeleteExpiredAsync(deletion, time);
            }
        }
        finally
        {
            _turns.Release();
        }

        if (deletion.Discarded.Count > 0)
        {
            await database.WipeDeletedAsync();
        }
    }

    /// <inheritdoc />
    public void Dispose() => _turns.Dispose();

    /// <summary>After a failover, a standby may lack a snapshot that was stored.</summary>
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
            throw new InvalidOperationException($"There is no snapshot of record {deletion.UpTo}.");
        }
    }

    private async Task DeleteExpiredAsync(PayloadDeletion deletion, DateTimeOffset writtenBefore)
    {
        var held = deletion.Held.Outbox.Values.Concat(deletion.Held.Parked.Values).ToLookup(e => e.PayloadRecord);
        var summariesBefore = policy.SummariesBefore(writtenBefore);
        var last = 0L;
        EventSummarizer? summarizer = null;
        while (true)
        {
            var page = await HeadsAsync(deletion.SubscriptionId, last + 1, deletion.UpTo, summariesBefore.UtcTicks);
            var expired = page.TakeWhile(r => r.IsRetainedSummary || r.Created < writtenBefore.UtcTicks).ToList();
            foreach (var run in SplitIntoRuns(expired, deletion.CreationRecord))
            {
                // Once: it takes a look at all records that follow.
                summarizer ??= new EventSummarizer(
                    _journal, deletion, held,
                    await new EventHistory(_journal)
                        .DroppedAsync(deletion.SubscriptionId, run[0].SequenceNumber, CancellationToken.None));
                var summary = await summarizer.SummarizeAsync(
                    [.. run.Select(r => r.SequenceNumber)], new DateTimeOffset(run[0].Created, TimeSpan.Zero), summariesBefore);
                await database.WriteAsync(connection => DeleteAsync(connection, deletion, run, held, summary));
            }

            if (expired.Count < RecordsAtOnce)
            {
                return;
            }

            last = expired[^1].SequenceNumber;
        }
    }

    /// <summary>
    /// Groups records that can share a summary. A run ends at an existing summary, so that deliveries stay in order; where the
    /// subscription got a new owner; and after a week, because a summary expires by its oldest record.
    /// </summary>
    private static IEnumerable<List<Head>> SplitIntoRuns(List<Head> expired, long creationRecord)
    {
        var run = new List<Head>();
        foreach (var head in expired)
        {
            if (run is [var first, ..]
                && (head.IsRetainedSummary
                    || (first.SequenceNumber < creationRecord && head.SequenceNumber >= creationRecord)
                    || head.Created - first.Created >= DeliveryPolicy.LongestSummary.Ticks))
            {
                yield return run;
                run = [];
            }

            if (!head.IsRetainedSummary)
            {
                run.Add(head);
            }
        }

        if (run.Count > 0)
        {
            yield return run;
        }
    }

    private async Task<List<Head>> HeadsAsync(string subscriptionId, long from, long to, long summariesBefore)
    {
        await using var connection = database.Connect();
        var rows = await JournalReader.RecordsOf(connection, subscriptionId)
            .Where(r => r.SequenceNumber >= from && r.SequenceNumber <= to)
            .OrderBy(r => r.SequenceNumber)
            .Take(RecordsAtOnce)
            .Select(r => new { r.SequenceNumber, r.Created, r.Manifest })
            .ToListAsync();
        return rows.ConvertAll(r =>
            new Head(r.SequenceNumber, r.Created, r.Manifest == JournalRecords.EventsSummarized && r.Created >= summariesBefore));
    }

    private static async Task DeleteAsync(
        DataConnection connection, PayloadDeletion deletion, List<Head> expired, ILookup<long, QueuedEvent> held,
        StoredSummary? summary)
    {
        var records = JournalReader.RecordsOf(connection, deletion.SubscriptionId);
        var place = summary?.Position ?? 0;
        // What came before this page was looked at: what is left there is still needed.
        var first = expired[0].SequenceNumber;
        foreach (var head in expired)
        {
            var number = head.SequenceNumber;
            if (held.Contains(number))
            {
                await DeleteBetweenAsync(first, number - 1);
                first = number + 1;
                var ids = held[number].Select(e => e.EventId).ToHashSet(StringComparer.Ordinal);
                await RewriteAsync(connection, deletion.SubscriptionId, number, record =>
                        PayloadRemoval.Apply(record, ids.Contains, keepsDeliveries: false));
            }
        }

        var last = expired[^1].SequenceNumber;
        await DeleteBetweenAsync(first, Math.Min(last, deletion.UpTo - 1));
        if (summary is not null)
        {
            await StoreAsync(connection, deletion.SubscriptionId, summary);
        }

        if (last == deletion.UpTo && last != place && !held.Contains(last))
        {
            await records.Where(r => r.SequenceNumber == last)
                .Set(r => r.Manifest, JournalRecords.Deleted)
                .Set(r => r.Message, Array.Empty<byte>())
                .UpdateAsync();
        }

        Task DeleteBetweenAsync(long from, long to) =>
            from > to
                ? Task.CompletedTask
                : records.Where(r => r.SequenceNumber >= from && r.SequenceNumber <= to && r.SequenceNumber != place)
                    .DeleteAsync();
    }

    private static async Task StoreAsync(DataConnection connection, string subscriptionId, StoredSummary summary)
    {
        var (created, message) = (summary.Record.At.UtcTicks, JournalRecords.Table.Write(summary.Record));
        var updated = await JournalReader.RecordsOf(connection, subscriptionId).Where(r => r.SequenceNumber == summary.Position)
            // The record may be one that was emptied long ago.
            .Set(r => r.Created, created)
            .Set(r => r.Manifest, JournalRecords.EventsSummarized)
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
                    Manifest = JournalRecords.EventsSummarized,
                    Identifier = JournalSerializer.Number,
                    Writer = nameof(JournalPruner),
                });
        }
    }

    private async Task DiscardAsync(PayloadDeletion deletion)
    {
        var everywhere = new HashSet<string>(StringComparer.Ordinal);
        foreach (var record in deletion.Discarded.GroupBy(d => d.PayloadRecord, d => d.EventId))
        {
            if (record.Key == StoredPayload.Everywhere)
            {
                everywhere.UnionWith(record);
                continue;
            }

            var ids = record.ToHashSet(StringComparer.Ordinal);
            await database.WriteAsync(connection => RewriteAsync(connection, deletion.SubscriptionId, record.Key, stored =>
            {
                if (stored is not (DeliveredEventReplayed or ParkedEventReplayed))
                {
                    return PayloadRemoval.Apply(stored, id => !ids.Contains(id), keepsDeliveries: true);
                }

                // The payload stands in earlier records too. Only this one tells so, and therefore loses it last.
                everywhere.UnionWith(ids);
                return stored;
            }));
        }

        if (everywhere.Count > 0)
        {
            await EraseAsync(deletion, everywhere);
        }
    }

    /// <summary>
    /// Looks through all records that no recovery reads any more, oldest first: any of them may have a copy, or an answer that
    /// repeats the payload.
    /// </summary>
    private async Task EraseAsync(PayloadDeletion deletion, HashSet<string> ids)
    {
        await foreach (var row in
            _journal.ReadAsync(deletion.SubscriptionId, to: deletion.UpTo, manifests: JournalRecords.WithPersonalData))
        {
            var record = (SubscriptionEvent)JournalRecords.Table.Read(row.Message, row.Manifest);
            if (!ReferenceEquals(Left(record), record))
            {
                await database
                    .WriteAsync(connection => RewriteAsync(connection, deletion.SubscriptionId, row.SequenceNumber, Left));
            }

            // An event that is held was accepted again since. Its record may also be the one that the next record must follow.
            SubscriptionEvent? Left(SubscriptionEvent record) => PayloadRemoval.Erase(
                record, id => ids.Contains(id) && deletion.Held.Find(id)?.PayloadRecord != row.SequenceNumber);
        }
    }

    /// <summary>Stores what <paramref name="leave"/> leaves of a record, if it is there.</summary>
    private static async Task RewriteAsync(
        DataConnection connection, string subscriptionId, long number, Func<SubscriptionEvent, SubscriptionEvent?> leave)
    {
        while (true)
        {
            var row = JournalReader.RecordsOf(connection, subscriptionId).Where(r => r.SequenceNumber == number);
            var stored = await row.Select(r => new JournalRow(r.SequenceNumber, r.Manifest, r.Message)).FirstOrDefaultAsync();
            if (stored is null || stored.Manifest == JournalRecords.Deleted)
            {
                return;
            }

            var record = (SubscriptionEvent)JournalRecords.Table.Read(stored.Message, stored.Manifest);
            var left = leave(record);
            // Another deletion may have changed the record since it was read. Then it is read again, or that payload would come
            // back.
            var same = row.Where(r => r.Message == stored.Message);
            var changed =
                ReferenceEquals(left, record) ? 1
                : left is null ? await same.DeleteAsync()
                : await same.Set(r => r.Manifest, JournalRecords.Table.ManifestOf(left))
                    .Set(r => r.Message, JournalRecords.Table.Write(left)).UpdateAsync();
            if (changed > 0)
            {
                return;
            }
        }
    }

    /// <summary>A record without what it says.</summary>
    private sealed record Head(long SequenceNumber, long Created, bool IsRetainedSummary);
}
