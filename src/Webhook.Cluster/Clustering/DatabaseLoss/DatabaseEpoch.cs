using System.Security.Cryptography;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// A random value in the table <c>webhook_epoch</c> that changes whenever the database may have lost records: when a cluster
/// bootstraps, when a node finds a loss, and when another server has the database. Outboxes then resend their latest events.
/// </summary>
internal sealed class DatabaseEpoch
{
    public static readonly TableDefinition Definition = new(
        Name,
        _ => "id int NOT NULL PRIMARY KEY, epoch varchar(64) NOT NULL, server varchar(64) NOT NULL, started_at bigint NOT NULL");

    private const string Name = "webhook_epoch";

    private readonly Database _database;
    private int _losses;

    /// <summary>The value of <see cref="_losses"/> before the last committed replacement.</summary>
    private volatile int _handledLosses;

    public DatabaseEpoch(Database database, DatabaseLosses losses)
    {
        _database = database;
        losses.Found += () => Interlocked.Increment(ref _losses);
    }

    /// <summary>Whether this node has found a loss, and has not replaced the epoch yet.</summary>
    public bool IsOutdated => Volatile.Read(ref _losses) != _handledLosses;

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task ReplaceAsync(CancellationToken cancellationToken) =>
        RunAsync(mustReplace: true, (_, epoch) => Task.FromResult(epoch), cancellationToken);

    /// <summary>
    /// Runs idempotent <paramref name="work"/> in the transaction that determines the epoch, so that both use the same server.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<T> RunAsync<T>(Func<DataConnection, string, Task<T>> work, CancellationToken cancellationToken) =>
        RunAsync(mustReplace: false, work, cancellationToken);

    private async Task<T> RunAsync<T>(
        bool mustReplace, Func<DataConnection, string, Task<T>> work, CancellationToken cancellationToken)
    {
        await _database.EnsureAsync(Definition, cancellationToken);
        var losses = Volatile.Read(ref _losses);
        mustReplace |= losses != _handledLosses;
        T result = default!;
        await _database.WriteAsync(
            async connection => result = await work(connection, await ReadAsync(connection, mustReplace, cancellationToken)),
            cancellationToken);
        if (mustReplace)
        {
            _handledLosses = losses;
        }

        return result;
    }

    private async Task<string> ReadAsync(DataConnection connection, bool mustReplace, CancellationToken cancellationToken)
    {
        var server = await _database.Engine.ReadServerIdentityAsync(connection, cancellationToken);
        var row = await connection.GetTable<EpochRow>().FirstOrDefaultAsync(cancellationToken);
        if (mustReplace || row is null || !server.IsSameAs(new ServerIdentity(row.Server, row.StartedAt)))
        {
            row = new EpochRow
            {
                Epoch = RandomNumberGenerator.GetHexString(16, lowercase: true),
                Server = server.Name,
                StartedAt = server.StartedAt,
            };
            await connection.InsertOrReplaceAsync(row, token: cancellationToken);
        }

        return row.Epoch;
    }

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
    }
}
