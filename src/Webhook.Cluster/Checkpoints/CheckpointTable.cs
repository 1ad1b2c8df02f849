using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Sweeps;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Checkpoints;

/// <summary>The table <c>webhook_checkpoints</c>, with one row for each outbox.</summary>
internal sealed class CheckpointTable(Database database, DatabaseEpoch epochs, TimeProvider clock) : IExpiringTable
{
    public const int MaxOutboxes = 1_000;

    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(90);

    /// <summary>Must be created after the <see cref="SweepTable"/>.</summary>
    public static readonly TableDefinition Definition = new(
        Name,
        engine => $"""
            outbox {engine.IdType} NOT NULL PRIMARY KEY,
            checked_until bigint NOT NULL,
            epoch varchar(64) NOT NULL,
            resending bigint NOT NULL,
            incomplete int NOT NULL,
            updated_at bigint NOT NULL,
            retired_for {RetiredForType}
            """,
        MigrateAsync);

    private const string Name = "webhook_checkpoints";
    private const string RetiredForType = "bigint NULL";

    /// <summary>Covers the interval between an outbox's checkpoints, and differences between the nodes' clocks.</summary>
    private static readonly TimeSpan RewindMargin = TimeSpan.FromSeconds(30);

    /// <remarks>
    /// The table has no common clock with the outboxes, so checkpoints move by a duration. A checkpoint that was written long
    /// ago, as in a restored backup, moves only to shortly before the loss, or its outbox would resend twice the lost period.
    /// </remarks>
    public static RewindCheckpoints CreateRewind(TimeProvider clock) => (connection, elapsed, cancellationToken) =>
    {
        var (ticks, margin) = (elapsed.Ticks, RewindMargin.Ticks);
        var since = clock.GetUtcNow().UtcTicks - ticks;
        var (earliest, recent) = (since - margin, since - margin + ticks);
        return connection.GetTable<CheckpointRow>().Where(r => r.UpdatedAt >= since && r.CheckedUntil >= ticks)
            .Set(r => r.CheckedUntil, r => r.CheckedUntil - (r.UpdatedAt >= recent ? ticks : r.UpdatedAt - earliest))
            .UpdateAsync(cancellationToken);
    };

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<CheckpointState> ReadAsync(string outbox, CancellationToken cancellationToken) => RunAsync(
        async (rows, epoch) => new CheckpointState(
            epoch, (await rows.FirstOrDefaultAsync(r => r.Outbox == outbox, cancellationToken))?.ToCheckpoint()),
        cancellationToken);

    /// <summary>Stores a checkpoint if its epoch is the current one.</summary>
    /// <returns>The current epoch, and the checkpoint if it was stored. Null if the table has no room for a new outbox.</returns>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<CheckpointState?> WriteAsync(string outbox, Checkpoint checkpoint, CancellationToken cancellationToken) =>
        RunAsync<CheckpointState?>(
            async (rows, epoch) =>
            {
                if (checkpoint.Epoch != epoch)
                {
                    return new CheckpointState(epoch);
                }

                var row = new CheckpointRow
                {
                    Outbox = outbox,
                    CheckedUntil = checkpoint.Time.UtcTicks,
                    Epoch = epoch,
                    Resending = checkpoint.Resending,
                    Incomplete = checkpoint.Incomplete ? 1 : 0,
                    UpdatedAt = clock.GetUtcNow().UtcTicks,
                };
                if (await rows.DataContext.UpdateAsync(row, token: cancellationToken) == 0)
                {
                    if (await rows.CountAsync(r => r.Outbox != outbox, cancellationToken) >= MaxOutboxes)
                    {
                        return null;
                    }

                    await rows.DataContext.InsertOrReplaceAsync(row, token: cancellationToken);
                }

                return new CheckpointState(epoch, row.ToCheckpoint());
            },
            cancellationToken);

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<OutboxList> ListAsync(CancellationToken cancellationToken) => RunAsync(
        async (rows, epoch) => new OutboxList(
            epoch,
            (await rows.OrderBy(r => r.Outbox).ToListAsync(cancellationToken)).ConvertAll(r => ToView(r, epoch))),
        cancellationToken);

    /// <summary>Returns the silent outboxes. Unlike the other methods, this never replaces the epoch.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<List<SilentOutbox>> ListSilentAsync(CancellationToken cancellationToken)
    {
        var rows = await database.ReadAsync(c => c.GetTable<CheckpointRow>().ToListAsync(cancellationToken), cancellationToken);
        return [.. rows.Where(IsSilent).Select(r => new SilentOutbox(r.Outbox, new DateTimeOffset(r.UpdatedAt, TimeSpan.Zero)))];
    }

