using System.Text.Json.Serialization;
using Webhook.Messages;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Ingestion;

// compat: 0.4
/// <summary>A message that 0.4 gateways send to each other. Newer gateways only receive these.</summary>
public interface IPeerGatewayMessage;

/// <summary>Validated events, in order, for subscriptions on the receiving node. The sender gets the receipts.</summary>
public sealed record ForwardedEvents(EventBatch Batch) : IPeerGatewayMessage;

/// <summary>Announces that a 0.4 node is leaving. Newer gateways ignore it.</summary>
public sealed record StopForwarding : IPeerGatewayMessage
{
    public static readonly StopForwarding Instance = new();
}

internal static class PeerGatewayMessages
{
    public static readonly IReadOnlyList<RecordFormat> Formats =
    [
        RecordFormat.Of<ForwardedEvents, BatchHeader>(
            "er1",
            MessagesJson.Default.BatchHeader,
            r => EventBatch.Split(r.Batch),
            (h, payloads) => new ForwardedEvents(EventBatch.Join(h, payloads))),
        RecordFormat.Of("en1", PeerGatewayMessagesJson.Default.StopForwarding),
    ];
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    UseStringEnumConverter = true)]
[JsonSerializable(typeof(StopForwarding))]
internal sealed partial class PeerGatewayMessagesJson : JsonSerializerContext;
