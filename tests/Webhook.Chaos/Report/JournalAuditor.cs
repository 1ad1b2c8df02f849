using System.Collections.Concurrent;
using Webhook.Chaos.Fleet;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.Retention;

namespace Webhook.Chaos.Report;

/// <summary>Reads the journal directly, which wakes no subscription.</summary>
internal sealed class JournalAuditor(DatabasePair database)
{
    private readonly ConcurrentDictionary<string, string> _secondWriters = new(StringComparer.Ordinal);

    /// <summary>The persistence ids that <see cref="FindSecondWritersAsync"/> has found so far, each with its writers.</summary>
    public IReadOnlyCollection<string> SecondWriters => [.. _secondWriters.Select(found => $"{found.Key} ({found.Value})")];

    /// <summary>The sequence number of each persistence id's latest snapshot.</summary>
    public async Task<IReadOnlyDictionary<string, long>> LatestSnapshotsAsync(CancellationToken cancellation) => (await Sql.QueryAsync(
        database.ConnectionString,
        "SELECT persistence_id, MAX(sequence_number) FROM snapshot GROUP BY persistence_id",
        row => (row.GetString(0), row.GetInt64(1)),
        cancellation)).ToDictionary();

    public static Task<long> CountWrittenSinceAsync(string connectionString, DateTimeOffset since, CancellationToken cancellation) =>
        Sql.ScalarAsync<long>(connectionString, "SELECT COUNT(*) FROM journal WHERE created > $1", cancellation, since.UtcTicks);

    /// <summary>Counts the missing sequence numbers of subscriptions in which the retention sweep has left a summary.</summary>
    public Task<long> CountDeletedAsync(CancellationToken cancellation) => Sql.ScalarAsync<long>(
        database.ConnectionString,
        """
        SELECT COALESCE(SUM(missing), 0)::bigint
        FROM (SELECT MAX(sequence_number) - COUNT(*) AS missing FROM journal GROUP BY persistence_id HAVING bool_or(manifest = $1)) swept
        """,
        cancellation,
        JournalRecords.EventsSummarized);

    /// <summary>
    /// Looks for an incarnation of an actor that wrote again after the next incarnation had started writing. Each incarnation
    /// has its own writer id. Call this regularly, because retention deletes the evidence.
    /// </summary>
    public async Task FindSecondWritersAsync(CancellationToken cancellation)
    {
        var found = await Sql.QueryAsync(
            database.ConnectionString,
            $"""
            WITH changes AS (
              SELECT persistence_id, sequence_number, writer_uuid
              FROM (
                SELECT persistence_id, sequence_number, writer_uuid, LAG(writer_uuid) OVER (PARTITION BY persistence_id ORDER BY sequence_number) AS previous
                FROM journal WHERE writer_uuid NOT IN ('{nameof(JournalPruner)}', '{nameof(LostRecords)}')) records
              WHERE previous IS DISTINCT FROM writer_uuid),
            returns AS (
              SELECT persistence_id, MIN(sequence_number) AS place
              FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY persistence_id, writer_uuid ORDER BY sequence_number) AS nth FROM changes) numbered
              WHERE nth > 1 GROUP BY persistence_id)
            SELECT r.persistence_id, string_agg(c.sequence_number || ' by ' || left(c.writer_uuid, 4), ', ' ORDER BY c.sequence_number)
            FROM returns r JOIN changes c ON c.persistence_id = r.persistence_id AND c.sequence_number BETWEEN r.place - 40 AND r.place + 40
            GROUP BY r.persistence_id
            """,
            row => (Id: row.GetString(0), Writers: row.GetString(1)),
            cancellation);
        found.ForEach(actor => _secondWriters.TryAdd(actor.Id, actor.Writers));
    }
}
