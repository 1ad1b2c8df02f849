using Akka.Actor;
using Akka.Serialization;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>An Akka serializer for the formats in a <see cref="RecordTable"/>.</summary>
public abstract class RecordTableSerializer(ExtendedActorSystem system, int identifier, RecordTable table)
    : SerializerWithStringManifest(system)
{
    public override int Identifier => identifier;

    public override string Manifest(object o) => table.ManifestOf(o);

    public override byte[] ToBinary(object obj) => table.Write(obj);

    public override object FromBinary(byte[] bytes, string manifest) => table.Read(bytes, manifest);
}

/// <summary>Serializes journal records and snapshots.</summary>
public sealed class JournalSerializer(ExtendedActorSystem system)
    : RecordTableSerializer(system, Number, JournalRecords.Table)
{
    /// <summary>The serializer id. It is stored with every record, so it must not change.</summary>
    public const int Number = 8402;
}
