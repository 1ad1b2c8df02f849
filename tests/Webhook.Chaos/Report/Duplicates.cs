using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Faults;

namespace Webhook.Chaos.Report;

/// <summary>Finds repeated deliveries and their causes.</summary>
internal static class Duplicates
{
    /// <summary>How long a delivery can stay unrecorded: the coalescing window, a commit, and slack for a busy machine.</summary>
    public static readonly TimeSpan RecordingTime = TimeSpan.FromSeconds(2);

    /// <summary>How long a downed node can keep delivering: it exits within 10 s, and its actors take a while to stop.</summary>
    public static readonly TimeSpan ExitTime = TimeSpan.FromSeconds(15);

    public static IReadOnlyList<DuplicateDelivery> Find(Evidence evidence)
    {
        var found = new List<DuplicateDelivery>();
        var requests = evidence.Arrivals.ToLookup(a => a.Subscription);
        foreach (var deliveries in evidence.Arrivals.Where(a => a.Delivered).GroupBy(Reconciliation.KeyOf))
        {
            // Either the previous delivery was not recorded, or the repeat is an older request that the network delayed.
            var ordered = deliveries.OrderBy(a => a.At).ToList();
            foreach (var (previous, repeat) in ordered.Zip(ordered.Skip(1)))
            {
                var responded = previous.At + previous.Took;
                var readBy = ReadBy(previous, requests[previous.Subscription], evidence.Timeout);
                found.Add(new DuplicateDelivery(
                    previous,
                    FindFault(evidence.Faults, previous, responded, readBy) ?? FindDelayingCut(evidence.Faults, previous, repeat),
                    previous.Took >= evidence.Timeout || evidence.UnplannedTimeouts.Any(t => t.Event == deliveries.Key && t.IsNear(previous, evidence.Timeout)),
                    evidence.UnplannedExits.Any(e =>
                        e.Host == previous.Caller && responded >= e.At - ExitTime && responded <= e.At),
                    evidence.ShardRestarts.Any(restart => restart.Interrupted(previous.Subscription, responded, readBy))));
            }
        }

        return found;
    }

    /// <summary>A starved node can read a response seconds late, but it does so before its next request and within the timeout.</summary>
    private static DateTimeOffset ReadBy(Arrival delivery, IEnumerable<Arrival> requests, TimeSpan timeout) =>
        requests.Select(a => a.At).Where(at => at > delivery.At + delivery.Took).Append(delivery.At + timeout).Min();

    /// <summary>Returns the index of the last fault that affected the delivering node at that time, or null.</summary>
    private static int? FindFault(
        IReadOnlyList<FaultRecord> faults, Arrival delivery, DateTimeOffset responded, DateTimeOffset readBy)
    {
        for (var i = faults.Count - 1; i >= 0; i--)
        {
            if (faults[i].HitSenderOf(delivery)
                && readBy >= faults[i].Began - RecordingTime
                && responded <= faults[i].AffectsUntil + RecordingTime)
            {
                return i;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the index of the cut that delayed the repeat, or null. The kernel retransmits a request that timed out during a
    /// cut, even after its process has exited, so the request can arrive after another node has delivered the event.
    /// </summary>
    private static int? FindDelayingCut(IReadOnlyList<FaultRecord> faults, Arrival previous, Arrival repeat)
    {
        for (var i = 0; i < faults.Count; i++)
        {
            if (faults[i].Kind == FaultKind.Cut
                && faults[i].HitSenderOf(repeat)
                && repeat.SentAt <= previous.At
                && previous.At >= faults[i].Began
                && repeat.At <= faults[i].Ended + RecordingTime)
            {
                return i;
            }
        }

        return null;
    }
}
