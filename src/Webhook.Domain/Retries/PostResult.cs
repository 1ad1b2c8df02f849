using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>The outcome of a delivery attempt.</summary>
public enum Outcome
{
    /// <summary>The endpoint returned 2xx.</summary>
    Delivered,

    /// <summary>The endpoint works, but does not accept this event.</summary>
    Refused,

    /// <summary>The endpoint is broken or unreachable.</summary>
    Failed,

    /// <summary>The payload transformation failed, so no request was sent.</summary>
    TransformationFailed,
}

/// <summary>The result of one POST.</summary>
/// <param name="Outcome">The outcome of this response or error alone, before any rule that considers other events.</param>
/// <param name="Status">The HTTP status code; null if there was no response.</param>
/// <param name="Error">The error message; null if the status code is the only information.</param>
/// <param name="Excerpt">Up to 256 bytes of the response body, with secrets redacted.</param>
/// <param name="RetryAfter">The uncapped <c>Retry-After</c> of a non-2xx response; otherwise null.</param>
/// <param name="TimedOut">Whether the request timed out.</param>
/// <param name="StartedAt">When the request started.</param>
/// <param name="Duration">How long the request took.</param>
public sealed record PostResult(
    Outcome Outcome,
    int? Status,
    string? Error,
    string Excerpt,
    TimeSpan? RetryAfter,
    bool TimedOut,
    DateTimeOffset StartedAt,
    TimeSpan Duration)
{
    /// <summary>The category of <see cref="Error"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ErrorKind ErrorKind { get; init; }

    /// <summary>Whether a connection was established (including TLS for HTTPS) and the request was sent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Reached { get; init; }

    /// <summary>Only for test deliveries: why the endpoint may lose events although it returned 2xx.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }

    /// <summary>Only for test deliveries: the request and the response.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HttpTranscript? Transcript { get; init; }

    /// <summary>Whether a firewall returned 2xx in place of the endpoint.</summary>
    [JsonIgnore]
    public bool IsChallenged => Outcome == Outcome.Failed && Status is >= 200 and < 300;

    [JsonIgnore]
    public DateTimeOffset EndedAt => StartedAt + Duration;
}
