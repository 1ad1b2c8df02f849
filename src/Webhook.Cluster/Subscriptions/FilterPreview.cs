using Webhook.Cluster.Subscriptions.History;
using Webhook.Delivery.Transformations;

namespace Webhook.Cluster.Subscriptions;

/// <summary>What a filter would do with a subscription's recent events.</summary>
/// <param name="Sent">The events that would be delivered.</param>
/// <param name="LeftOut">The events for which the filter is false.</param>
/// <param name="Undecided">How many of <paramref name="Sent"/> are delivered only because the result is null.</param>
/// <param name="Errors">An error for each of <paramref name="Sent"/> that is delivered only because the filter fails.</param>
internal sealed record FilterPreview(
    IReadOnlyList<RecentEvent> Sent, IReadOnlyList<RecentEvent> LeftOut, int Undecided, IReadOnlyList<string> Errors)
{
    /// <summary>Applies <paramref name="expression"/>; an empty expression sends every event.</summary>
    public static FilterPreview Apply(string id, string expression, IReadOnlyList<RecentEvent> events)
    {
        var results = events
            .Select(e => (
                Event: e,
                Result: expression.Length == 0 ? new(true) : PayloadFilter.Evaluate(expression, e.Payload, e.EventId, id)))
            .ToList();
        var byOutcome = results.ToLookup(r => r.Result.LeavesOut, r => r.Event);
        return new FilterPreview(
            [.. byOutcome[false]], [.. byOutcome[true]], results.Count(r => r.Result is { Value: null, Error: null }),
            [.. results.Select(r => r.Result.Error).OfType<string>()]);
    }
}
