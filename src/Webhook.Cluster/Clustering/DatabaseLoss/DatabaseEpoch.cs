using System.Security.Cryptography;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>Moves back each checkpoint that was written since a loss began, which was <paramref name="elapsed"/> ago.</summary>
internal delegate Task RewindCheckpoints(DataConnection connection, TimeSpan elapsed, CancellationToken cancellationToken);

/// <summary>
/// A random value in the table <c>webhook_epoch</c> that changes whenever the database may have lost records: when a cluster
/// bootstraps, when a node finds a loss, and when another server has the database. Outboxes then resend their latest events.
/// </summary>
internal sealed class DatabaseEpoch
{
    public const string Name = "webhook_epoch";

    public static readonly TableDefinition Definition = new(
        Name,
        engine => $"""
            id int NOT NULL PRIMARY KEY,
            epoch varchar(64) NOT NULL,
            server varchar(64) NOT NULL,
            started_at bigint NOT NULL,
            created_at {CreatedAtType}
            """ + string.Concat(RestoreMarker.ColumnsFor(engine).Select(column => $",\n{column.Name} {column.Type}")),
        AddColumnsAsync);

    private const string CreatedAtType = "bigint NULL";

    private readonly Database _database;
    private readonly RewindCheckpoints _rewind;

    /// <summary>The loss for which this node has not replaced the epoch yet.</summary>
    private DatabaseLoss? _loss;

    public DatabaseEpoch(Database database, DatabaseLosses losses, RewindCheckpoints rewind)
    {
        (_database, _rewind) = (database, rewind);
        losses.Found += loss => Volatile.Write(
            ref _loss, _loss is { } earlier && earlier.Since < loss.Since ? loss with { Since = earlier.Since } : loss);
    }

    /// <summary>Whether this node has found a loss, and has not replaced the epoch yet.</summary>
    public bool IsOutdated => Volatile.Read(ref _loss) is not null;

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task ReplaceAsync(CancellationToken cancellationToken) =>
        RunAsync(mustReplace: true, (_, epoch) => Task.FromResult(epoch), cancellationToken);

    /// <summary>
    /// Runs idempotent <paramref name="work"/> in the transaction that determines the epoch, so that both use the same server.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<T> RunAsync<T>(Func<DataConnection, string, Task<T>> work, CancellationToken cancellationToken) =>
        RunAsync(mustReplace: false, work, cancellationToken);

    private static async Task AddColumnsAsync(
        DataConnection connection, DatabaseEngine engine, CancellationToken cancellationToken)
    {
        // old data: 0.7
        await TableDefinition.AddColumnAsync(connection, Name, "created_at", CreatedAtType, cancellationToken);
        // old data: 0.20
        foreach (var (column, type) in RestoreMarker.ColumnsFor(engine))
        {
            await TableDefinition.AddColumnAsync(connection, Name, column, type, cancellationToken);
        }
    }

    private async Task<T> RunAsync<T>(
        bool mustReplace, Func<DataConnection, string, Task<T>> work, CancellationToken cancellationToken)
    {
        await _database.EnsureAsync(Definition, cancellationToken);
        var loss = Volatile.Read(ref _loss);
        T result = default!;
        try
        {
            await _database.WriteAsync(
                async connection =>
                {
                    var epoch = await ReadAsync(connection, mustReplace, loss, cancellationToken);
                    result = await work(connection, epoch);
                    // A checkpoint that was written on the former epoch could undo a concurrent rewind, so roll it back.
                    if (!await connection.GetTable<EpochRow>().AnyAsync(r => r.Epoch == epoch, cancellationToken))
                    {
                        throw new EpochReplacedException();
                    }
                },
                cancellationToken);
        }
        catch (EpochReplacedException)
        {
            return await RunAsync(mustReplace, work, cancellationToken);
        }

        Interlocked.CompareExchange(ref _loss, null, loss);
        return result;
    }

    private async Task<string> ReadAsync(
        DataConnection connection, bool mustReplace, DatabaseLoss? loss, CancellationToken cancellationToken)
    {
        var isRestored = await RestoreMarker.IsRestoredAsync(connection, _database.Engine, cancellationToken);
        var rows = connection.GetTable<EpochRow>();
        if (loss is not null)
        {
            // Locks the row, so that only the first of several concurrent transactions rewinds the checkpoints.
            await rows.Set(r => r.Epoch, r => r.Epoch).UpdateAsync(cancellationToken);
        }

        var server = await _database.Engine.ReadServerIdentityAsync(connection, cancellationToken);
        var row = await rows.FirstOrDefaultAsync(cancellationToken);
        if (!mustReplace && loss is null && row is not null && server.IsSameAs(new ServerIdentity(row.Server, row.StartedAt)))
        {
            return row.Epoch;
        }

        var now = await MemberTable.NowAsync(connection, cancellationToken);
        // If a heartbeat from this epoch was lost, checkpoints may have advanced here while another server accepted events.
        if (loss is not null
            && loss.LastConfirmed.ToUnixTimeMilliseconds() >= (row?.CreatedAt ?? 0)
            && DateTimeOffset.FromUnixTimeMilliseconds(now) - loss.Since is { Ticks: > 0 } elapsed)
        {
            await _rewind(connection, elapsed, cancellationToken);
        }

        row = new EpochRow
        {
            Epoch = RandomNumberGenerator.GetHexString(16, lowercase: true),
            Server = server.Name,
            StartedAt = server.StartedAt,
            CreatedAt = now,
        };
        await connection.InsertOrReplaceAsync(row, token: cancellationToken);
        await RestoreMarker.WriteAsync(connection, _database.Engine, isRestored, cancellationToken);
        return row.Epoch;
    }

    private sealed class EpochReplacedException : Exception;

    [Table(Name)]
    private sealed class EpochRow
    {
        [Column("id"), PrimaryKey]
        public int Id { get; set; } = 1;

        [Column("epoch"), NotNull]
        public string Epoch { get; set; } = "";

        [Column("server"), NotNull]
        public string Server { get; set; } = "";

        [Column("started_at")]
        public long StartedAt { get; set; }

        /// <summary>
        /// When the epoch began, by the heartbeats' clock. Version 0.7.0 leaves it null or unchanged, which at worst causes a
        /// needless rewind. So does the <see cref="RestoreMarker"/>, which uses this column on MySQL.
        /// </summary>
        [Column("created_at"), Nullable]
        public long? CreatedAt { get; set; }
    }
}
