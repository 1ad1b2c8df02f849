using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Sweeps;

/// <summary>The periodic scans that the nodes share. The numeric values are stored in the database.</summary>
public enum Sweep
{
    /// <summary>Scans the journal for expired records.</summary>
    Retention = 1,

    /// <summary>Scans the subscription list for customers who are due an email.</summary>
    Mail = 2,

    /// <summary>Scans the audit log for expired entries.</summary>
    Audit = 3,

    /// <summary>Scans the subscription list for subscriptions that have overdue work and are not running.</summary>
    Wake = 4,

    /// <summary>Scans the rejected events for expired entries.</summary>
    Rejections = 5,

    /// <summary>Scans the outboxes' checkpoints for expired ones.</summary>
    Checkpoints = 6,

    /// <summary>Follows <see cref="Retention"/>, and records how far the subscriptions have confirmed their deletions.</summary>
    RetentionConfirmations = 7,
}

/// <summary>
/// Stores each sweep's progress. A node claims the next page with a conditional update, so no two nodes process the same page.
/// </summary>
public sealed class SweepTable(Database database, ISweepGate gate)
{
    public const string Name = "webhook_sweeps";

    /// <summary>The table has one row per sweep.</summary>
    public static readonly TableDefinition Definition = new(
        Name,
        _ => "id int NOT NULL PRIMARY KEY, opened_at bigint NOT NULL, done_up_to varchar(300) NOT NULL, due_at bigint NOT NULL",
        AddRowsAsync);

    /// <summary>Claims a sweep for this node until <paramref name="end"/>.</summary>
    /// <returns>The sweep's progress, or null if this node may not claim it now or another node claimed it first.</returns>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<SweepProgress?> TryClaimAsync(
        Sweep sweep, DateTimeOffset now, DateTimeOffset end, CancellationToken cancellationToken)
    {
        var current = await ReadAsync(sweep, cancellationToken);
        var claimed = current with { DueAt = end };
        return MayClaim(current, end - now, now) && await TrySaveAsync(sweep, current, claimed, cancellationToken)
            ? claimed
            : null;
    }

    /// <summary>Whether this node can do the sweep, and the sweep is due.</summary>
    /// <param name="progress">The stored progress.</param>
    /// <param name="maxWait">The longest time by which a node postpones this sweep.</param>
    /// <param name="now">The current time.</param>
    public bool MayClaim(SweepProgress progress, TimeSpan maxWait, DateTimeOffset now) =>
        gate.IsOpen && StoredTime.IsDue(progress.DueAt, maxWait, now);

    public async Task<SweepProgress> ReadAsync(Sweep sweep, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        await using var connection = await database.OpenAsync(cancellationToken);
        var row = await connection.GetTable<SweepRow>().FirstAsync(r => r.Id == (int)sweep, cancellationToken);
        return new SweepProgress(
            new DateTimeOffset(row.OpenedAt, TimeSpan.Zero), row.DoneUpTo, new DateTimeOffset(row.DueAt, TimeSpan.Zero));
    }

    /// <summary>
    /// Updates a sweep's progress. Returns false if another node has changed it since <paramref name="from"/> was read.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<bool> TrySaveAsync(Sweep sweep, SweepProgress from, SweepProgress to, CancellationToken cancellationToken)
    {
        var moved = 0;
        await database.WriteAsync(
            async connection => moved = await connection.GetTable<SweepRow>()
                .Where(r => r.Id == (int)sweep && r.DoneUpTo == from.DoneUpTo && r.DueAt == from.DueAt.UtcTicks)
                .Set(r => r.OpenedAt, to.OpenedAt.UtcTicks)
                .Set(r => r.DoneUpTo, to.DoneUpTo)
                .Set(r => r.DueAt, to.DueAt.UtcTicks)
                .UpdateAsync(cancellationToken),
            cancellationToken);
        return moved > 0;
    }

    private static async Task AddRowsAsync(DataConnection connection, DatabaseEngine engine, CancellationToken cancellationToken)
    {
        var known = await connection.QueryToListAsync(row => row.GetInt32(0), $"SELECT id FROM {Name}", cancellationToken);
        foreach (var id in Enum.GetValues<Sweep>().Select(sweep => (int)sweep).Except(known))
        {
            await connection.ExecuteAsync(
                $"INSERT INTO {Name} (id, opened_at, done_up_to, due_at) VALUES ({id}, {DateTimeOffset.UtcNow.UtcTicks}, '', 0)",
                cancellationToken);
        }
    }

    [Table(Name)]
    private sealed class SweepRow
    {
        [Column("id"), PrimaryKey]
        public int Id { get; set; }

        [Column("opened_at")]
        public long OpenedAt { get; set; }

        [Column("done_up_to"), NotNull]
        public string DoneUpTo { get; set; } = "";

        [Column("due_at")]
        public long DueAt { get; set; }
    }
}

/// <summary>A sweep's stored progress.</summary>
/// <param name="OpenedAt">When a node that runs this sweep first opened the database (UTC).</param>
/// <param name="DoneUpTo">The last id processed; empty at the start of a sweep.</param>
/// <param name="DueAt">When the sweep next runs (UTC).</param>
public sealed record SweepProgress(DateTimeOffset OpenedAt, string DoneUpTo, DateTimeOffset DueAt);
