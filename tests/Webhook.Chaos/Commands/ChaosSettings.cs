using Webhook.Chaos.Faults;
using Webhook.Chaos.Report;

namespace Webhook.Chaos.Commands;

/// <summary>The options of a run. <see cref="ChaosCommand"/> describes them.</summary>
internal sealed record ChaosSettings(
    int Seed,
    double Minutes,
    int Nodes,
    IReadOnlyList<FaultKind> Kinds,
    IReadOnlyList<TimeSpan> Lengths,
    int AtLeast,
    int SubscriptionsEach,
    TimeSpan Every,
    Scenario Scenario,
    string? Folder,
    string? Program)
{
    public const int Retries = 3;

    /// <summary>The nodes' retry interval. Short, so that retries are frequent.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>The nodes' request timeout.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Short, so that subscriptions are passivated during faults.</summary>
    public static readonly TimeSpan PassivateAfter = TimeSpan.FromSeconds(10);

    /// <summary>Shorter runs can end without a sweep, because a node first checks for one a minute after it starts.</summary>
    private const int MinutesForRetention = 5;

    /// <summary>The faults, in order. The random plan is endless.</summary>
    public IEnumerable<PlannedFault> Plan(IReadOnlyList<FaultKind> possible) => Scenario switch
    {
        Scenario.KillTimes => FaultPlan.Kills(Seed, 10),
        Scenario.RollingRestart => FaultPlan.RollingRestart(Nodes),
        Scenario.DatabaseDown => FaultPlan.DatabaseDown(),
        Scenario.LongFreeze => FaultPlan.LongFreezes(Nodes),
        _ => FaultPlan.Random(Seed, possible, Lengths),
    };

    public ScenarioLimits Limits => Scenario switch
    {
        Scenario.KillTimes => new() { KillMedian = TimeSpan.FromSeconds(20), KillWorst = TimeSpan.FromSeconds(30) },
        Scenario.RollingRestart => new() { TerminateWorst = TimeSpan.FromSeconds(5), MaxDuplicates = 0 },
        Scenario.DatabaseDown => new() { DatabaseWorst = TimeSpan.FromSeconds(45) },
        Scenario.LongFreeze => new() { MinNewerSnapshots = 1 },
        _ => new() { NeedsRetention = Minutes >= MinutesForRetention },
    };
}

internal enum Scenario
{
    /// <summary>The seed chooses the faults.</summary>
    Random,

    /// <summary>Ten kills; every second kill hits the oldest node.</summary>
    KillTimes,

    /// <summary>Each node in turn shuts down gracefully and restarts.</summary>
    RollingRestart,

    /// <summary>The database is unavailable for a minute.</summary>
    DatabaseDown,

    /// <summary>Each node in turn is frozen until the other nodes have saved newer snapshots of its subscriptions.</summary>
    LongFreeze,
}
