using System.Diagnostics;
using Webhook.Cluster.Repair;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Holds back a request that acts on what it reads from the database, until the members have restored what a failover lost.
/// The request can reach the new primary before any heartbeat does, so this asks the server itself.
/// </summary>
public sealed class RepairBarrier
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly Database _database;
    private readonly RepairRounds _rounds;
    private readonly Func<CancellationToken, Task<IReadOnlyList<(MemberId Id, NodeReport? Report)>>> _askMembers;

    /// <summary>Saves asking the members again, so that a silent member holds up no request on an unchanged server.</summary>
    private volatile RepairPoint? _repaired;

    internal RepairBarrier(
        Database database, RepairRounds rounds,
        Func<CancellationToken, Task<IReadOnlyList<(MemberId Id, NodeReport? Report)>>> askMembers)
    {
        _database = database;
        _rounds = rounds;
        _askMembers = askMembers;
    }

    /// <summary>Returns null if a member has not finished its repair within <paramref name="timeout"/>.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    internal async Task<RepairPoint?> WaitAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var startedAt = Stopwatch.GetTimestamp();
        do
        {
            var current = await ReadAsync(cancellation);
            if (current.IsSameAs(_repaired))
            {
                return current;
            }

            var members = await _askMembers(cancellation);
            if (members.All(member => HasFinished(member.Report, current.Server)) && current.Round == _rounds.Current)
            {
                _repaired = current;
                return current;
            }

            await Task.Delay(PollInterval, cancellation);
        }
        while (Stopwatch.GetElapsedTime(startedAt) < timeout);

        return null;
    }

    /// <summary>Whether the database may have lost records since <see cref="WaitAsync"/> returned.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    internal async Task<bool> HasFailedOverAsync(RepairPoint since, CancellationToken cancellation) =>
        !since.IsSameAs(await ReadAsync(cancellation));

    /// <summary>A member without a first heartbeat has written nothing. Any other must have noticed this server.</summary>
    private static bool HasFinished(NodeReport? report, ServerIdentity server) =>
        report is { Repair: { IsRepairing: false } repair }
        && (repair.MemberSince is null || report.LastHeartbeat?.Server.IsSameAs(server) == true);

    private async Task<RepairPoint> ReadAsync(CancellationToken cancellation)
    {
        var server = await _database.ReadAsync(
            connection => _database.Engine.ReadServerIdentityAsync(connection, cancellation), cancellation);
        return new RepairPoint(server, _rounds.Current);
    }
}

/// <summary>A database server, and this node's round of repair on it.</summary>
internal sealed record RepairPoint(ServerIdentity Server, int Round)
{
    public bool IsSameAs(RepairPoint? other) => other is not null && Round == other.Round && Server.IsSameAs(other.Server);
}
