using System.Globalization;
using System.Text;
using Akka.Cluster.Sharding.Serialization;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>
/// The stored formats of Akka's remember-entities stores. The coordinator's store lists the shards, and each shard's store lists
/// the subscriptions to restart.
/// </summary>
internal static class ShardingRecords
{
    /// <summary>The persistence id of the coordinator's store, which is also the coordinator's actor path.</summary>
    public const string CoordinatorId =
        $"/system/sharding/{SubscriptionMessageExtractor.TypeName}Coordinator/singleton/coordinator";

    public const int SerializerId = 13;

    private const string ShardPrefix = $"/sharding/{SubscriptionMessageExtractor.TypeName}Shard/";
    private const string CoordinatorSnapshot = "SS";
    private const string ShardSnapshot = "CA";
    private const string EntitiesStarted = "CE";
    private const string EntitiesStopped = "CF";
    private const string StartEntity = "EA";
    private const int StringSerializerId = 17;

    /// <summary>The Protocol Buffers tag of a string in field 1.</summary>
    private const byte NameTag = 0x0A;

    /// <summary>Needs no actor system for these formats, which contain no actor references.</summary>
    private static readonly ClusterShardingMessageSerializer Serializer = new(null!);

    public static IReadOnlyList<string> Shards { get; } =
        [.. Enumerable.Range(0, SubscriptionMessageExtractor.Shards).Select(i => i.ToString(CultureInfo.InvariantCulture))];

    /// <summary>The persistence ids of all stores.</summary>
    public static IEnumerable<string> StoreIds => Shards.Select(StoreIdOf).Prepend(CoordinatorId);

    public static string StoreIdOf(string shard) => ShardPrefix + shard;

    public static string Describe(string storeId) =>
        storeId == CoordinatorId ? "the shard coordinator" : $"shard {storeId[ShardPrefix.Length..]}";

    public static string SnapshotManifestOf(string storeId) => storeId == CoordinatorId ? CoordinatorSnapshot : ShardSnapshot;

    /// <summary>Whether the store can recover from this snapshot.</summary>
    public static bool IsSnapshot(string storeId, int serializerId, string manifest, byte[] content) =>
        manifest == SnapshotManifestOf(storeId) && CanRead(serializerId, manifest, content);

    /// <summary>Whether the store can replay this record.</summary>
    public static bool IsRecord(string storeId, int serializerId, string manifest, byte[] content) =>
        storeId != CoordinatorId ? manifest is EntitiesStarted or EntitiesStopped && CanRead(serializerId, manifest, content)
        : serializerId == StringSerializerId
            ? manifest is "S" or "System.String, System.Private.CoreLib" && Shards.Contains(Encoding.UTF8.GetString(content))
        : manifest == "SM" && CanRead(serializerId, manifest, content);

    /// <summary>Whether a snapshot, record or message consists of subscription ids, for <see cref="ReadNames"/>.</summary>
    public static bool ListsEntities(string manifest) =>
        manifest is ShardSnapshot or EntitiesStarted or EntitiesStopped or StartEntity;

    /// <exception cref="IOException">The content is not a list of names.</exception>
    public static IEnumerable<string> ReadNames(byte[] content)
    {
        using var reader = new BinaryReader(new MemoryStream(content));
        while (reader.BaseStream.Position < content.Length)
        {
            yield return reader.ReadByte() == NameTag ? reader.ReadString() : throw new IOException("The list is corrupt.");
        }
    }

    /// <summary>Serializes a list of shards or subscriptions, such as a snapshot. Akka's own types are internal.</summary>
    public static byte[] WriteNames(IEnumerable<string> names)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var name in names)
        {
            writer.Write(NameTag);
            // Like Protocol Buffers, BinaryWriter prefixes UTF-8 with its length as a varint.
            writer.Write(name);
        }

        return bytes.ToArray();
    }

    private static bool CanRead(int serializerId, string manifest, byte[] content)
    {
        try
        {
            return serializerId == SerializerId && Serializer.FromBinary(content, manifest) is not null;
        }
        catch (Exception e) when (e is IOException or InvalidOperationException or ArgumentException)
        {
            return false;
        }
    }
}
