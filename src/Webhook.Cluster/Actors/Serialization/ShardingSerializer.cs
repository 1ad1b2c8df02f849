using Akka.Actor;
using Akka.Cluster.Sharding.Serialization;
using Akka.Serialization;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>
/// Wraps Akka's sharding serializer, so that <see cref="EntityIds"/> exist only in memory. The database and other nodes get
/// subscription ids, as in every release. A shard that an older version left with a helper's name in its store thus starts again.
/// </summary>
public sealed class ShardingSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private readonly ClusterShardingMessageSerializer _inner = new(system);

    public override int Identifier => ShardingRecords.SerializerId;

    public override string Manifest(object o) => _inner.Manifest(o);

    public override byte[] ToBinary(object obj) => Convert(_inner.ToBinary(obj), Manifest(obj), EntityIds.ToSubscriptionId);

    public override object FromBinary(byte[] bytes, string manifest) =>
        _inner.FromBinary(Convert(bytes, manifest, EntityIds.FromSubscriptionId), manifest);

    private static byte[] Convert(byte[] content, string manifest, Func<string, string> convert) =>
        ShardingRecords.ListsEntities(manifest) && EntityIds.MayNeedConversion(content)
            ? ShardingRecords.WriteNames(ShardingRecords.ReadNames(content).Select(convert))
            : content;
}
