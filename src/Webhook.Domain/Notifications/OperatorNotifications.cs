using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Webhook.Domain.Notifications;

/// <summary>A subscription's pending operator notifications, and the state that prevents repeats.</summary>
/// <param name="Waiting">Notifications that are not acknowledged yet, oldest first.</param>
/// <param name="Outage">The current outage; null if there was no suspension since the last delivery.</param>
/// <param name="NearlyFullOf">
/// The event limit when the queue was reported as nearly full; null once the queue has drained.
/// </param>
/// <param name="OperatorsSince">
/// Only for the operators' own subscription: its creation time. Notifications about earlier changes are rejected.
/// </param>
public sealed record OperatorNotifications(
    ImmutableArray<OperatorNotification> Waiting, Outage? Outage = null, int? NearlyFullOf = null,
    DateTimeOffset? OperatorsSince = null)
{
    /// <summary>The empty state, shared by all subscriptions without notifications.</summary>
    public static readonly OperatorNotifications None = new([]);

    /// <summary>Whether this instance is equivalent to <see cref="None"/>.</summary>
    [JsonIgnore]
    public bool IsNone => Waiting.IsEmpty && Outage is null && NearlyFullOf is null && OperatorsSince is null;
}
