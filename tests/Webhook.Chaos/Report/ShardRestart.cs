using System.Globalization;
using System.Text.RegularExpressions;
using Webhook.Chaos.Ledger;

namespace Webhook.Chaos.Report;

/// <summary>
/// A restart that a shard logged because its own write had timed out. That stops its subscriptions like a crash. On an overloaded
/// machine it needs no fault, and happens mostly on a node that has just started.
/// </summary>
internal sealed partial record ShardRestart(string Shard, DateTimeOffset At)
{
    /// <summary>Akka's <c>updating-state-timeout</c>. The subscriptions' own writes were stalled for as long.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns null for other log lines.</summary>
    public static ShardRestart? Parse(string line) => Pattern().Match(line) is { Success: true, Groups: var groups }
        ? new(groups[2].Value, DateTimeOffset.Parse(groups[1].Value, CultureInfo.InvariantCulture))
        : null;

    /// <summary>Whether the restart can have kept the subscription from recording a response from that period.</summary>
    public bool Interrupted(string subscription, DateTimeOffset from, DateTimeOffset to) =>
        DirectSubscriptions.ShardOf(subscription) == Shard
        && to >= At - WriteTimeout - Duplicates.RecordingTime
        && from <= At + Duplicates.RecordingTime;

    [GeneratedRegex(@"^(\S+Z) fail: .*/sharding/subscription/(\d+)\] subscription: Remember entity store did not respond")]
    private static partial Regex Pattern();
}
