namespace Webhook.Chaos.Faults;

internal enum FaultKind
{
    /// <summary>SIGKILL to a node.</summary>
    Kill,

    /// <summary>SIGKILL to the oldest node, which runs the shard coordinator.</summary>
    KillOldest,

    /// <summary>SIGTERM to a node, which shuts down gracefully and is restarted.</summary>
    Terminate,

    /// <summary>SIGSTOP to a node until it has been downed, then SIGCONT.</summary>
    Freeze,

    /// <summary>A node loses its network until it has been downed.</summary>
    Cut,

    /// <summary>A node loses only its peers, so it could keep writing and delivering after they have taken over.</summary>
    Isolate,

    /// <summary>A node loses only the database, so its peers can take over only if it leaves by itself.</summary>
    NoDatabase,

    /// <summary>The database stops or crashes, and restarts.</summary>
    Database,

    /// <summary>The database rejects writes, like a standby or a server with a full disk.</summary>
    ReadOnly,

    /// <summary>The database crashes, and a synchronous standby takes over.</summary>
    Failover,

    /// <summary>Like <see cref="Failover"/>, but the standby lacks the last seconds of commits. The outboxes then resend.</summary>
    AsyncFailover,

    /// <summary>The synchronous standby is unavailable for a while. Then the primary crashes, and the standby takes over.</summary>
    StandbyDownFirst,

    /// <summary>The primary shuts down and its standby takes over. Then the old primary starts again, and accepts writes.</summary>
    OldPrimaryReturns,

    /// <summary>Like <see cref="Failover"/>, but the primary drops all packets until the cluster has healed.</summary>
    SilentPrimary,

    /// <summary>SIGKILL to all nodes.</summary>
    KillAll,

    /// <summary>SIGKILL to all nodes but one, which must take over alone.</summary>
    KillMajority,

    /// <summary>All nodes die in an <see cref="AsyncFailover"/>, so only the outboxes still have the lost events.</summary>
    AsyncFailoverAndKillAll,

    /// <summary>A database fault begins during a node fault.</summary>
    NodeAndDatabase,

    /// <summary>A node fault begins during a database fault.</summary>
    DatabaseAndNode,

    /// <summary>A second node is killed during a node fault.</summary>
    TwoNodes,

    /// <summary>All nodes are killed, and a backup is restored.</summary>
    Restore,

    /// <summary>Like <see cref="Restore"/>, but a node first runs on an empty database, as after a lost volume.</summary>
    EmptyDatabaseAndRestore,
}

internal static class FaultKinds
{
    /// <summary>The faults that hit a single node.</summary>
    public static readonly IReadOnlyList<FaultKind> Node =
        [FaultKind.Kill, FaultKind.KillOldest, FaultKind.Terminate, FaultKind.Freeze, FaultKind.Cut, FaultKind.Isolate, FaultKind.NoDatabase];

    /// <summary>The faults that hit only the database.</summary>
    public static readonly IReadOnlyList<FaultKind> Database =
    [
        FaultKind.Database, FaultKind.ReadOnly, FaultKind.Failover, FaultKind.AsyncFailover, FaultKind.StandbyDownFirst, FaultKind.OldPrimaryReturns,
        FaultKind.SilentPrimary,
    ];

    /// <summary>The faults that consist of two overlapping steps.</summary>
    public static readonly IReadOnlyList<FaultKind> Overlapping =
        [FaultKind.AsyncFailoverAndKillAll, FaultKind.NodeAndDatabase, FaultKind.DatabaseAndNode, FaultKind.TwoNodes];

    public static bool HitsOnlyNodes(this FaultKind kind) => Node.Contains(kind) || kind is FaultKind.KillAll or FaultKind.KillMajority;

    public static bool IsRestore(this FaultKind kind) => kind is FaultKind.Restore or FaultKind.EmptyDatabaseAndRestore;

    /// <summary>Whether the nodes must run in network namespaces.</summary>
    public static bool NeedsNetwork(this FaultKind kind) => kind is FaultKind.Cut or FaultKind.Isolate or FaultKind.NoDatabase or FaultKind.SilentPrimary;
}
