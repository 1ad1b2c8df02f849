using System.Text.Json.Serialization;

namespace Webhook.Domain.Commands;

/// <summary>An event that an erasure by email address leaves, because it may be another learner's.</summary>
/// <param name="Subscription">The subscription id.</param>
/// <param name="EventId">The event id; empty if the event was rejected for an invalid id.</param>
/// <param name="At">When the event was accepted, rejected or dropped, in UTC.</param>
/// <param name="Path">The dashboard page that says more, relative to the node's URL.</param>
public sealed record RelatedEvent(string Subscription, string EventId, DateTimeOffset At, string Path)
{
    /// <summary>
    /// <c>mention</c>: a string in the event's <c>data</c> has the address. <c>same_user_id</c>: the event has no address, but
    /// another event of this subscription has both the address and this event's <c>user.id</c>.
    /// </summary>
    public string Relation => RelationOf(UserId);

    /// <summary>The <c>user.id</c> that the events share; null for a mention.</summary>
    public string? UserId { get; init; }

    /// <summary>How to erase the event. The wording may change.</summary>
    public string Advice => UserId is null
        ? "To erase this event, erase the email address with with_mentions."
        : "To erase this event, pass its user_id as the erasure's id, together with its subscription.";

    /// <summary>True if the payload is deleted, and only a short hash identifies the <c>user.id</c>.</summary>
    public bool Probable { get; init; }

    /// <summary>The event's type. Omitted for a lesson, and if no payload is stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Type { get; init; }

    /// <summary>Pages can repeat an event, and its records can give different times.</summary>
    internal (string Subscription, string EventId) Key => (Subscription, EventId);

    internal static string RelationOf(string? userId) => userId is null ? "mention" : "same_user_id";
}
