using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Sends one POST and returns its result. Endpoint, network and DNS errors are results, not exceptions.</summary>
public interface IWebhookPoster
{
    /// <summary>POSTs <paramref name="request"/>. The configured timeout covers the whole attempt.</summary>
    /// <param name="request">The request to send.</param>
    /// <param name="cancellation">Cancelled only at shutdown, which leaves the outcome unknown.</param>
    Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation);

    /// <summary>Closes the connections that use the subscription's own client certificate or trusted CA, if any.</summary>
    void CloseConnections(string subscriptionId)
    {
    }
}

/// <summary>The input of one POST.</summary>
/// <param name="CallbackUrl">The URL from <paramref name="Settings"/>, parsed once and reused across POSTs.</param>
/// <param name="Settings">Headers, secrets and transformation.</param>
/// <param name="WebhookId">The <c>webhook-id</c> header, which is the same for every attempt of an event.</param>
/// <param name="Payload">The event's JSON, before any transformation.</param>
/// <param name="IsTest">Whether to add <c>webhook-test: true</c>.</param>
public sealed record PostRequest(
    Uri CallbackUrl, SubscriptionSettings Settings, string WebhookId, ReadOnlyMemory<byte> Payload, bool IsTest)
{
    /// <summary>Used in traces, by <c>event_uuid()</c>, and to find the subscription's own connections.</summary>
    public string SubscriptionId { get; init; } = "";

    /// <summary>The <c>webhook-sequence</c> header: the event's sequence number, or 0 for a test.</summary>
    public long Number { get; init; }

    /// <summary>The <c>webhook-complete-until</c> header. See <see cref="SubscriptionState.CompleteUntil"/>.</summary>
    public long CompleteUntil { get; init; }

    /// <summary>
    /// The <c>traceparent</c> header, if any. Initially the span that accepted the event; replaced by the attempt's span.
    /// </summary>
    public string? TraceParent { get; init; }

    /// <summary>Whether this is known to be the event's first attempt, which joins the trace that accepted the event.</summary>
    public bool IsFirst { get; init; } = true;

    /// <summary>How far in the past <c>webhook-timestamp</c> is. Only endpoint checks backdate a request.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>Whether to forge the <c>Authorization</c> value for an endpoint check. Its scheme is kept.</summary>
    public bool HasWrongAuthorization { get; init; }

    /// <summary>Whether to also sign with a secret that the receiver does not know yet, as after a rotation.</summary>
    public bool HasUnknownSignature { get; init; }

    /// <summary>Whether an endpoint check leaves out the client certificate. The token request still presents it.</summary>
    public bool OmitsClientCertificate { get; init; }

    /// <summary>The subscription's cache. A test has none, so that it shows whether the secrets can be decrypted.</summary>
    public SecretCache? SecretCache { get; init; }

    /// <summary>The payload with its own type's expressions.</summary>
    internal SelectedEvent Event => Settings.Selection.Prepare(SubscriptionId, Payload);

    /// <summary>The result of the event's transformation, which <see cref="PostQueue"/> adds.</summary>
    internal TransformedPayload? Transformed { get; init; }

    /// <summary>Set once <see cref="Settings"/> has plaintext.</summary>
    internal DecryptedSettings? Decrypted { get; private init; }

    internal bool HasClientCertificate => Settings.Tls?.ClientCertificate is not null && !OmitsClientCertificate;

    internal PostRequest With(DecryptedSettings decrypted) => this with { Settings = decrypted.Plaintext, Decrypted = decrypted };
}
