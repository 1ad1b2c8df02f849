using System.Data;
using System.Data.Common;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// One row for each member, written again and again, so that a node can tell a cluster that it cannot reach from
/// none. Times are the database's own: the nodes' clocks need not agree.
/// </summary>
public sealed class MemberTable(Database database)
{
    /// <summary>Creates the table.</summary>
    public static readonly TableDefinition Definition = new(
        Name, _ => $"address varchar(300) NOT NULL PRIMARY KEY, seen_at bigint NOT NULL, process {ProcessType}", AddProcessAsync);

    private const string Name = "webhook_members";

    private const string ProcessType = "varchar(500) NULL";

    /// <summary>What a transaction fails with when another one, which it did not see, ended first.</summary>
    private const string SerializationFailure = "40001";

    /// <summary>Members that were not seen for this long are forgotten.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    /// <summary>
    /// Writes that <paramref name="process"/> is the member at <paramref name="address"/> now, and forgets who was not seen for
    /// an hour.
    /// </summary>
    /// <exception cref="DbException">The database does not answer.</exception>
    public async Task SeenAsync(string address, string process, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        await database.WriteAsync(async connection =>
        {
            var now = await NowAsync(connection, cancellationToken);
            var (past, future) = (now - (long)Retention.TotalMilliseconds, now + (long)Retention.TotalMilliseconds);
            await DeleteAsync(
                connection.GetTable<MemberRow>().Where(r => r.SeenAt < past || r.SeenAt > future), cancellationToken);
            await connection
                .InsertOrReplaceAsync(
                    new MemberRow
                    {
                        Address = address,
                        SeenAt = now,
                        Process = process,
                    },
                    token: cancellationToken);
        }, cancellationToken);
    }

    /// <summary>Writes that <paramref name="process"/> is no member any more.</summary>
    /// <exception cref="DbException">The database does not answer.</exception>
    public Task ForgetAsync(string process, CancellationToken cancellationToken) =>
        database.WriteAsync(
            connection => DeleteAsync(connection.GetTable<MemberRow>().Where(r => r.Process == process), cancellationToken),
            cancellationToken);

    /// <summary>
    /// Writes <paramref name="process"/> down unless there is another member; gives whether it did. Of several processes that try
    /// at the same time one succeeds.
    /// </summary>
    /// <param name="address">Where the process is.</param>
    /// <param name="process">The process.</param>
    /// <param name="dead">Members that do not count, unless they wrote their row since.</param>
    /// <param name="founds">Whether the process founds a cluster now. The rows of the dead are deleted then, by which one that is
    /// alive after all knows that it was replaced.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="DbException">The database does not answer.</exception>
    public async Task<bool> ClaimAsync(
        string address, string process, IReadOnlyCollection<MemberHeartbeat> dead, bool founds,
        CancellationToken cancellationToken)
    {
        var written = dead.Select(d => (d.Address, d.SeenAt)).ToHashSet();
        await using var connection = database.Connect();
        try
        {
            await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.Serializable, cancellationToken);
            var rows = await RowsAsync(connection, cancellationToken);
            if (!rows.TrueForAll(r => r.Process == process || written.Contains((r.Address, r.SeenAt))))
            {
                return false;
            }

            await connection.GetTable<MemberRow>().Where(r => founds || r.Address == address)
                .DeleteAsync(cancellationToken);
            var now = await NowAsync(connection, cancellationToken);
            await connection
                .InsertAsync(
                    new MemberRow
                    {
                        Address = address,
                        SeenAt = now,
                        Process = process,
                    },
                    token: cancellationToken);
            await transaction.CommitAsync(cancellationToken);
            return true;
        }
        catch (DbException e) when (e.SqlState == SerializationFailure)
        {
            return false;
        }
    }

    /// <summary>All members, with those that died unseen.</summary>
    /// <param name="window">How long a member counts as recent after it was seen. A time this far in the future counts too: the
    /// database's clock may step back.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="DbException">The database does not answer.</exception>
    public async Task<IReadOnlyList<MemberHeartbeat>> ReadAsync(TimeSpan window, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        return await database.ReadAsync(
            async connection =>
            {
                var now = await NowAsync(connection, cancellationToken);
                var rows = await RowsAsync(connection, cancellationToken);
                return rows.ConvertAll(r => new MemberHeartbeat(
                    r.Address, r.Process, r.SeenAt, Math.Abs(now - r.SeenAt) <= window.TotalMilliseconds));
            },
            cancellationToken);
    }

    // compat: 0.3
    /// <summary>
    /// Adds the column that the table of version 0.3 lacks. Nodes of that version go on writing their rows without it.
    /// </summary>
    private static Task AddProcessAsync(DataConnection connection, string provider, CancellationToken cancellationToken) =>
        TableDefinition.AddColumnAsync(connection, Name, "process", ProcessType, cancellationToken);

    /// <summary>
    /// Deletes by primary key: InnoDB locks every row that a DELETE scans, and would wait for other nodes' heartbeats.
    /// </summary>
    private static async Task DeleteAsync(IQueryable<MemberRow> rows, CancellationToken cancellationToken)
    {
        foreach (var address in await rows.Select(r => r.Address).ToListAsync(cancellationToken))
        {
            await rows.Where(r => r.Address == address).DeleteAsync(cancellationToken);
        }
    }

    private static Task<List<MemberRow>> RowsAsync(DataConnection connection, CancellationToken cancellationToken) =>
        connection.GetTable<MemberRow>().OrderBy(r => r.Address).ToListAsync(cancellationToken);

    private static async Task<long> NowAsync(DataConnection connection, CancellationToken cancellationToken) =>
        (long)
            (
                DateTime.SpecifyKind(
                    await connection.SelectAsync(() => Sql.CurrentTimestampUtc, cancellationToken),
                    DateTimeKind.Utc
                ) - DateTime.UnixEpoch
            ).TotalMilliseconds;

    [Table(Name)]
    private sealed class MemberRow
    {
        [Column("address"), PrimaryKey, NotNull]
        public string Address { get; set; } = "";

        [Column("seen_at")]
        public long SeenAt { get; set; }

        [Column("process"), Nullable]
        public string? Process { get; set; }
    }
}

/// <summary>The row of a member.</summary>
/// <param name="Address">Where it is, as <c>akka.tcp://webhook@host:port</c>.</param>
/// <param name="Process">Its <see cref="ProcessIdentity"/>; null for a node of version 0.3, which writes none.</param>
/// <param name="SeenAt">When it was written last, in milliseconds by the database's clock.</param>
/// <param name="Recent">Whether that is so short ago that the member must be taken for alive.</param>
public sealed record MemberHeartbeat(string Address, string? Process, long SeenAt, bool Recent);
