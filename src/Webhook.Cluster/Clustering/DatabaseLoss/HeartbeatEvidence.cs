using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>What this node's last confirmed heartbeat wrote and saw. Nodes compare that to prove that nothing is lost.</summary>
internal sealed class HeartbeatEvidence
{
    /// <summary>Covers a heartbeat's duration and the whole seconds of MySQL's clock.</summary>
    private static readonly TimeSpan ClockMargin = TimeSpan.FromSeconds(2);

    private volatile ConfirmedHeartbeat? _latest;
    private long _firstSeenAt;

    /// <summary>How far the database's clock has ever been ahead of this node's, in milliseconds.</summary>
    private long _maxClockLead;
    private ServerIdentity? _server;
    private CancellationToken _hostReplaced;

    /// <summary>Null before the first heartbeat, and from reaching another server until a heartbeat commits there.</summary>
    public ConfirmedHeartbeat? Latest => _hostReplaced.IsCancellationRequested ? null : _latest;

    /// <summary>The time of the first heartbeat; null before it.</summary>
    public DateTimeOffset? First =>
        Volatile.Read(ref _firstSeenAt) is > 0 and var first ? DateTimeOffset.FromUnixTimeMilliseconds(first) : null;

    /// <summary>The latest time that the database's clock can have shown at <paramref name="time"/> by this node's.</summary>
    public DateTimeOffset ToDatabaseTime(DateTimeOffset time) =>
        time + ClockMargin + TimeSpan.FromMilliseconds(Volatile.Read(ref _maxClockLead));

    /// <summary>
    /// Call this before a heartbeat commits. Returns whether the server has changed. Records that were written after the last
    /// heartbeat may then be lost, even if that heartbeat is not.
    /// </summary>
    /// <param name="server">The heartbeat's server.</param>
    /// <param name="hostReplaced">Cancelled when the node moves to another host, where records can precede any heartbeat.</param>
    public bool Writing(ServerIdentity server, CancellationToken hostReplaced)
    {
        var hasChanged = _hostReplaced.IsCancellationRequested || (_server is { } former && !former.IsSameAs(server));
        if (hasChanged)
        {
            _latest = null;
        }

        _server = server;
        _hostReplaced = hostReplaced;
        return hasChanged;
    }

    public void Confirmed(string process, long seenAt, ServerIdentity server, IEnumerable<MemberHeartbeat> rows)
    {
        Interlocked.CompareExchange(ref _firstSeenAt, seenAt, 0);
        Volatile.Write(ref _maxClockLead, Math.Max(_maxClockLead, seenAt - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()));
        var seen = rows.Where(row => row.Process is not null).DistinctBy(row => row.Process);
        _latest = new ConfirmedHeartbeat(process, seenAt, server, seen.ToDictionary(row => row.Process!, row => row.SeenAt));
    }
}

/// <summary>A heartbeat that the database has committed.</summary>
/// <param name="Process">The writer's <see cref="ProcessIdentity"/>.</param>
/// <param name="SeenAt">The heartbeat's time.</param>
/// <param name="Server">The server that confirmed it.</param>
/// <param name="Found">The time of each process's heartbeat, as read in the same transaction.</param>
public sealed record ConfirmedHeartbeat(
    string Process, long SeenAt, ServerIdentity Server, IReadOnlyDictionary<string, long> Found)
{
    /// <summary>A promoted standby can have a heartbeat and lack the records after it, so the server must be the same.</summary>
    internal bool HasSeen(ConfirmedHeartbeat other) =>
        Server.IsSameAs(other.Server) && Found.TryGetValue(other.Process, out var seenAt) && seenAt >= other.SeenAt;
}
