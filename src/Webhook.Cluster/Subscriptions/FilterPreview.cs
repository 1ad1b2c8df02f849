using Webhook.Cluster.Subscriptions.History;
using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions;

/// <summary>What a filter would do with a subscription's recent events.</summary>
/// <param name="Sent">The events that would be delivered.</param>
/// <param name="LeftOut">The events for which the filter is false.</param>
/// <param name="Undecided">How many of <paramref name="Sent"/> are delivered only because the result is null.</param>
/// <param name="Errors">An error for each of <paramref name="Sent"/> that is delivered only because the filter fails.</param>
internal sealed record FilterPreview(
    IReadOnlyList<RecentEvent> Sent, IReadOnlyList<RecentEvent> LeftOut, int Undecided, IReadOnlyList<string> Errors)
{
    public static readonly FilterPreview None = new([], [], 0, []);

    /// <summary>Applies each event's own filter in <paramref name="selection"/>, which need not be saved.</summary>
    /// <remarks>Together, the events may cost as much as a transformation, so each takes a turn of its own.</remarks>
    public static async Task<FilterPreview> ApplyAsync(
        TransformationScheduler scheduler, string id, TypeSelection selection, IEnumerable<RecentEvent> events,
        CancellationToken cancellation)
    {
        var results = new List<(RecentEvent Event, FilterResult Result)>();
        foreach (var e in events)
        {
            var selected = selection.Prepare(id, e.Payload);
            var result = selected.Filter is not { } filter
                ? new FilterResult(true)
                : await scheduler.RunAsync(
                    id, EvaluationKind.Interactive, _ => PayloadFilter.Evaluate(filter, selected.Label(), e.EventId, id),
                    cancellation);
            results.Add((e, result));
        }

        var byOutcome = results.ToLookup(r => r.Result.LeavesOut, r => r.Event);
        return new FilterPreview(
            [.. byOutcome[false]], [.. byOutcome[true]], results.Count(r => r.Result is { Value: null, Error: null }),
            [.. results.Select(r => r.Result.Error).OfType<string>()]);
    }
}
