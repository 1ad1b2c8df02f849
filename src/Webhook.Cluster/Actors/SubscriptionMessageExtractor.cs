using System.Globalization;
using Akka.Cluster.Sharding;
using Akka.Util;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Actors;

/// <summary>Names the shard region and tells which actor a message is for. Also its key in the actor registry.</summary>
public sealed class SubscriptionMessageExtractor : IMessageExtractor
{
    /// <summary>The region's type name; part of persisted data, so never changed.</summary>
    public const string TypeName = "subscription";

    /// <summary>About ten for each node of a large cluster; part of persisted data, so never changed.</summary>
    public const int Shards = 100;

    private static readonly string[] ShardIds =
    [
        .. Enumerable.Range(0, Shards).Select(i => i.ToString(CultureInfo.InvariantCulture)),
    ];

    /// <inheritdoc />
    public string? EntityId(object message) => (message as ISubscriptionMessage)?.SubscriptionId;

    /// <inheritdoc />
    public object? EntityMessage(object message) => message;

    /// <inheritdoc />
    public string? ShardId(object message) => EntityId(message) is { } id ? ShardId(id) : null;

    /// <summary>
    /// Which shard remembers a subscription is persisted, so this never changes. It is the rule of
    /// <see cref="HashCodeMessageExtractor"/>, which throws for the one hash that has no positive counterpart.
    /// </summary>
    public string ShardId(string entityId, object? messageHint = null) =>
        ShardIds[Math.Abs(MurmurHash.StringHash(entityId) % Shards)];
}
