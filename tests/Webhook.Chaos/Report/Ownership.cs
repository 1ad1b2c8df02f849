using Webhook.Chaos.Endpoints;

namespace Webhook.Chaos.Report;

/// <summary>
/// Checks that one node at a time POSTs a subscription's events, whichever fault might explain the duplicates. A hand-off changes
/// the sending node once, but with two owners it keeps changing.
/// </summary>
internal static class Ownership
{
    /// <summary>Two owners cause this many changes with three requests each.</summary>
    private const int MinChanges = 5;

    /// <summary>Requests can interleave during a hand-off, so the changes must occur in this many distinct seconds.</summary>
    private const int MinSeconds = 3;

    /// <summary>Covers three retries, so that a subscription that only retries is checked too.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(20);

    /// <summary>Describes each subscription's first overlap.</summary>
    public static IEnumerable<string> FindOverlaps(IEnumerable<Arrival> arrivals) =>
        arrivals.GroupBy(a => a.Subscription).Select(FindOverlap).OfType<string>();

    private static string? FindOverlap(IGrouping<string, Arrival> requests)
    {
        // The time of sending counts, because a cut or a frozen node can delay a request.
        var ordered = requests.OrderBy(a => a.SentAt).ThenBy(a => a.At).ToList();
        var changes = ordered.Where((request, i) => i > 0 && request.Caller != ordered[i - 1].Caller).ToList();
        foreach (var (index, first) in changes.Index())
        {
            var near = changes.Skip(index).TakeWhile(a => a.SentAt - first.SentAt <= Window).ToList();
            if (near.Count >= MinChanges && near.DistinctBy(a => a.SentAt).Count() >= MinSeconds)
            {
                var nodes = string.Join(" and ", near.Select(a => a.Caller).Distinct());
                return $"{requests.Key} ({nodes}, from {first.SentAt:u})";
            }
        }

        return null;
    }
}
