namespace Webhook.Domain;

/// <summary>The schedule by which a suspended subscription is still retried.</summary>
/// <param name="Since">When the subscription was suspended.</param>
/// <param name="Wait">The wait for the next late retry; null once the last one has failed.</param>
/// <param name="EndedAt">When the last late retry failed; null until then.</param>
public sealed record LateRetries(DateTimeOffset Since, Backoff? Wait = null, DateTimeOffset? EndedAt = null);
