using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;

namespace Webhook.Persistence.Journal;

/// <summary>A row of the <c>journal</c> table.</summary>
/// <param name="PersistenceId">The actor that owns the record.</param>
/// <param name="SequenceNumber">The record's position in that actor's journal.</param>
/// <param name="Created">When the record was written, in UTC ticks.</param>
/// <param name="Message">The serialized event.</param>
/// <param name="Manifest">The serializer manifest.</param>
/// <param name="Identifier">The serializer id.</param>
/// <param name="Writer">Identifies the actor incarnation that wrote the record.</param>
internal sealed record SerializedRecord(
    string PersistenceId, long SequenceNumber, long Created, byte[] Message, string Manifest, int Identifier, string Writer)
{
    public static SerializedRecord Serialize(IPersistentRepresentation record, long created, Serialization serialization)
    {
        var serializer = serialization.FindSerializerForType(record.Payload.GetType());
        return new SerializedRecord(
            record.PersistenceId, record.SequenceNr, created, serializer.ToBinary(record.Payload),
            Serialization.ManifestFor(serializer, record.Payload), serializer.Identifier, record.WriterGuid);
    }

    public IPersistentRepresentation Read(Serialization serialization) =>
        new Persistent(
            serialization.Deserialize(Message, Identifier, Manifest), SequenceNumber, PersistenceId, Manifest, isDeleted: false,
            ActorRefs.NoSender, Writer, Created);
}

/// <summary>The unique key of a journal record.</summary>
internal readonly record struct RecordKey(string PersistenceId, long SequenceNumber);

/// <summary>
/// A record was not written because its predecessor is missing from the database. This happens after a failover to a lagging
/// standby.
/// </summary>
public sealed class MissingRecordException() : InvalidOperationException("The previous journal record is missing.");
