using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>What the customer configured; already checked.</summary>
/// <param name="CallbackUrl">Absolute URL, as written.</param>
/// <param name="Authorization">Value of the <c>Authorization</c> header, byte for byte; null for none.</param>
/// <param name="MaxInFlight">1 keeps the order; with 2–32, only the events of each learner keep it.</param>
/// <param name="SigningSecret"><c>whsec_…</c>, or null for no signature.</param>
/// <param name="PreviousSecret">The secret that <paramref name="SigningSecret"/> replaced.</param>
/// <param name="PreviousSecretUntil">Until when <paramref name="PreviousSecret"/> still signs, UTC.</param>
public sealed record SubscriptionSettings(
    string CallbackUrl,
    Secret? Authorization,
    int MaxInFlight,
    Secret? SigningSecret,
    Secret? PreviousSecret,
    DateTimeOffset? PreviousSecretUntil)
{
    /// <summary>Further headers of each POST; null for none.</summary>
    public HeaderCollection? Headers { get; init; }

    /// <summary>JMESPath expression that makes the body of each POST out of the payload; null sends the payload.</summary>
    public string? Transformation { get; init; }

    /// <summary>E-mail address that is told when data stops and flows again; null for none.</summary>
    public string? ContactEmail { get; init; }

    /// <summary>As whom tokens for the <c>Authorization</c> header are fetched; null for a fixed value, or none.</summary>
    [JsonPropertyName("oauth")]
    public OAuthClient? OAuth { get; init; }

    /// <summary>Host of the callback URL; empty where a record holds something that is no URL.</summary>
    [JsonIgnore]
    public string Host => Uri.TryCreate(CallbackUrl, UriKind.Absolute, out var url) ? url.Host : "";

    /// <summary>The secrets that sign a POST at <paramref name="now"/>, newest first.</summary>
    public IReadOnlyList<Secret> SecretsAt(DateTimeOffset now) =>
        SigningSecret is null ? []
        : PreviousSecret is not null && now < PreviousSecretUntil ? [SigningSecret, PreviousSecret]
        : [SigningSecret];

    /// <summary>Until when the secret before the present one signs too, UTC; null when it does not.</summary>
    public DateTimeOffset? OverlapAt(DateTimeOffset now) => SecretsAt(now).Count > 1 ? PreviousSecretUntil : null;

    /// <summary>The same with other secrets.</summary>
    public SubscriptionSettings SelectSecrets(Func<Secret, Secret> select) => this with
    {
        Authorization = Authorization is null ? null : select(Authorization),
        SigningSecret = SigningSecret is null ? null : select(SigningSecret),
        PreviousSecret = PreviousSecret is null ? null : select(PreviousSecret),
        Headers = Headers?.Select((_, value) => select(value)),
        OAuth = OAuth is null ? null : OAuth with { ClientSecret = select(OAuth.ClientSecret) },
    };

    /// <summary>Whether going to <paramref name="other"/> changes how a POST is made, and so deserves a fresh try.</summary>
    public bool DiffersForEndpoint(SubscriptionSettings other) =>
        CallbackUrl != other.CallbackUrl || Authorization != other.Authorization || SigningSecret != other.SigningSecret
        || !Equals(Headers, other.Headers) || Transformation != other.Transformation || OAuth != other.OAuth;
}
