using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Ingestion;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Hosting;

/// <summary>Binds the types of records and messages to their serializers.</summary>
public static class SerializationSetup
{
    /// <summary>Adds the serializers of the journal and of the messages between nodes.</summary>
    public static AkkaConfigurationBuilder WithWebhookSerializers(this AkkaConfigurationBuilder builder, WebhookMeter meter) =>
        builder
            .WithCustomSerializer(
                "webhook-journal",
                [typeof(SubscriptionEvent), typeof(SubscriptionSnapshot)],
                system => new JournalSerializer(system))
            .WithCustomSerializer(
                "webhook-cluster",
                [
                    typeof(ISubscriptionMessage),
                    typeof(ISubscriptionReply),
                    typeof(IPeerGatewayMessage),
                    typeof(INodeReportMessage),
                    typeof(HandOff),
                    typeof(StopPassivated),
                ],
                system => new ClusterSerializer(system, meter));
}

/// <summary>For what nodes of the cluster send each other.</summary>
/// <param name="system">The actor system.</param>
/// <param name="meter">Counts the events that go to another node.</param>
public sealed class ClusterSerializer(ExtendedActorSystem system, WebhookMeter meter)
    : RecordTableSerializer(system, 8403, ClusterRecords.Table)
{
    /// <inheritdoc />
    public override byte[] ToBinary(object obj)
    {
        if (obj is AcceptEvent)
        {
            meter.Relayed();
        }

        return base.ToBinary(obj);
    }
}

/// <summary>Every message that nodes send each other. Each feature names its own.</summary>
public static class ClusterRecords
{
    /// <summary>The table.</summary>
    public static readonly RecordTable Table = new([
        .. SubscriptionMessages.Formats, .. PeerGatewayMessages.Formats, .. NodeReportMessages.Formats,
    ]);
}
