using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Makes one POST and says how it ended. Never throws for what an endpoint, a network or a name server does.</summary>
public interface IWebhookPoster
{
    /// <summary>POSTs <paramref name="request"/> within the configured deadline for the whole exchange.</summary>
    /// <param name="request">What to send and where.</param>
    /// <param name="cancellation">Cancelled only when the process gives up waiting (shutdown); the outcome is then
    /// unknown.</param>
    Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation);
}

/// <summary>All that one POST needs.</summary>
/// <param name="CallbackUrl">The URL of <paramref name="Settings"/>, read once for many POSTs.</param>
/// <param name="Settings">Headers, secrets and transformation.</param>
/// <param name="WebhookId">Value of <c>webhook-id</c>: the same for every attempt of an event.</param>
/// <param name="Payload">The body, sent untouched unless there is a transformation.</param>
/// <param name="IsTest">Whether <c>webhook-test: true</c> is added.</param>
public sealed record PostRequest(
    Uri CallbackUrl, SubscriptionSettings Settings, string WebhookId, ReadOnlyMemory<byte> Payload, bool IsTest)
{
    /// <summary>Whose event it is, for traces and <c>event_uuid()</c>.</summary>
    public string SubscriptionId { get; init; } = "";

    /// <summary>Value of <c>webhook-sequence</c>: the event's number; 0 in a test, which is no event.</summary>
    public long Number { get; init; }

    /// <summary>Value of <c>webhook-complete-until</c>, see <see cref="SubscriptionState.CompleteUntil"/>.</summary>
    public long CompleteUntil { get; init; }

    /// <summary>
    /// Value of <c>traceparent</c>: the span that accepted the event, and then that of the attempt; null for none.
    /// </summary>
    public string? TraceParent { get; init; }

    /// <summary>
    /// Whether no attempt of the event can have failed before, so that this one belongs to the trace of its acceptance.
    /// </summary>
    public bool IsFirst { get; init; } = true;
}