    /// <summary>Returns the incomplete outboxes' ids, even if they are still resending, unless they are retired.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<List<string>> ListIncompleteAsync(CancellationToken cancellationToken)
    {
        var rows = await database.ReadAsync(
            c => c.GetTable<CheckpointRow>().Where(r => r.Incomplete == 1).ToListAsync(cancellationToken), cancellationToken);
        return [.. rows.Where(r => r.RetiredFor != r.UpdatedAt).Select(r => r.Outbox)];
    }

    /// <returns>Null if the outbox has no checkpoint.</returns>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<OutboxView?> RetireAsync(string outbox, CancellationToken cancellationToken) => RunAsync(
        async (rows, epoch) =>
        {
            var named = rows.Where(r => r.Outbox == outbox);
            await named.Set(r => r.RetiredFor, r => r.UpdatedAt).UpdateAsync(cancellationToken);
            return await named.FirstOrDefaultAsync(cancellationToken) is { } row ? ToView(row, epoch) : null;
        },
        cancellationToken);

    public Task DeleteBeforeAsync(DateTimeOffset cutoff, CancellationToken cancellationToken)
    {
        var ticks = cutoff.UtcTicks;
        return RunAsync((rows, _) => rows.DeleteAsync(r => r.UpdatedAt < ticks, cancellationToken), cancellationToken);
    }

    private static async Task MigrateAsync(DataConnection connection, DatabaseEngine _, CancellationToken cancellationToken)
    {
        // old data: 0.10
        await TableDefinition.AddColumnAsync(connection, Name, "retired_for", RetiredForType, cancellationToken);
        await DeleteLeftoversAsync(connection, cancellationToken);
    }

    // old data: 0.6
    /// <summary>
    /// Restoring a backup of an older version can leave this table in place, with checkpoints that cover lost events. Such a
    /// backup lacks the sweep's row, so the row is then newer than those checkpoints.
    /// </summary>
    private static async Task DeleteLeftoversAsync(DataConnection connection, CancellationToken cancellationToken)
    {
        var openedAt = await connection.ExecuteAsync<long>(
            $"SELECT opened_at FROM {SweepTable.Name} WHERE id = {(int)Sweep.Checkpoints}", cancellationToken);
        var leftovers = $"{Name} WHERE updated_at < {openedAt}";
        if (await connection.ExecuteAsync<long>($"SELECT COUNT(*) FROM {leftovers}", cancellationToken) > 0)
        {
            await connection.ExecuteAsync($"DELETE FROM {leftovers}", cancellationToken);
        }
    }

    private bool IsSilent(CheckpointRow row) =>
        row.RetiredFor != row.UpdatedAt && clock.GetUtcNow().UtcTicks - row.UpdatedAt > OutboxView.SilenceLimit.Ticks;

    private OutboxView ToView(CheckpointRow row, string epoch) =>
        OutboxView.Create(row.Outbox, row.ToCheckpoint(), epoch, new DateTimeOffset(row.UpdatedAt, TimeSpan.Zero)) with
        {
            Silent = IsSilent(row),
            Retired = row.RetiredFor == row.UpdatedAt,
        };

    private async Task<T> RunAsync<T>(Func<ITable<CheckpointRow>, string, Task<T>> work, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(SweepTable.Definition, cancellationToken);
        await database.EnsureAsync(Definition, cancellationToken);
        return await epochs.RunAsync((connection, epoch) => work(connection.GetTable<CheckpointRow>(), epoch), cancellationToken);
    }

    /// <summary>Times are UTC ticks.</summary>
    [Table(Name)]
    private sealed class CheckpointRow
    {
        [Column("outbox"), PrimaryKey, NotNull]
        public string Outbox { get; set; } = "";

        [Column("checked_until")]
        public long CheckedUntil { get; set; }

        [Column("epoch"), NotNull]
        public string Epoch { get; set; } = "";

        [Column("resending")]
        public long Resending { get; set; }

        /// <summary>0 or 1, because not every database has a boolean type.</summary>
        [Column("incomplete")]
        public int Incomplete { get; set; }

        [Column("updated_at")]
        public long UpdatedAt { get; set; }

        /// <summary>The <see cref="UpdatedAt"/> that was retired. A later write thus ends the retirement.</summary>
        [Column("retired_for")]
        public long? RetiredFor { get; set; }

        public Checkpoint ToCheckpoint() =>
            new(new DateTimeOffset(CheckedUntil, TimeSpan.Zero), Epoch, Resending, Incomplete == 1);
    }
}
