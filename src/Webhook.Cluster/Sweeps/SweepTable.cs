using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Persistence;

namespace Webhook.Cluster.Sweeps;

/// <summary>What the nodes look through together. The numbers are stored.</summary>
public enum Sweep
{
    /// <summary>The journal, for records that have had their time.</summary>
    Retention = 1,

    /// <summary>The list of subscriptions, for customers who are to be told something by mail.</summary>
    Mail = 2,

    /// <summary>The audit log, for entries that have had their time.</summary>
    Audit = 3,

    /// <summary>The list of subscriptions, for subscriptions that have overdue work and are not running.</summary>
    Wake = 4,
}

/// <summary>Progress of each sweep. Nodes claim the next part by updating its row, so no two do the same.</summary>
/// <param name="database">The journal's database.</param>
public sealed class SweepTable(Database database)
{
    /// <summary>The table's name.</summary>
    public const string Name = "webhook_sweeps";

    /// <summary>Creates the table, with a row for each sweep.</summary>
    public static readonly TableDefinition Definition = new(
        Name,
        _ => "id int NOT NULL PRIMARY KEY, opened_at bigint NOT NULL, done_up_to varchar(300) NOT NULL, due_at bigint NOT NULL",
        AddRowsAsync);

    /// <summary>Keeps a sweep for this node until <paramref name="end"/>, if it is due.</summary>
    /// <returns>How far it is; null where it is not due, or another node was quicker.</returns>
    /// <exception cref="System.Data.Common.DbException">The database does not answer.</exception>
    public async Task<SweepProgress?> TryTakeTurnAsync(
        Sweep sweep, DateTimeOffset now, DateTimeOffset end, CancellationToken cancellationToken)
    {
        var free = await ReadAsync(sweep, cancellationToken);
        var taken = free with { DueAt = end };
        return free.IsDue(now) && await MoveAsync(sweep, free, taken, cancellationToken) ? taken : null;
    }

    /// <summary>How far a sweep is.</summary>
    /// <exception cref="System.Data.Common.DbException">The database does not answer.</exception>
    public async Task<SweepProgress> ReadAsync(Sweep sweep, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        await using var connection = database.Connect();
        var row = await connection.GetTable<SweepRow>().FirstAsync(r => r.Id == (int)sweep, cancellationToken);
        return new SweepProgress(
            new DateTimeOffset(row.OpenedAt, TimeSpan.Zero), row.DoneUpTo, new DateTimeOffset(row.DueAt, TimeSpan.Zero));
    }

    /// <summary>Moves a sweep on, unless another node did so since <paramref name="from"/> was read.</summary>
    /// <exception cref="System.Data.Common.DbException">The database does not answer.</exception>
    public async Task<bool> MoveAsync(Sweep sweep, SweepProgress from, SweepProgress to, CancellationToken cancellationToken)
    {
        var moved = 0;
        await database.WriteAsync(
            async connection => moved = await connection.GetTable<SweepRow>()
                .Where(r => r.Id == (int)sweep && r.DoneUpTo == from.DoneUpTo && r.DueAt == from.DueAt.UtcTicks)
                .Set(r => r.DoneUpTo, to.DoneUpTo)
                .Set(r => r.DueAt, to.DueAt.UtcTicks)
                .UpdateAsync(cancellationToken),
            cancellationToken);
        return moved > 0;
    }

    private static async Task AddRowsAsync(DataConnection connection, string provider, CancellationToken cancellationToken)
    {
        var known = await connection.GetTable<SweepRow>().Select(r => r.Id).ToListAsync(cancellationToken);
        foreach (var id in Enum.GetValues<Sweep>().Select(sweep => (int)sweep).Except(known))
        {
            await connection
                .InsertAsync(new SweepRow { Id = id, OpenedAt = DateTimeOffset.UtcNow.UtcTicks }, token: cancellationToken);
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

/// <summary>How far a sweep is.</summary>
/// <param name="OpenedAt">When the first node came that does it, UTC.</param>
/// <param name="DoneUpTo">The id that was looked at last; empty at the start.</param>
/// <param name="DueAt">When it goes on, UTC.</param>
public sealed record SweepProgress(DateTimeOffset OpenedAt, string DoneUpTo, DateTimeOffset DueAt)
{
    /// <summary>No sweep waits for so long. A later time comes from a node whose clock was wrong.</summary>
    private static readonly TimeSpan WaitLimit = TimeSpan.FromHours(12);

    /// <summary>Whether it goes on now.</summary>
    public bool IsDue(DateTimeOffset now) => now >= DueAt || DueAt - now > WaitLimit;
}
