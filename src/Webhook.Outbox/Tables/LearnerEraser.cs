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

    private const string MySqlUnknownTable = "42S02";

    private const string Outbox = "lesson_outbox";
    private const string Kept = "lesson_outbox_kept";
    private const string AllRows = "TRUE";

    /// <summary>A receipt's time is from before its commit, and the database's clock can be set back.</summary>
    private static readonly TimeSpan ReceiptMargin = TimeSpan.FromMinutes(1);

    /// <summary>Returns the number of deleted events. A kept event and its resent copy count once.</summary>
    public async Task<int> EraseAsync(LearnerFilter learner, CancellationToken cancellation)
    {
        await database.RequireAllRowsAsync(cancellation).ConfigureAwait(false);

        var hasKept = await HasKeptTableAsync(cancellation).ConfigureAwait(false);
        var now = await database.ReadIdsAsync(sql => $"SELECT {sql.InMilliseconds(sql.Now)}", cancellation).ConfigureAwait(false);
        var since = DateTimeOffset.FromUnixTimeMilliseconds(now[0]) - ReceiptMargin;

        // Receipts and resends copy rows between the tables meanwhile, so only a pass that finds nothing proves success.
        var erased = new HashSet<long>();
        for (var pass = 0; pass < MaxPasses; pass++)
        {
            var found = await EraseFromAsync(Outbox, AllRows, learner, cancellation).ConfigureAwait(false);
            if (hasKept)
            {
                var conditions = pass == 0
                    ? [AllRows]
                    : await SelectChangedKeptRowsAsync(since, erased.Concat(found), cancellation).ConfigureAwait(false);
                foreach (var condition in conditions)
                {
                    found.AddRange(await EraseFromAsync(Kept, condition, learner, cancellation).ConfigureAwait(false));
                }
            }

            if (found.Count == 0)
            {
                return erased.Count;
            }

            erased.UnionWith(found);
        }

        throw new InvalidOperationException(
            $"New events of this learner keep arriving in {database.Name}. Stop adding them, then erase the learner again.");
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

    /// <summary>Returns the ids of the rows that matched.</summary>
    private async Task<List<long>> EraseFromAsync(
        string table, string condition, LearnerFilter learner, CancellationToken cancellation)
    {
        var found = new List<long>();
        var after = long.MinValue;
        while (await database.ReadAsync(
                _ => $"SELECT id, payload FROM {table} WHERE id > @after AND {condition} "
                    + $"ORDER BY id LIMIT {OutboxDatabase.BatchSize}",
                [("after", after)],
                row => (
                    Id: row.GetInt64(0),
                    Match: row.GetFieldValue<byte[]>(1) is var payload && learner.Matches(payload)
                        ? payload[..Math.Min(payload.Length, OutboxTable.MaxPayloadBytes)]
                        : null),
                cancellation).ConfigureAwait(false) is { Count: > 0 } batch)
        {
            foreach (var (id, payload) in batch.Where(row => row.Match is not null))
            {
                // One row per transaction cannot deadlock with the dispatcher. The payload is compared because another event
                // can take the id after the id sequence was reset.
                await database.WriteAsync(
                    sql => $"DELETE FROM {table} WHERE id = @id AND {sql.TruncatedPayload} = @payload",
                    [("id", id), ("payload", payload)], cancellation).ConfigureAwait(false);
                found.Add(id);
            }

            after = batch[^1].Id;
        }

        return found;
    }
}
