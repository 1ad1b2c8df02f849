using System.Text.Json;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>
/// Shares the subscription totals among the nodes through one row. The first node to find them outdated claims the row and counts
/// the list; the other nodes only read its result. Open dashboard pages count for themselves.
/// </summary>
public sealed class SharedTotals(
    Database database, SubscriptionListCounter counter, SubscriptionListSearch search, TimeProvider clock)
{
    public const string Name = "webhook_totals";

    /// <summary>How often each node calls <see cref="GetAsync"/>.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    public static readonly TableDefinition Definition = new(
        Name, _ => "id int NOT NULL PRIMARY KEY, due_at bigint NOT NULL, totals text NOT NULL", AddRowAsync);

    /// <summary>Slightly less than <see cref="Period"/>, so that a timer that fires early does not skip a count.</summary>
    private static readonly TimeSpan Lifetime = Period * 0.9;

    /// <summary>If the node that claimed the row dies, another node counts after this time.</summary>
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);

    /// <summary>Returns the latest totals, or null while another node is counting them for the first time.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<SubscriptionTotals?> GetAsync(CancellationToken cancellationToken)
    {
        if (database.Engine.IsEmbedded)
        {
            // SQLite serves one node, or a small trial cluster, so sharing would add writes and save little.
            return await CountAsync(cancellationToken);
        }

        await database.EnsureAsync(Definition, cancellationToken);
        var row = await database.ReadAsync(c => c.GetTable<TotalsRecord>().FirstAsync(cancellationToken), cancellationToken);
        var now = clock.GetUtcNow();
        var isDue = StoredTime.IsDue(new DateTimeOffset(row.DueAt, TimeSpan.Zero), Lease, now);
        var leaseEnd = (now + Lease).UtcTicks;
        try
        {
            if (!isDue || !await TryUpdateAsync(row.DueAt, leaseEnd, row.Totals, cancellationToken))
            {
                return row.Totals.Length == 0 ? null : JsonSerializer.Deserialize<StoredTotals>(row.Totals)!.ToTotals();
            }
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            // A read-only or full database can still be counted.
            return await CountAsync(cancellationToken);
        }

        var totals = await CountAsync(cancellationToken);
        var json = JsonSerializer.Serialize(
            new StoredTotals(totals.Phases, totals.NearlyFullAt, totals.CountedAt, totals.Problems));
        await TryUpdateAsync(leaseEnd, (now + Lifetime).UtcTicks, json, cancellationToken);
        return totals;
    }

    /// <summary>Counts on this node, without sharing the result.</summary>
    public async Task<SubscriptionTotals> CountAsync(CancellationToken cancellationToken)
    {
        var totals = counter.CountAsync(cancellationToken);
        var problems = search.CountProblemsAsync(cancellationToken);
        await Task.WhenAll(totals, problems);
        return await totals with { Problems = await problems };
    }

    private async Task<bool> TryUpdateAsync(long expectedDueAt, long dueAt, string totals, CancellationToken cancellationToken)
    {
        var updated = 0;
        await database.WriteAsync(
            async connection => updated = await connection.GetTable<TotalsRecord>().Where(r => r.DueAt == expectedDueAt)
                .Set(r => r.DueAt, dueAt).Set(r => r.Totals, totals).UpdateAsync(cancellationToken),
            cancellationToken);
        return updated > 0;
    }

    private static async Task AddRowAsync(DataConnection connection, DatabaseEngine engine, CancellationToken cancellationToken)
    {
        if (await connection.ExecuteAsync<long>($"SELECT COUNT(*) FROM {Name}", cancellationToken) == 0)
        {
            await connection.ExecuteAsync($"INSERT INTO {Name} (id, due_at, totals) VALUES (1, 0, '')", cancellationToken);
        }
    }

    // old data: 0.9
    // Older versions did not store the problems.
    private sealed record StoredTotals(
        IReadOnlyDictionary<string, PhaseCount> Phases, int NearlyFullAt, DateTimeOffset CountedAt,
        IReadOnlyDictionary<string, int>? Problems)
    {
        public SubscriptionTotals ToTotals() =>
            new(Phases, NearlyFullAt) { CountedAt = CountedAt, Problems = Problems ?? new Dictionary<string, int>() };
    }

    [Table(Name)]
    private sealed class TotalsRecord
    {
        [Column("id"), PrimaryKey]
        public int Id { get; set; }

        /// <summary>When to count again, in UTC ticks.</summary>
        [Column("due_at")]
        public long DueAt { get; set; }

        /// <summary>JSON; empty before the first count.</summary>
        [Column("totals"), NotNull]
        public string Totals { get; set; } = "";
    }
}
