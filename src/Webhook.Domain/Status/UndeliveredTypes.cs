using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>The event types that a subscription's problems concern, unless they concern all of its selected types.</summary>
public sealed record UndeliveredTypes
{
    /// <summary>The types that have failed since the last delivery, if the response can be about the event.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Failing { get; init; }

    /// <summary>The types of the deferred events.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Deferred { get; init; }

    /// <summary>The types of the parked events.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Parked { get; init; }

    /// <summary>Null if there is no type to name.</summary>
    internal static UndeliveredTypes? From(SubscriptionState state)
    {
        var selection = state.Settings!.Selection;
        if (!selection.SelectsOthers)
        {
            return null;
        }

        var held = state.Held;
        var failures = Enumerable.Reverse(state.Attempts).TakeWhile(attempt => attempt.Outcome != Outcome.Delivered)
            .Where(attempt => attempt.Outcome != Outcome.TransformationFailed)
            .Select(attempt => held.Find(attempt.EventId)).OfType<QueuedEvent>();
        var last = SubscriptionViews.LastFailure(state);
        var found = new UndeliveredTypes
        {
            Failing = MayConcernType(last?.Status, last?.ErrorKind) ? List(failures) : null,
            Deferred = List(held.Deferred.Select(deferred => held.Queued[deferred.Position])),
            Parked = List(held.Parked.Values),
        };
        return found is { Failing: null, Deferred: null, Parked: null } ? null : found;

        List<string>? List(IEnumerable<QueuedEvent> events)
        {
            var types = events.CountBy(e => selection.Prepare("", e.Payload).Type).OrderByDescending(type => type.Value)
                .Select(type => type.Key).ToList();
            return types.Count == 0 || selection.Types.All(types.Contains) ? null : [.. types.Take(EventTypeList.MaxTypes)];
        }
    }

    /// <summary>
    /// Whether the endpoint's own code can have refused the event or failed on it. An outage, a redirect or wrong credentials
    /// affect every type.
    /// </summary>
    internal static bool MayConcernType(int? status, ErrorKind? kind) =>
        kind == ErrorKind.Other && status is { } code && (code == 500 || AttemptRules.Classify(code) == Outcome.Refused);

    /// <summary>The types in the order of their problems, worst first. Within a problem, the most frequent is first.</summary>
    internal IEnumerable<string> ListAll() => [.. Failing ?? [], .. Parked ?? [], .. Deferred ?? []];

    /// <summary>The words that follow "events" in a message, with a leading space; empty if there are no types.</summary>
    internal static string Qualify(IReadOnlyList<string>? types) =>
        types is null ? "" : $" of {(types.Count == 1 ? "type" : "the types")} {EventTypeList.Describe(types)}";
}
