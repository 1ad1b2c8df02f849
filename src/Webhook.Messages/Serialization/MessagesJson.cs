using System.Text.Json.Serialization;

namespace Webhook.Messages.Serialization;

/// <summary>The JSON header that precedes a single event's payload. Nodes that predate tracing ignore the trace parent.</summary>
internal sealed record EventIds(string SubscriptionId, string EventId, string? TraceParent = null);

/// <summary>The header of one event in a batch. <see cref="Length"/> is the size of its payload in bytes.</summary>
/// <remarks>
/// Has setters because it is deserialized for every event, and constructor binding boxes each argument and allocates an array.
/// </remarks>
internal sealed class BatchedEvent
{
    [JsonRequired]
    public string SubscriptionId { get; set; } = "";

    [JsonRequired]
    public string EventId { get; set; } = "";

    [JsonRequired]
    public int Length { get; set; }

    public string? TraceParent { get; set; }
}

/// <summary>The JSON header of a batch. The concatenated payloads follow it.</summary>
internal sealed record BatchHeader(IReadOnlyList<BatchedEvent> Events);

/// <summary>An accepted or duplicate receipt in a batch.</summary>
/// <remarks>Has setters for the same reason as <see cref="BatchedEvent"/>.</remarks>
internal sealed class BatchedReceipt
{
    [JsonRequired]
    public string SubscriptionId { get; set; } = "";

    [JsonRequired]
    public string EventId { get; set; } = "";
}

/// <summary>A rejection in a batch.</summary>
/// <remarks>Has setters for the same reason as <see cref="BatchedEvent"/>.</remarks>
internal sealed class BatchedRejection
{
    [JsonRequired]
    public RejectReason Reason { get; set; }

    public string? Field { get; set; }

    [JsonRequired]
    public string Detail { get; set; } = "";

    public TimeSpan? RetryAfter { get; set; }

    [JsonRequired]
    public string SubscriptionId { get; set; } = "";

    [JsonRequired]
    public string EventId { get; set; } = "";
}

/// <summary>A batch of receipts, grouped by type.</summary>
internal sealed record ReceiptLists(
    IReadOnlyList<BatchedReceipt> Accepted, IReadOnlyList<BatchedReceipt> Duplicate, IReadOnlyList<BatchedRejection> Rejected);

/// <summary>Source-generated JSON metadata for the messages. Type names are never read from the wire.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    UseStringEnumConverter = true)]
[JsonSerializable(typeof(EventIds))]
[JsonSerializable(typeof(BatchHeader))]
[JsonSerializable(typeof(ReceiptLists))]
[JsonSerializable(typeof(Accepted))]
[JsonSerializable(typeof(Duplicate))]
[JsonSerializable(typeof(Rejected))]
[JsonSerializable(typeof(CheckpointRequest))]
[JsonSerializable(typeof(CheckpointState))]
[JsonSerializable(typeof(CheckpointRejected))]
internal sealed partial class MessagesJson : JsonSerializerContext;
