using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Webhook.Messages.Serialization;

/// <summary>
/// The Akka serializer for messages between senders and nodes. A <see cref="LessonCompleted"/> is deserialized as a
/// <see cref="RenderedEvent"/>. Malformed input only ever throws
/// <see cref="System.Runtime.Serialization.SerializationException"/>.
/// </summary>
/// <param name="system">The actor system.</param>
public sealed class MessagesSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>The wire formats of all messages.</summary>
    public static readonly RecordTable Table = new(
        RecordFormat.Of<RenderedEvent, EventIds>(
            "lc1",
            MessagesJson.Default.EventIds,
            e => (new EventIds(e.SubscriptionId, e.EventId, e.TraceParent), e.Payload),
            // Copy the payload, so that a long-lived event does not keep the whole message in memory.
            (ids, payload) =>
                new RenderedEvent(ids.SubscriptionId, ids.EventId, payload.ToArray()) { TraceParent = ids.TraceParent }),
        RecordFormat.Of<EventBatch, BatchHeader>("lb1", MessagesJson.Default.BatchHeader, EventBatch.Split, EventBatch.Join),
        RecordFormat.Of("rb1", MessagesJson.Default.ReceiptLists, ReceiptBatch.Split, ReceiptBatch.Join),
        RecordFormat.Of("ra1", MessagesJson.Default.Accepted),
        RecordFormat.Of("rd1", MessagesJson.Default.Duplicate),
        RecordFormat.Of("rr1", MessagesJson.Default.Rejected));

    /// <summary>
    /// HOCON for both senders and nodes. It registers this serializer, and disables Akka's serializers that instantiate types
    /// named in a message.
    /// </summary>
    public static Config Config { get; } = ConfigurationFactory.ParseString($$"""
        akka.actor {
          serializers {
            webhook-messages = "{{TypeName<MessagesSerializer>()}}"
            json = "{{TypeName<RefusedJsonSerializer>()}}"
            daemon-create = "{{TypeName<RefusedDeploymentSerializer>()}}"
          }
          serialization-bindings {
            "{{TypeName<LessonCompleted>()}}" = webhook-messages
            "{{TypeName<RenderedEvent>()}}" = webhook-messages
            "{{TypeName<EventBatch>()}}" = webhook-messages
            "{{TypeName<Receipt>()}}" = webhook-messages
            "{{TypeName<ReceiptBatch>()}}" = webhook-messages
          }
        }
        """);

    /// <summary>The serializer id. It is part of the wire format and never changes.</summary>
    public override int Identifier => 8401;

    /// <inheritdoc />
    public override string Manifest(object o) => Table.ManifestOf(Rendered(o));

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) => Table.Write(Rendered(obj));

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, string manifest) => Table.Read(bytes, manifest);

    private static object Rendered(object message) =>
        message is LessonCompleted lesson ? LessonPayload.ToRendered(lesson) : message;

    private static string TypeName<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}
