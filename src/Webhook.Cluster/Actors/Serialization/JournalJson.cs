using System.Text.Json.Serialization;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>The JSON header of a record with one event. The payload follows it.</summary>
internal sealed record EventHeader(
    string EventId, DateTimeOffset At, string? TraceParent = null, int? NearlyFullOf = null, DateTimeOffset? AcceptedAt = null,
    long? Number = null, bool? FilterError = null, bool? FilterUndecided = null, bool? FilterPass = null);

/// <summary>The JSON header of a record with one event and the deliveries that preceded it.</summary>
internal sealed record EventAfterDeliveriesHeader(
    string EventId, DateTimeOffset At, EventsDelivered Delivered, string? TraceParent = null, int? NearlyFullOf = null);

/// <summary>The JSON header of a batch of accepted events. Their payloads follow it, in order.</summary>
internal sealed record EventsAcceptedHeader(
    IReadOnlyList<AcceptedHeader> Events, DateTimeOffset At, EventsDelivered? Delivered = null);

/// <summary>The JSON header of a record of summaries. The encoded summaries follow it.</summary>
/// <param name="Count">The number of summaries.</param>
/// <param name="At">The time of the first record that the summaries replace.</param>
/// <param name="HasFiltered">True if each summary ends with a byte that says whether its event was filtered.</param>
internal sealed record EventsSummarizedHeader(int Count, DateTimeOffset At, bool? HasFiltered = null);

/// <summary>One event in an <see cref="EventsAcceptedHeader"/>.</summary>
/// <param name="EventId">The event id.</param>
/// <param name="Bytes">The size of the payload.</param>
/// <param name="TraceParent">The span that accepted the event, if it was traced.</param>
/// <param name="NearlyFullOf">The queue limit, if this event made the queue nearly full.</param>
/// <param name="Number">The sequence number; null if it directly follows that of the previous event.</param>
/// <param name="Filtered">True if a filter left the event out; otherwise null.</param>
/// <param name="FilterError">True if the filter gave an error; otherwise null.</param>
/// <param name="FilterUndecided">True if the filter gave null; otherwise null.</param>
/// <param name="LearnerHash">See <see cref="EventAccepted.Learner"/>.</param>
internal sealed record AcceptedHeader(
    string EventId, int Bytes, string? TraceParent = null, int? NearlyFullOf = null, long? Number = null, bool? Filtered = null,
    bool? FilterError = null, bool? FilterUndecided = null, LearnerHash? LearnerHash = null);

/// <summary>Source-generated JSON for journal records, so that no type name is ever read from stored bytes.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    UseStringEnumConverter = true,
    Converters = [typeof(ExpressionsConverter)])]
[JsonSerializable(typeof(SubscriptionCreated))]
[JsonSerializable(typeof(SubscriptionRecreated))]
[JsonSerializable(typeof(SettingsChanged))]
[JsonSerializable(typeof(SubscriptionCancelled))]
[JsonSerializable(typeof(SubscriptionPaused))]
[JsonSerializable(typeof(SubscriptionResumed))]
[JsonSerializable(typeof(CustomerPauseBegan))]
[JsonSerializable(typeof(CustomerPauseEnded))]
[JsonSerializable(typeof(EventHeader))]
[JsonSerializable(typeof(EventAfterDeliveriesHeader))]
[JsonSerializable(typeof(EventsAcceptedHeader))]
[JsonSerializable(typeof(EventsDelivered))]
[JsonSerializable(typeof(EventRefused))]
[JsonSerializable(typeof(TransformationFailed))]
[JsonSerializable(typeof(AttemptFailed))]
[JsonSerializable(typeof(EventDropped))]
[JsonSerializable(typeof(EventsErased))]
[JsonSerializable(typeof(EventsNumbered))]
[JsonSerializable(typeof(EventsSummarizedHeader))]
[JsonSerializable(typeof(OperatorsNotified))]
[JsonSerializable(typeof(SnapshotHeader))]
internal sealed partial class JournalJson : JsonSerializerContext;
