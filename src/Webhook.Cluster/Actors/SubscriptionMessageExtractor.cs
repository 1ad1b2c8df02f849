using System.Globalization;
using Akka.Cluster.Sharding;
using Akka.Util;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Actors;

/// <summary>Routes a message to its entity and shard by subscription id.</summary>
public sealed class SubscriptionMessageExtractor : IMessageExtractor
{
    /// <summary>The sharding type name. It is stored in the journal, so it must not change.</summary>
    public const string TypeName = "subscription";

    /// <summary>About ten shards for each node of a large cluster. Persisted data depends on it, so it must not change.</summary>
    public const int Shards = 100;

    private static readonly string[] ShardIds =
    [
        .. Enumerable.Range(0, Shards).Select(i => i.ToString(CultureInfo.InvariantCulture)),
    ];

    public string? EntityId(object message) =>
        message is ISubscriptionMessage { SubscriptionId: { } id } ? EntityIds.FromSubscriptionId(id) : null;

    public object? EntityMessage(object message) => message;

    public string? ShardId(object message) => EntityId(message) is { } id ? ShardId(id) : null;

    /// <summary>
    /// The formula of <see cref="HashCodeMessageExtractor"/>, except that it does not throw for a hash of
    /// <see cref="int.MinValue"/>. Shards persist their entities, so the mapping must not change.
    /// </summary>
    public string ShardId(string entityId, object? messageHint = null) =>
        ShardIds[Math.Abs(MurmurHash.StringHash(EntityIds.ToSubscriptionId(entityId)) % Shards)];
}
