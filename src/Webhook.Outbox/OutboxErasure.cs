namespace Webhook.Outbox;

/// <summary>The result of <see cref="LessonOutbox.EraseAsync"/>.</summary>
/// <param name="Erased">The number of events deleted in all databases.</param>
/// <param name="Related">The events that an erasure by email address has left, because they may be another learner's.</param>
public sealed record OutboxErasure(int Erased, IReadOnlyList<RelatedOutboxEvent> Related);

/// <summary>An event that an erasure by email address has left.</summary>
/// <param name="SubscriptionId">The subscription id.</param>
/// <param name="EventId">The event id.</param>
/// <param name="UserId">
/// Null if the event has the address in its <c>data</c>; to delete it, erase the address with <c>withMentions</c>. Otherwise
/// the event has no address, and shares this <c>user.id</c> with an erased event of its subscription; to delete it, erase this
/// id in that subscription.
/// </param>
public sealed record RelatedOutboxEvent(string SubscriptionId, string EventId, string? UserId);
