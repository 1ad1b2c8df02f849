namespace Webhook.Cluster.Clustering;

/// <summary>Tracks which nodes provably share this node's database: those whose heartbeats it sees advance.</summary>
/// <remarks>
/// A row or a stored cluster id proves nothing, because a copy of the database contains it too. Nodes that appear only in stale
/// rows are never contacted, so a restored database starts its own cluster. The proof delays a join by a few seconds, but needs
/// nothing from members beyond their heartbeats, so it works during a rolling upgrade.
/// </remarks>
internal sealed class LiveHeartbeats(TimeProvider clock)
{
    /// <summary>How long a new heartbeat proves that its node shares this database: at least three intervals.</summary>
    public static readonly TimeSpan Validity = TimeSpan.FromSeconds(6);

    private Dictionary<string, (MemberHeartbeat Row, long? AdvancedAt)> _previous = [];

    /// <summary>Returns the rows whose heartbeat has advanced within <see cref="Validity"/>.</summary>
    /// <param name="rows">The other nodes' rows. Null if this node cannot read and write the database, which voids every proof:
    /// heartbeats also advance on a read-only replica.</param>
    public IReadOnlyList<MemberHeartbeat> Observe(IEnumerable<MemberHeartbeat>? rows)
    {
        // Ignore old heartbeats, because restoring a newer dump of the database also makes them advance.
        _previous = (rows ?? []).Where(row => row.Recent).ToDictionary(row => row.Address, row => (row, AdvancedAt(row)));
        return [.. _previous.Values.Where(p => p.AdvancedAt is { } at && clock.GetElapsedTime(at) < Validity).Select(p => p.Row)];
    }

    private long? AdvancedAt(MemberHeartbeat row) =>
        !_previous.TryGetValue(row.Address, out var previous) || previous.Row.Process != row.Process ? null
        : previous.Row.SeenAt == row.SeenAt ? previous.AdvancedAt
        : clock.GetTimestamp();
}
