using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Scans the subscription list for subscriptions that should be running: those with overdue work or a stale row. Paused,
/// suspended and cancelled subscriptions are started only to correct a stale row.
/// </summary>
internal sealed class OverdueSearch(SubscriptionListTable table, Database database, ClusterOptions cluster)
{
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(1);

    /// <summary>Checks the next <paramref name="limit"/> rows after the id <paramref name="after"/>.</summary>
    /// <returns>The overdue subscriptions, and the id to continue after; null at the end of the list.</returns>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<(IReadOnlyList<string> SubscriptionIds, string? Next)> PageAsync(
        string after, int limit, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var rows = await table.ReadAsync(
            connection => connection.QueryToListAsync<Row>(Query(limit), cancellationToken, new DataParameter("after", after)),
            cancellationToken);
        return (
            [.. rows.Where(row => IsOverdue(row, now)).Select(row => row.Id)],
            rows.Count < limit ? null : rows[^1].Id);
    }

    private bool IsOverdue(Row row, DateTimeOffset now) => row switch
    {
        // A row from the future was written before the clock was set back, so its due time is too late.
        { DueAt: { } dueAt } => dueAt < now - GracePeriod || row.UpdatedAt > now + GracePeriod,
        // The list shows Delivering as Idle.
        { Phase: nameof(Phase.Idle), Undelivered: > 0 } => StoredTime.HasElapsed(row.UpdatedAt, GracePeriod, now),
        // The row is stale and may omit a queued event: passivation would have updated it by now.
        { NewerRecordAt: { } ticks } =>
            StoredTime.HasElapsed(new DateTimeOffset(ticks, TimeSpan.Zero), GracePeriod + cluster.PassivateAfter, now),
        _ => false,
    };

    private string Query(int limit)
    {
        var unlistedRecordAt = LastRecordSql.Select(
            database.Engine, "CASE WHEN j.sequence_number > s.sequence_number THEN j.created END", "s.id");
        return JournalRecord.ByKey($"""
            SELECT s.id, s.phase, s.undelivered, s.due_at, s.updated_at, {unlistedRecordAt} AS unlisted_record_at
            FROM (SELECT id, phase, undelivered, due_at, updated_at, sequence_number
                  FROM {SubscriptionListTable.Name} WHERE id > @after ORDER BY id LIMIT {limit}) s
            ORDER BY s.id
            """);
    }

    private sealed class Row
    {
        [Column("id")]
        public string Id { get; set; } = "";

        [Column("phase")]
        public string Phase { get; set; } = "";

        [Column("undelivered")]
        public int Undelivered { get; set; }

        [Column("due_at")]
        public DateTimeOffset? DueAt { get; set; }

        [Column("updated_at")]
        public DateTimeOffset UpdatedAt { get; set; }

        /// <summary>When the last journal record was written, in UTC ticks; null if the row already reflects it.</summary>
        [Column("unlisted_record_at")]
        public long? NewerRecordAt { get; set; }
    }
}
