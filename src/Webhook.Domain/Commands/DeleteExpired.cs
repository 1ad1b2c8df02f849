namespace Webhook.Domain.Commands;

/// <summary>Asks a subscription to delete expired payloads, and to reply when finished.</summary>
/// <param name="SubscriptionId">The subscription's id.</param>
/// <param name="EndedBefore">Payloads delivered or cancelled before this time have expired.</param>
public sealed record DeleteExpired(string SubscriptionId, DateTimeOffset EndedBefore) : ISubscriptionMessage<ExpiredDeleted>;

/// <summary>Confirms that expired or erased payloads were deleted.</summary>
public sealed record ExpiredDeleted(string SubscriptionId) : ISubscriptionReply;
