namespace Webhook.Cluster.Clustering;

/// <summary>
/// Finds members that write no heartbeats to this node's database, such as a node whose database is a copy. They are
/// reported but not evicted, because a member that has lost its database connection looks the same.
/// </summary>
internal sealed class SilentMembers(TimeProvider clock)
{
    private readonly PresenceTimer<string> _silence = new(clock);
    private HashSet<string> _reported = [];

    /// <summary>Returns each member once, when its heartbeats have been missing for too long.</summary>
    /// <param name="members">The addresses of the reachable members.</param>
    /// <param name="rows">The member table; null if this node could not write its own heartbeat.</param>
    public IReadOnlyList<string> Observe(IEnumerable<string> members, IEnumerable<MemberHeartbeat>? rows)
    {
        string[] missing = rows is null ? [] : [.. members.Except(rows.Where(row => row.Recent).Select(row => row.Address))];
        _silence.Observe(missing);
        HashSet<string> silent = [.. missing.Where(member => _silence.Elapsed(member) > SeedNodePolicy.MemberWindow)];
        string[] unreported = [.. silent.Except(_reported)];
        _reported = silent;
        return unreported;
    }
}
