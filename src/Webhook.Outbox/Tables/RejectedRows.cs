using System.Data.Common;
using System.Globalization;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// The rejected rows of <c>lesson_outbox</c> that a retry can help: those that were <see cref="RejectReason.Invalid"/>, and
/// resent events whose type was no longer selected.
/// </summary>
internal sealed class RejectedRows(OutboxDatabase database)
{
    /// <summary>No other row stays in the table with this reason.</summary>
    public const string IsUnselected = $"reason LIKE '{nameof(RejectReason.NoSubscription)}%'";

    private const string IsRejected =
        $"expires_at IS NOT NULL AND (reason LIKE '{nameof(RejectReason.Invalid)}%' OR {IsUnselected})";

    /// <summary>Lists the rows, oldest first, and decides which are worth a retry.</summary>
    /// <param name="subscriptions">The subscriptions to include; null for all.</param>
    /// <param name="cancellation">Cancels the queries.</param>
    public async Task<List<RejectedRow>> ListAsync(IReadOnlySet<string>? subscriptions, CancellationToken cancellation)
    {
        await database.RequireAllRowsAsync(cancellation).ConfigureAwait(false);
        var rows = new List<RejectedRow>();
        var after = long.MinValue;
        while (await database.ReadAsync(
                sql => $"SELECT id, {sql.SubscriptionId} FROM lesson_outbox WHERE id > @after AND id <> 0 AND {IsRejected} "
                    + $"ORDER BY id LIMIT {OutboxDatabase.BatchSize}",
                [("after", after)], row => (Id: row.GetInt64(0), Subscription: row.GetString(1)),
                cancellation).ConfigureAwait(false) is { Count: > 0 } batch)
        {
            var ids = batch.Where(row => subscriptions?.Contains(row.Subscription) ?? true).Select(row => row.Id).ToList();
            if (ids.Count > 0)
            {
                rows.AddRange(await ValidateAsync(ids, cancellation).ConfigureAwait(false));
            }

            after = batch[^1].Id;
        }

        var corrected = await FindCorrectedAsync(rows, cancellation).ConfigureAwait(false);
        return rows.ConvertAll(row => corrected.Contains(row.Id) ? row with { State = RejectedRowState.Corrected } : row);
    }

    /// <summary>Queues the retryable rows again, and returns their number.</summary>
    public async Task<int> RetryAsync(IEnumerable<RejectedRow> rows, CancellationToken cancellation)
    {
        var queued = 0;
        var retryable = rows.Where(row => row.State == RejectedRowState.Retryable).Select(row => row.Id);
        foreach (var ids in retryable.Chunk(OutboxDatabase.BatchSize))
        {
            queued += await database.WriteAsync(sql => sql.ForRows(ids, Queue), [], cancellation).ConfigureAwait(false);
        }

        return queued;
    }

    /// <summary>Returns the statement that queues rows again.</summary>
    public static string Queue(string rows) =>
        $"UPDATE lesson_outbox SET reason = NULL, expires_at = NULL WHERE {rows} AND {IsRejected}";

    private static RejectedRow Validate(DbDataReader row)
    {
        // SQLite's substr returns null for an empty payload.
        var payload = row.IsDBNull(3) ? [] : row.GetFieldValue<byte[]>(3);
        var rendered = new RenderedEvent(row.GetString(1), row.GetString(2), payload);
        var isValid = EventCheck.CheckOutboxRow(rendered).Fault is null;
        var state = isValid ? RejectedRowState.Retryable : RejectedRowState.StillInvalid;
        return new RejectedRow(row.GetInt64(0), rendered.SubscriptionId, rendered.EventId, state);
    }

    private async Task<IEnumerable<RejectedRow>> ValidateAsync(List<long> ids, CancellationToken cancellation)
    {
        var list = string.Join(',', ids.Select(id => id.ToString(CultureInfo.InvariantCulture)));
        var rows = await database.ReadAsync(
            sql => $"SELECT id, subscription_id, event_id, {sql.TruncatedPayload} FROM lesson_outbox WHERE id IN ({list})",
            [], Validate, cancellation).ConfigureAwait(false);
        // Sorted here, because a large payload may not fit into MySQL's sort buffer.
        return rows.OrderBy(row => row.Id);
    }

    /// <summary>Reads the kept table once, because it has no index on event ids.</summary>
    private async Task<HashSet<long>> FindCorrectedAsync(List<RejectedRow> rows, CancellationToken cancellation)
    {
        if (rows.Count == 0 || await database.ReadIdsAsync(sql => sql.CountKeptTables, cancellation).ConfigureAwait(false) is [0])
        {
            return [];
        }

        var rejectedIds = rows.ToLookup(row => (row.Subscription, row.EventId), row => row.Id);
        var corrected = new HashSet<long>();
        var after = rows[0].Id;
        while (await database.ReadAsync(
                _ => "SELECT id, subscription_id, event_id, accepted FROM lesson_outbox_kept WHERE id > @after "
                    + $"ORDER BY id LIMIT {OutboxDatabase.BatchSize}",
                [("after", after)],
                row => (Id: row.GetInt64(0), Event: (row.GetString(1), row.GetString(2)), IsAccepted: row.GetBoolean(3)),
                cancellation).ConfigureAwait(false) is { Count: > 0 } batch)
        {
            foreach (var kept in batch.Where(row => row.IsAccepted))
            {
                // A resent copy has an accepted kept row with its own id, although the cluster has lost the event.
                corrected.UnionWith(rejectedIds[kept.Event].Where(id => id < kept.Id));
            }

            after = batch[^1].Id;
        }

        return corrected;
    }
}

internal sealed record RejectedRow(long Id, string Subscription, string EventId, RejectedRowState State);

internal enum RejectedRowState
{
    Retryable,

    /// <summary>The outbox itself would reject the row again.</summary>
    StillInvalid,

    /// <summary>The cluster has accepted a later row with the same subscription and event id.</summary>
    Corrected,
}
