using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>The outcomes of an attempt.</summary>
public enum Outcome
{
    /// <summary>The endpoint answered 2xx.</summary>
    Delivered,

    /// <summary>The endpoint is well and dislikes this event.</summary>
    Refused,

    /// <summary>Everything else: the endpoint, or the way to it, is not well.</summary>
    Failed,

    /// <summary>
    /// The customer's transformation made nothing of the payload, so nothing was sent. It tells nothing of the endpoint.
    /// </summary>
    TransformationFailed,
}

/// <summary>How one POST ended.</summary>
/// <param name="Outcome">The outcome by status or error alone, before any rule that looks at other events.</param>
/// <param name="Status">The HTTP status, or null when none arrived.</param>
/// <param name="Error">What went wrong, in sentences for people; null when the status says it all.</param>
/// <param name="Excerpt">At most 256 bytes of the response body as text, secrets struck out.</param>
/// <param name="RetryAfter">What an answer that is not 2xx asked for, not capped; null otherwise.</param>
/// <param name="TimedOut">Whether the deadline ended it.</param>
/// <param name="StartedAt">When the POST began, UTC.</param>
/// <param name="Duration">From its start to its end.</param>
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
    /// <summary>What kind of error <see cref="Error"/> tells of.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ErrorKind ErrorKind { get; init; }

    /// <summary>
    /// Whether the endpoint was reached: a connection to it stood, with TLS if the URL is https, and the request went out.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Reached { get; init; }

    /// <summary>Why an event may be lost though the endpoint answered 2xx, in sentences; only of a test.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }

    /// <summary>What was sent and what came back; only of a test.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HttpTranscript? Transcript { get; init; }

    /// <summary>When the POST ended, UTC.</summary>
    [JsonIgnore]
    public DateTimeOffset EndedAt => StartedAt + Duration;
}
