using Webhook.Chaos.Endpoints;
using Webhook.Cluster.Actors;

namespace Webhook.Chaos.Ledger;

/// <summary>
/// The ids of the <see cref="DirectSender"/>'s subscriptions. They share a few shards with busy subscriptions. Starting an idle
/// subscription needs a write by its shard, and if that times out, the shard restarts and stops all its subscriptions.
/// </summary>
internal static class DirectSubscriptions
{
    /// <summary>Enough that each is passivated before its next turn. <c>PassivateAfter</c> starts 5 s after an event, with its last timer.</summary>
    public const int IdlePerShard = 14;

    private static readonly SubscriptionMessageExtractor Extractor = new();
    private static readonly string[] Shards = [.. Behaviours.BusySubscriptions(1).Select(ShardOf).Distinct()];

    public static IReadOnlyList<string> Down { get; } = Find(Behaviour.Down, 1);

    public static IReadOnlyList<string> Quiet { get; } = Find(Behaviour.Quiet, 1);

    /// <summary>Ordered so that the shards take turns.</summary>
    public static IReadOnlyList<string> Idle { get; } = Find(Behaviour.Idle, IdlePerShard);

    public static IReadOnlyList<string> All { get; } = [.. Idle, .. Quiet, .. Down];

    public static string ShardOf(string subscription) => Extractor.ShardId(subscription, null);

    /// <summary>The direct subscriptions that run on the same node as one of <paramref name="subscriptions"/>, because they share its shard.</summary>
    public static IReadOnlyList<string> InShardsOf(IEnumerable<string> subscriptions)
    {
        var shards = subscriptions.Select(ShardOf).ToHashSet();
        return [.. All.Where(id => shards.Contains(ShardOf(id)))];
    }

    private static List<string> Find(Behaviour behaviour, int perShard)
    {
        var candidates = Enumerable.Range(0, int.MaxValue).Select(number => Behaviours.SubscriptionId(behaviour, number));
        var byShard = Shards.Select(shard => candidates.Where(id => ShardOf(id) == shard).Take(perShard).ToList()).ToList();
        return [.. Enumerable.Range(0, perShard).SelectMany(i => byShard.Select(ids => ids[i]))];
    }
}
