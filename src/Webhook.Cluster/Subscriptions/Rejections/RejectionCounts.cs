using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// A subscription's unresolved rejections in total. Warnings read only these counts, however many rejections are stored.
/// </summary>
internal sealed class RejectionCounts(string subscription, int generation)
{
    public const string Name = "webhook_rejection_counts";

    private const string KeyColumns = "subscription, tracked";

    private static readonly string TypeColumn = $"varchar({Messages.EventType.MaxLength}) NULL";

    public static readonly TableDefinition Definition = new(Name, engine => $"""
        subscription {engine.IdType} NOT NULL,
        tracked int NOT NULL,
        generation int NOT NULL,
        events bigint NOT NULL,
        has_more int NOT NULL,
        first_at bigint NOT NULL,
        latest_at bigint NOT NULL,
        reason varchar(32) NOT NULL,
        field varchar({RejectedEvent.MaxFieldLength}) NOT NULL,
        problem varchar(16) NOT NULL,
        event_type {TypeColumn},
        PRIMARY KEY ({KeyColumns})
        """, AddColumnsAsync);

    private static readonly string[] UpdatedColumns =
        ["generation", "events", "has_more", "first_at", "latest_at", "reason", "field", "problem", "event_type"];

    public string Subscription => subscription;

    public int Generation => generation;

    /// <summary>The unresolved rows of <see cref="RejectionTable"/> that have an event id.</summary>
    public RejectionTally? Tracked { get; set; }

    /// <summary>Rejections whose event id is invalid or not stored.</summary>
    public RejectionTally? Untracked { get; set; }

    public long Total => (Tracked?.Count ?? 0) + (Untracked?.Count ?? 0);

    public void AddUntracked(RejectionTally tally) => Untracked = RejectionTally.Add(Untracked, tally);

    /// <summary>
    /// Reads the counts and locks them until the transaction ends. Every change to a subscription's rejections starts here, so
    /// that nodes take turns. A new generation starts without unresolved rejections.
    /// </summary>
    public static async Task<Dictionary<string, RejectionCounts>> LockAsync(
        DataConnection connection, DatabaseEngine engine, List<string> ids, CancellationToken cancellationToken)
    {
        // All nodes lock in the same order.
        var empty = ids.Order(StringComparer.Ordinal).Select(id => new RejectionCounts(id, 0).ToRow(isTracked: true));
        await SqlRows.UpsertAsync(connection, engine, Name, KeyColumns, UpdatedColumns, ["tracked"], empty, cancellationToken);
        var stored = await connection.GetTable<CountRecord>().Where(r => ids.Contains(r.Subscription))
            .ToListAsync(cancellationToken);
        // Gateways reject events without asking the subscription, so the generation comes from the list.
        var generations = await connection.GetTable<SubscriptionListRecord>().Where(r => ids.Contains(r.Id))
            .Select(r => new { r.Id, r.Generation }).ToDictionaryAsync(r => r.Id, r => r.Generation, cancellationToken);
        var counts = ids.ToDictionary(id => id, id => new RejectionCounts(id, generations.GetValueOrDefault(id, 1)));
        foreach (var row in stored.Where(row => row.ToTally() is not null))
        {
            var (current, id) = (counts[row.Subscription], row.Subscription);
            if (row.Generation != current.Generation)
            {
                await connection.GetTable<RejectionRecord>()
                    .Where(r => r.Subscription == id && r.Status == RejectionRecord.Unresolved)
                    .Set(r => r.Status, (int?)null).UpdateAsync(cancellationToken);
            }
            else if (row.Tracked == 1)
            {
                current.Tracked = row.ToTally();
            }
            else
            {
                current.Untracked = row.ToTally();
            }
        }

        return counts;
    }

    public static Task SaveAsync(
        DataConnection connection, DatabaseEngine engine, IEnumerable<RejectionCounts> counts,
        CancellationToken cancellationToken) =>
        SqlRows.UpsertAsync(
            connection, engine, Name, KeyColumns, UpdatedColumns, UpdatedColumns,
            counts.SelectMany(c => new[] { c.ToRow(isTracked: true), c.ToRow(isTracked: false) }), cancellationToken);

    // old data: 0.21
    private static Task AddColumnsAsync(DataConnection connection, DatabaseEngine _, CancellationToken cancellationToken) =>
        TableDefinition.AddColumnAsync(connection, Name, "event_type", TypeColumn, cancellationToken);

    private object?[] ToRow(bool isTracked)
    {
        var tally = isTracked ? Tracked : Untracked;
        return
        [
            subscription, isTracked ? 1 : 0, generation, tally?.Count ?? 0, tally?.HasMore == true ? 1 : 0,
            tally?.FirstAt.UtcTicks ?? 0, tally?.Latest.At.UtcTicks ?? 0, tally?.Latest.Reason.ToString() ?? "",
            tally?.Latest.Field ?? "", tally?.Latest.Problem ?? "", tally?.Latest.Type,
        ];
    }

    /// <summary>One of a subscription's two tallies. <see cref="LatestAt"/> is 0 if the tally is empty.</summary>
    [Table(Name)]
    internal sealed class CountRecord
    {
        [Column("subscription"), NotNull]
        public string Subscription { get; set; } = "";

        /// <summary>0 or 1.</summary>
        [Column("tracked")]
        public int Tracked { get; set; }

        [Column("generation")]
        public int Generation { get; set; }

        [Column("events")]
        public long Events { get; set; }

        /// <summary>0 or 1.</summary>
        [Column("has_more")]
        public int HasMore { get; set; }

        /// <summary>UTC ticks.</summary>
        [Column("first_at")]
        public long FirstAt { get; set; }

        [Column("latest_at")]
        public long LatestAt { get; set; }

        [Column("reason"), NotNull]
        public string Reason { get; set; } = "";

        [Column("field"), NotNull]
        public string Field { get; set; } = "";

        [Column("problem"), NotNull]
        public string Problem { get; set; } = "";

        /// <summary>Null for a lesson.</summary>
        [Column("event_type")]
        public string? EventType { get; set; }

        public RejectionTally? ToTally() => LatestAt == 0 ? null : new(
            Events, new DateTimeOffset(FirstAt, TimeSpan.Zero),
            new RejectionRecord
            {
                Reason = Reason,
                Field = Field,
                Problem = Problem,
                RejectedAt = LatestAt,
                EventType = EventType,
            }.ToEvent(),
            HasMore == 1);
    }
}
