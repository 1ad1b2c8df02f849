namespace Webhook.Cluster.Clustering;

/// <summary>
/// Notices that the database has gone back in time: it lacks the last heartbeat that it confirmed to this process. Heartbeats
/// are compared for equality, so a step of the database's clock is no loss.
/// </summary>
internal sealed class OwnHeartbeats(string process)
{
    private readonly Lock _lock = new();
    private long? _first;
    private long? _confirmed;

    /// <summary>The range of the heartbeats since the confirmed one. Any of them may have been committed.</summary>
    private (long Min, long Max) _unconfirmed;

    /// <summary>Notes that the heartbeat <paramref name="seenAt"/> was committed.</summary>
    public void Confirmed(long seenAt)
    {
        lock (_lock)
        {
            (_first, _confirmed, _unconfirmed) = (_first ?? seenAt, seenAt, (long.MaxValue, long.MinValue));
        }
    }

    /// <summary>
    /// Whether <paramref name="row"/> shows that another cluster has used the database since this node's last heartbeat. An
    /// older row shows nothing, because a failover brings old rows back.
    /// </summary>
    /// <param name="row">Another process's row.</param>
    /// <param name="peers">The addresses of the other members of this node's cluster.</param>
    public bool IsFromSuccessor(MemberHeartbeat row, IReadOnlySet<string> peers)
    {
        lock (_lock)
        {
            return !peers.Contains(row.Address) && !(row.SeenAt < _confirmed);
        }
    }

    /// <summary>Checks the member table as it was before the heartbeat <paramref name="seenAt"/>. Returns a loss once.</summary>
    public DatabaseLoss? Writing(long seenAt, IReadOnlyList<MemberHeartbeat> rows, IReadOnlySet<string> peers)
    {
        lock (_lock)
        {
            var loss = _confirmed is { } confirmed ? FindLoss(confirmed, seenAt, rows, peers) : null;
            _confirmed = loss is null ? _confirmed : null;
            _unconfirmed = (Math.Min(_unconfirmed.Min, seenAt), Math.Max(_unconfirmed.Max, seenAt));
            return loss;
        }
    }

    private DatabaseLoss? FindLoss(long confirmed, long now, IReadOnlyList<MemberHeartbeat> rows, IReadOnlySet<string> peers)
    {
        var confirmedAt = DateTimeOffset.FromUnixTimeMilliseconds(confirmed);
        if (rows.FirstOrDefault(row => row.Process == process) is { SeenAt: var found })
        {
            return found == confirmed || (found >= _unconfirmed.Min && found <= _unconfirmed.Max)
                ? null
                : new DatabaseLoss(DateTimeOffset.FromUnixTimeMilliseconds(found), confirmedAt, IsExact: true);
        }

        // Other nodes delete the row when it expires, and when they bootstrap a cluster.
        var hasExpired = MemberTable.HasExpired(confirmed, now) && rows.Any(row => !MemberTable.HasExpired(row.SeenAt, now));
        if (hasExpired || rows.Any(row => IsFromSuccessor(row, peers)))
        {
            return null;
        }

        // The database predates this process. Other processes' heartbeats may show by how much.
        var latest = rows.Where(row => row.SeenAt < _first).Max(row => (long?)row.SeenAt);
        return new DatabaseLoss(
            DateTimeOffset.FromUnixTimeMilliseconds(latest ?? _first!.Value), confirmedAt, IsExact: latest is not null);
    }
}

/// <summary>The database has gone back in time.</summary>
/// <param name="Since">The time from which records may be lost, by the database's clock.</param>
/// <param name="LastConfirmed">The time of the newest heartbeat that was confirmed and then lost.</param>
/// <param name="IsExact">False if the database has no heartbeat to go by, so that earlier records may be lost too.</param>
internal sealed record DatabaseLoss(DateTimeOffset Since, DateTimeOffset LastConfirmed, bool IsExact);
