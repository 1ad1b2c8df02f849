using System.Text.Json.Serialization;

namespace Webhook.Domain.Commands;

/// <summary>Sends valid and forged test events to the endpoint.</summary>
public sealed record CheckEndpoint(string SubscriptionId)
    : SubscriptionCommand(SubscriptionId), ISubscriptionMessage<EndpointChecked>;

/// <summary>The result of an endpoint check.</summary>
/// <param name="Checks">The checks that apply to the subscription's credentials.</param>
/// <param name="Warning">Set only if the endpoint accepted a request that had no valid credential at all.</param>
public sealed record EndpointChecked(IReadOnlyList<CheckResult> Checks, string? Warning = null) : ISubscriptionReply
{
    /// <summary>Whether every check passed.</summary>
    public bool Passed => Checks.All(check => check.Passed);

    /// <summary>The selected types that were left out, which <c>passed</c> ignores. Omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<UncheckedType>? UncheckedTypes { get; init; }
}

/// <summary>A selected event type that a check did not send.</summary>
/// <param name="Type">The type's name.</param>
/// <param name="Reason">Why it was left out.</param>
public sealed record UncheckedType(string Type, string Reason)
{
    /// <summary>Returns a line for each reason, which names its types.</summary>
    internal static IEnumerable<string> Describe(IEnumerable<UncheckedType> types) =>
        types.GroupBy(type => type.Reason, type => type.Type)
            .Select(same => $"Not checked: {string.Join(", ", same)}. {same.Key}");
}

/// <summary>The result of one check.</summary>
/// <param name="Name">
/// <c>minimal_event</c>, <c>large_event</c>, <c>escaped_text</c>, <c>event_type</c>, <c>duplicate_event</c>,
/// <c>several_signatures</c>, <c>missing_authorization</c>, <c>wrong_authorization</c>, <c>wrong_signature</c>,
/// <c>missing_signature</c>, <c>old_timestamp</c>, <c>missing_client_certificate</c> or <c>missing_credentials</c>. More may be
/// added.
/// </param>
/// <param name="Description">What the endpoint is expected to do.</param>
/// <param name="Passed">Whether the endpoint behaved as expected. False if the check was inconclusive.</param>
/// <param name="Inconclusive">Whether the request was not sent, or its outcome proves nothing.</param>
/// <param name="Status">The HTTP status code; null if there was no response.</param>
/// <param name="Advice">What to change; null if nothing needs changing.</param>
public sealed record CheckResult(
    string Name, string Description, bool Passed, bool Inconclusive, int? Status = null, string? Advice = null)
{
    /// <summary>The event type that the check is about. Omitted for lessons, and for checks that concern no type.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Type { get; init; }
}
