using System.Text.Json;
using System.Text.Json.Serialization;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>An event with its payload and delivery attempts.</summary>
/// <param name="EventId">The event id.</param>
/// <param name="State"><c>undelivered</c>, <c>parked</c>, <c>delivered</c> or <c>filtered</c>.</param>
/// <param name="AcceptedAt">When the event was accepted (UTC).</param>
/// <param name="DeliveredAt">When the event was delivered (UTC), or null.</param>
/// <param name="Refusals">How many times the endpoint has refused the event since it was queued.</param>
/// <param name="NextDueAt">When a deferred event is next due (UTC), or null.</param>
/// <param name="Payload">The request body, before any transformation.</param>
/// <param name="Attempts">The delivery attempts, oldest first.</param>
/// <param name="Curl">
/// A curl command that posts the event to the subscription's current URL, which may not be the URL that received the event. It
/// has a placeholder for the <c>Authorization</c> value. Only a caller who may replay events gets it freshly signed.
/// </param>
internal sealed record EventDetail(
    string EventId,
    string State,
    DateTimeOffset AcceptedAt,
    DateTimeOffset? DeliveredAt,
    int Refusals,
    DateTimeOffset? NextDueAt,
    JsonElement Payload,
    IReadOnlyList<AttemptRecord> Attempts,
    string Curl)
{
    /// <summary>The event's <c>webhook-sequence</c>. Omitted if an earlier version delivered the event.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Number { get; init; }

    /// <summary>The event's type. Omitted for a lesson.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Type { get; init; }

    /// <summary>Set if the search for attempts reached its time limit, so that later attempts may be missing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AttemptsIncomplete { get; init; }

    /// <summary>The PowerShell equivalent of the curl command.</summary>
    [JsonPropertyName("powershell")]
    public string PowerShell { get; init; } = "";

    /// <summary>Set if the commands lack the subscription's signature, because the caller may not replay events.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SignatureOmitted { get; init; }

    /// <summary>A lesson's <c>completed_at</c> or another type's <c>timestamp</c>. Omitted for a notification.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? CompletedAt { get; init; }

    /// <summary>How late the event is, and why. Omitted if it was on time and no outage held it up.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EventDelay? Delay { get; init; }
}
