using Webhook.Chaos.Endpoints;

namespace Webhook.Chaos.Faults;

/// <summary>A fault that was injected.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Name">The kind, or the kinds of an overlapping fault's steps.</param>
/// <param name="Began">When the fault began.</param>
/// <param name="Ended">When the node had exited, or the database was available again.</param>
/// <param name="Healed">When all nodes were ready members again; null if that timed out.</param>
/// <param name="Subscriptions">The subscriptions on the targeted nodes; all subscriptions if the fault has two steps or hit the database.</param>
internal sealed record FaultRecord(
    FaultKind Kind, string Name, DateTimeOffset Began, DateTimeOffset Ended, DateTimeOffset? Healed, IReadOnlySet<string> Subscriptions)
{
    /// <summary>
    /// How long after healing the untouched subscriptions may take to deliver. If sharding has forgotten a subscription, the wake
    /// sweep finds it within <c>PassivateAfter</c> plus 90 seconds.
    /// </summary>
    public static readonly TimeSpan UntouchedTimeout = TimeSpan.FromSeconds(150);

    /// <summary>A subscription notices lost records on its next write, which can follow a sender's longest backoff.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(15);

    /// <summary>The targeted nodes' IP addresses; null if the fault affects every node, or all nodes are on loopback.</summary>
    public IReadOnlyCollection<string>? Hosts { get; init; }

    /// <summary>The subscriptions that had an event queued when the fault began, and got no request or event afterwards.</summary>
    public IReadOnlyCollection<string> Untouched { get; init; } = [];

    /// <summary>How many of <see cref="Subscriptions"/> got a newer snapshot during the fault.</summary>
    public int NewerSnapshots { get; init; }

    /// <summary>How many journal records the promoted standby or the backup lacked; null if the fault loses none.</summary>
    public long? LostRecords { get; init; }

    /// <summary>When the standby stopped or the backup started, and when the primary or the nodes then died; otherwise null.</summary>
    public (DateTimeOffset From, DateTimeOffset To)? StandbyGap { get; init; }

    /// <summary>The direct subscriptions whose node stopped during an asynchronous failover or a restore, and so could not repair them.</summary>
    public IReadOnlyCollection<string> Unrepairable { get; init; } = [];

    /// <summary>What the nodes did wrong, such as failing to exit.</summary>
    public IReadOnlyList<string> Violations { get; init; } = [];

    public DateTimeOffset UntouchedDeadline => (Healed ?? Ended) + UntouchedTimeout;

    /// <summary>
    /// Until when the fault can prevent a delivery from being recorded. Lost records, restarting shards and a lost quorum take
    /// effect after it has ended.
    /// </summary>
    public DateTimeOffset AffectsUntil => Kind.HitsOnlyNodes() ? Ended
        : Healed > Ended + SettlingTime ? Healed.Value
        : Ended + SettlingTime;

    /// <summary>
    /// Whether the fault hit the node that sent this request. <see cref="Subscriptions"/> is only the fallback: it is listed
    /// before the fault begins, while shards may still be moving to a restarted node.
    /// </summary>
    public bool HitSenderOf(Arrival request) => Hosts?.Contains(request.Caller) ?? Subscriptions.Contains(request.Subscription);
}
