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
        RecordFormat.Of("rr1", MessagesJson.Default.Rejected),
        RecordFormat.Of("kq1", MessagesJson.Default.CheckpointRequest),
        RecordFormat.Of("ks1", MessagesJson.Default.CheckpointState),
        RecordFormat.Of("kr1", MessagesJson.Default.CheckpointRejected));

    /// <summary>
    /// HOCON for a service's own actor system. It registers this serializer for the events and receipts of this package, and
    /// leaves all other serializers as they are.
    /// </summary>
    public static Config BindingsConfig { get; } = ConfigurationFactory.ParseString(BindingsHocon);

    /// <summary>
    /// HOCON for an actor system that exchanges only this package's messages. It contains <see cref="BindingsConfig"/>, and
    /// disables Akka's serializers that instantiate types named in a message.
    /// </summary>
    /// <remarks>
    /// <b>Warning:</b> do not add this to an actor system that has messages of its own. It disables the default JSON serializer
    /// and remote deployment, so remote messages are dropped and persistent actors fail to recover. Use
    /// <see cref="BindingsConfig"/> instead.
    /// </remarks>
    public static Config Config { get; } = ConfigurationFactory.ParseString($$"""
        {{BindingsHocon}}
        akka.actor.serializers.json = "{{TypeName<RefusedJsonSerializer>()}}"
        akka.actor.serializers.daemon-create = "{{TypeName<RefusedDeploymentSerializer>()}}"
        """);

    /// <summary>The serializer id. It is part of the wire format and never changes.</summary>
    public override int Identifier => 8401;

    private static string BindingsHocon => $$"""
        akka.actor {
          serializers.webhook-messages = "{{TypeName<MessagesSerializer>()}}"
          serialization-bindings {
            "{{TypeName<LessonCompleted>()}}" = webhook-messages
            "{{TypeName<RenderedEvent>()}}" = webhook-messages
            "{{TypeName<EventBatch>()}}" = webhook-messages
            "{{TypeName<Receipt>()}}" = webhook-messages
            "{{TypeName<ReceiptBatch>()}}" = webhook-messages
            "{{TypeName<ICheckpointMessage>()}}" = webhook-messages
          }
        }
        """;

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
