using Webhook.Chaos.Endpoints;

namespace Webhook.Chaos.Report;

/// <summary>Checks that one node at a time POSTs a subscription's events, whichever fault might explain the duplicates.</summary>
internal static class Ownership
{
    /// <summary>Two nodes can both POST in the second of a hand-off, but not in this many consecutive seconds.</summary>
    private const int OverlapSeconds = 3;

    /// <summary>Describes each subscription's first overlap.</summary>
    public static IEnumerable<string> FindOverlaps(IEnumerable<Arrival> arrivals)
    {
        foreach (var requests in arrivals.GroupBy(a => a.Subscription))
        {
            // The time of sending counts, because a cut or a frozen node can delay a request.
            var nodesBySecond = requests.OrderBy(a => a.SentAt).ToLookup(a => a.SentAt, a => a.Caller);
            var overlap = nodesBySecond.FirstOrDefault(second => OverlapStartsAt(second.Key, nodesBySecond));
            if (overlap is not null)
            {
                yield return $"{requests.Key} ({string.Join(" and ", overlap.Distinct())}, from {overlap.Key:u})";
            }
        }
    }

    private static bool OverlapStartsAt(DateTimeOffset start, ILookup<DateTimeOffset, string> nodesBySecond) =>
        Enumerable.Range(0, OverlapSeconds).All(offset => nodesBySecond[start.AddSeconds(offset)].Distinct().Count() > 1);
}
