using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Decides from the member table when this node may claim the right to bootstrap a cluster, and when it has held the claim long
/// enough to use it.
/// </summary>
internal sealed class BootstrapClaim(Address self, IReadOnlyList<Address> seeds, ProcessIdentity process, TimeProvider clock)
{
    private readonly (TimeSpan Alone, TimeSpan Claimed)? _delays = SeedNodePolicy.BootstrapDelays(self, seeds);
    private readonly PresenceTimer<(string Address, long SeenAt)> _unchanged = new(clock);
    private long? _aloneSince;
    private long? _claimedSince;

    /// <summary>Members that may be alive.</summary>
    public IReadOnlyList<MemberHeartbeat> Alive { get; private set; } = [];

    /// <summary>Members whose process is known to have exited, or whose heartbeat has timed out.</summary>
    public IReadOnlyList<MemberHeartbeat> Dead { get; private set; } = [];

    /// <summary>
    /// Whether another process with this node's address may still be running: its heartbeat is advancing, or has not been watched
    /// for long enough to tell.
    /// </summary>
    public bool MayShareAddress => Alive.Any(o =>
        o.Recent && o.Address == $"{self}" && _unchanged.Elapsed((o.Address, o.SeenAt)) < LiveHeartbeats.Validity);

    /// <summary>Whether this node has held the claim long enough to bootstrap a cluster.</summary>
    public bool CanBootstrap => (_claimedSince is { } since ? clock.GetElapsedTime(since) : TimeSpan.Zero) >= _delays?.Claimed;

    /// <summary>Processes the latest rows, and returns whether this node should make or renew its claim.</summary>
    /// <param name="rows">
    /// All members. Null if the database is unavailable, which restarts every member's heartbeat timeout.
    /// </param>
    public bool Observe(IReadOnlyList<MemberHeartbeat>? rows)
    {
        MemberHeartbeat[] others = [.. (rows ?? []).Where(r => r.Process != process.Text)];
        _unchanged.Observe(others.Select(o => (o.Address, o.SeenAt)));
        var isDead = others.ToLookup(o =>
            process.Replaces(o.Process) || _unchanged.Elapsed((o.Address, o.SeenAt)) > SeedNodePolicy.HeartbeatTimeout(o, seeds));
        (Alive, Dead) = ([.. isDead[false]], [.. isDead[true]]);
        _aloneSince = rows is null || Alive.Count > 0 ? null : _aloneSince ?? clock.GetTimestamp();
        return _aloneSince is { } since && clock.GetElapsedTime(since) >= _delays?.Alone;
    }

    /// <summary>Records whether this node currently holds the claim.</summary>
    public void RecordClaim(bool claimed) => _claimedSince = claimed ? _claimedSince ?? clock.GetTimestamp() : null;
}

/// <summary>Measures how long each item has been continuously present.</summary>
internal sealed class PresenceTimer<T>(TimeProvider clock)
    where T : notnull
{
    private Dictionary<T, long> _since = [];

    /// <summary>Records the items that are present now. The timers of all other items are reset.</summary>
    public void Observe(IEnumerable<T> present)
    {
        var now = clock.GetTimestamp();
        _since = present.ToDictionary(item => item, item => _since.GetValueOrDefault(item, now));
    }

    /// <summary>How long <paramref name="item"/> has been present; zero if it is absent.</summary>
    public TimeSpan Elapsed(T item) => _since.TryGetValue(item, out var since) ? clock.GetElapsedTime(since) : TimeSpan.Zero;
}
