using System.Data.Common;
using System.Globalization;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>Deletes a learner's events from <c>lesson_outbox</c> and <c>lesson_outbox_kept</c>.</summary>
/// <remarks>
/// Payloads are matched here and not in SQL, because the databases differ from the cluster in case folding and trimming, and
/// cannot parse a truncated payload.
/// </remarks>
internal sealed class LearnerEraser(OutboxDatabase database, bool keepsEvents)
{
    private const int MaxPasses = 10;

    private const int SubscriptionsPerScan = 500;

    private const string MySqlUnknownTable = "42S02";

    private const string Outbox = "lesson_outbox";
    private const string Kept = "lesson_outbox_kept";
    private const string AllRows = "TRUE";

    /// <summary>A receipt's time is from before its commit, and the database's clock can be set back.</summary>
    private static readonly TimeSpan ReceiptMargin = TimeSpan.FromMinutes(1);

    /// <summary>Erases the learner in one subscription, or in all. A kept event and its resent copy count once.</summary>
    public async Task<OutboxErasure> EraseAsync(LearnerFilter learner, string? subscriptionId, CancellationToken cancellation)
    {
        await database.RequireAllRowsAsync(cancellation).ConfigureAwait(false);

        var hasKept = await HasKeptTableAsync(cancellation).ConfigureAwait(false);
        var now = await database.ReadIdsAsync(sql => $"SELECT {sql.InMilliseconds(sql.Now)}", cancellation).ConfigureAwait(false);
        var since = DateTimeOffset.FromUnixTimeMilliseconds(now[0]) - ReceiptMargin;

        // Receipts and resends copy rows between the tables meanwhile, so only a pass that finds nothing proves success.
        var erased = new HashSet<long>();
        var related = new HashSet<RelatedOutboxEvent>();
        var knownIds = new HashSet<(string Subscription, string UserId)>();
        for (var pass = 0; pass < MaxPasses; pass++)
        {
            var found = await FindAsync(Outbox, AllRows).ConfigureAwait(false);
            if (hasKept)
            {
                var rowIds = erased.Concat(found.Select(row => row.Id));
                var conditions = pass == 0
                    ? [AllRows]
                    : await SelectChangedKeptRowsAsync(since, rowIds, cancellation).ConfigureAwait(false);
                foreach (var condition in conditions)
                {
                    found.AddRange(await FindAsync(Kept, condition).ConfigureAwait(false));
                }
            }

            if (found.Count == 0)
            {
                return new OutboxErasure(erased.Count, [.. related]);
            }

            // This precedes the deletion, so that an erasure that fails here can be repeated with the same result.
            var newIds = found.Where(row => row.UserId is not null).Select(row => (row.Subscription, row.UserId!))
                .Except(knownIds).ToHashSet();
            related.UnionWith(await FindByUserIdAsync(hasKept ? [Outbox, Kept] : [Outbox], learner, newIds, cancellation)
                .ConfigureAwait(false));
            knownIds.UnionWith(newIds);
            foreach (var row in found)
            {
                await DeleteAsync(row, cancellation).ConfigureAwait(false);
                erased.Add(row.Id);
            }
        }

        throw new InvalidOperationException(
            $"New events of this learner keep arriving in {database.Name}. Stop adding them, then erase the learner again.");

        // Returns the learner's rows, and notes the mentions.
        async Task<List<LearnerRow>> FindAsync(string table, string condition)
        {
            var found = new List<LearnerRow>();
            await ReadAsync(table, _ => condition, [], Check, cancellation).ConfigureAwait(false);
            return found;

            void Check(StoredRow row)
            {
                if (subscriptionId is not null && row.SubscriptionId != subscriptionId)
                {
                    return;
                }

                if (learner.Matches(row.Payload))
                {
                    var start = row.Payload[..Math.Min(row.Payload.Length, OutboxTable.MaxPayloadBytes)].ToArray();
                    found.Add(new LearnerRow(table, row.Id, row.SubscriptionId, learner.ReadIdWithAddress(row.Payload), start));
                }
                else if (learner.IsMentionedIn(row.Payload))
                {
                    related.Add(new RelatedOutboxEvent(row.SubscriptionId, row.EventId, UserId: null));
                }
            }
        }
    }

