using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>The rows of <c>lesson_outbox</c> that were rejected as <see cref="RejectReason.Invalid"/>.</summary>
internal sealed class InvalidRows(OutboxDatabase database)
{
    private const string IsInvalid = $"expires_at IS NOT NULL AND reason LIKE '{nameof(RejectReason.Invalid)}%'";

    /// <summary>Counts the rows by subscription.</summary>
    /// <param name="subscriptions">The subscriptions to include; null for all.</param>
    /// <param name="cancellation">Cancels the query.</param>
    public async Task<List<(string Subscription, long Count)>> CountAsync(
        IReadOnlySet<string>? subscriptions, CancellationToken cancellation)
    {
        await database.RequireAllRowsAsync(cancellation).ConfigureAwait(false);
        var counts = await database.ReadAsync(
            sql => $"SELECT {sql.SubscriptionId}, count(*) FROM lesson_outbox WHERE id <> 0 AND {IsInvalid} "
                + "GROUP BY 1 ORDER BY 2 DESC, 1",
            [], row => (Subscription: row.GetString(0), Count: row.GetInt64(1)), cancellation).ConfigureAwait(false);
        return counts.FindAll(count => subscriptions?.Contains(count.Subscription) ?? true);
    }

    /// <summary>Queues the rows again, oldest first, and returns their number.</summary>
    /// <inheritdoc cref="CountAsync"/>
    public async Task<int> RetryAsync(IReadOnlySet<string>? subscriptions, CancellationToken cancellation)
    {
        await database.RequireAllRowsAsync(cancellation).ConfigureAwait(false);
        var queued = 0;
        // Paging by id passes over rows that the dispatcher has already rejected again.
        var after = long.MinValue;
        while (await database.ReadAsync(
                sql => $"SELECT id, {sql.SubscriptionId} FROM lesson_outbox WHERE id > @after AND id <> 0 AND {IsInvalid} "
                    + $"ORDER BY id LIMIT {OutboxDatabase.BatchSize}",
                [("after", after)], row => (Id: row.GetInt64(0), Subscription: row.GetString(1)),
                cancellation).ConfigureAwait(false) is { Count: > 0 } batch)
        {
            var ids = batch.Where(row => subscriptions?.Contains(row.Subscription) ?? true).Select(row => row.Id).ToList();
            if (ids.Count > 0)
            {
                queued += await database.WriteAsync(sql => sql.ForRows(ids, Queue), [], cancellation).ConfigureAwait(false);
            }

            after = batch[^1].Id;
        }

        return queued;
    }

    private static string Queue(string rows) =>
        $"UPDATE lesson_outbox SET reason = NULL, expires_at = NULL WHERE {rows} AND {IsInvalid}";
}
