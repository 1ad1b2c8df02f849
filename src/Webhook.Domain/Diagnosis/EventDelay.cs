using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>How long a result took to reach the endpoint, and why. The wording may change.</summary>
/// <param name="Late">
/// True if five minutes or more passed between the event's acceptance and its first delivery, or have passed without a delivery.
/// The time before the acceptance does not count, because senders also send past results on purpose. Null if the event was
/// filtered, or if its first delivery is not known.
/// </param>
public sealed record EventDelay(bool? Late)
{
    /// <summary>A label for lists, such as <c>3 days late</c>. Omitted unless the event was delivered after a delay.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Summary { get; init; }

    /// <summary>The whole delay, and its causes as far as they are recorded. Omitted in a subscription's event list.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Explanation { get; init; }

    /// <summary>What the explanation adds on a page that shows the summary and the event's times; empty if nothing.</summary>
    internal string Details { get; init; } = "";

    /// <summary>Whether a part of the delay has no recorded cause, as after a pause.</summary>
    internal bool HasUnknownCause { get; init; }
}