    /// <summary>Other instances may keep events even if this one does not, and the reverse.</summary>
    private async Task<bool> HasKeptTableAsync(CancellationToken cancellation)
    {
        var isListed = await database.ReadIdsAsync(sql => sql.CountKeptTables, cancellation).ConfigureAwait(false) is [> 0];
        if (isListed || !keepsEvents || database.Dialect != SqlDialect.MySql)
        {
            return isListed;
        }

        // MySQL does not list a table to which this user has no rights. The erasure must fail then.
        try
        {
            await database.ReadIdsAsync(_ => "SELECT id FROM lesson_outbox_kept LIMIT 0", cancellation).ConfigureAwait(false);
            return true;
        }
        catch (DbException e) when (e.SqlState == MySqlUnknownTable)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns conditions for the kept rows that the first pass may have missed. Reading all rows again would take gigabytes.
    /// A row id is no watermark, because a resent copy is kept under its old id.
    /// </summary>
    private async Task<List<string>> SelectChangedKeptRowsAsync(
        DateTimeOffset since, IEnumerable<long> found, CancellationToken cancellation)
    {
        var received = await database.ReadIdsAsync(
            sql => $"SELECT id FROM {Kept} WHERE received_at >= {sql.Literal(since)}", cancellation).ConfigureAwait(false);
        var batches = received.Union(found).Order().Select(id => id.ToString(CultureInfo.InvariantCulture))
            .Chunk(OutboxDatabase.BatchSize);

        // KeptTable.MoveAsideAsync gives a row a negative id, and leaves its time.
        return [.. batches.Select(ids => $"id IN ({string.Join(',', ids)})"), "id < 0"];
    }

    /// <summary>Finds the events that have no address and one of the user ids. Reads only those subscriptions' rows.</summary>
    private async Task<List<RelatedOutboxEvent>> FindByUserIdAsync(
        string[] tables, LearnerFilter learner, HashSet<(string Subscription, string UserId)> ids, CancellationToken cancellation)
    {
        var related = new List<RelatedOutboxEvent>();
        foreach (var subscriptions in ids.Select(id => id.Subscription).Distinct().Chunk(SubscriptionsPerScan))
        {
            List<(string Name, object? Value)> names = [.. subscriptions.Select((id, index) => ($"s{index}", (object?)id))];
            var list = string.Join(", ", names.Select(name => $"@{name.Name}"));
            foreach (var table in tables)
            {
                await ReadAsync(table, sql => $"{sql.SubscriptionId} IN ({list})", names, Check, cancellation)
                    .ConfigureAwait(false);
            }
        }

        return related;

        void Check(StoredRow row)
        {
            if (LearnerFilter.ReadIdWithoutAddress(row.Payload) is { } userId
                && ids.Contains((row.SubscriptionId, userId))
                && !learner.Matches(row.Payload)
                && !learner.IsMentionedIn(row.Payload))
            {
                related.Add(new RelatedOutboxEvent(row.SubscriptionId, row.EventId, userId));
            }
        }
    }

    /// <summary>Passes each row to <paramref name="check"/> as it arrives, because a batch of payloads can be huge.</summary>
    private async Task ReadAsync(
        string table, Func<SqlDialect, string> condition, List<(string Name, object? Value)> parameters, Action<StoredRow> check,
        CancellationToken cancellation)
    {
        var after = long.MinValue;
        while (await database.ReadAsync(
                sql => $"SELECT id, subscription_id, event_id, payload FROM {table} WHERE id > @after AND {condition(sql)} "
                    + $"ORDER BY id LIMIT {OutboxDatabase.BatchSize}",
                [("after", after), .. parameters],
                reader =>
                {
                    var row = new StoredRow(
                        reader.GetInt64(0), reader.GetString(1), reader.GetString(2), reader.GetFieldValue<byte[]>(3));
                    check(row);
                    return row.Id;
                },
                cancellation).ConfigureAwait(false) is [.., var last])
        {
            after = last;
        }
    }

    /// <summary>
    /// One row per transaction cannot deadlock with the dispatcher. The payload is compared because another event can take the
    /// id after the id sequence was reset.
    /// </summary>
    private Task<int> DeleteAsync(LearnerRow row, CancellationToken cancellation) => database.WriteAsync(
        sql => $"DELETE FROM {row.Table} WHERE id = @id AND {sql.TruncatedPayload} = @payload",
        [("id", row.Id), ("payload", row.TruncatedPayload)], cancellation);

    private sealed record StoredRow(long Id, string SubscriptionId, string EventId, ReadOnlyMemory<byte> Payload);

    /// <summary>A row to delete. It has a user id only if it has the learner's email address.</summary>
    private sealed record LearnerRow(string Table, long Id, string Subscription, string? UserId, byte[] TruncatedPayload);
}
