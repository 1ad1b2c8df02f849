using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Faults;

namespace Webhook.Chaos.Report;

/// <summary>Measures the effects of each fault.</summary>
internal static class FaultFindings
{
    /// <summary>The most deliveries that a subscription buffers before it records them.</summary>
    private const int MaxUnrecorded = 64;

    /// <summary>A request that a process sent just before it died can arrive this much later.</summary>
    private static readonly TimeSpan TransitTime = TimeSpan.FromMilliseconds(200);

    public static FaultFinding Create(Evidence evidence, int index, IReadOnlyList<DuplicateDelivery> duplicates)
    {
        var fault = evidence.Faults[index];
        var deliveries = evidence.Arrivals.Where(a => a.Delivered).ToList();
        // An asynchronous failover also loses deliveries that were recorded.
        var maxUnrecorded = fault.LostRecords is null ? MaxUnrecorded : deliveries.Count;
        var repeated = duplicates.Where(d => d.Fault == index).Select(d => d.Event).ToHashSet();
        var inFlight = deliveries
            .Where(a => repeated.Contains(Reconciliation.KeyOf(a))
                || (fault.HitSenderOf(a)
                    && a.At + a.Took >= fault.Began - Duplicates.RecordingTime
                    && a.At <= fault.AffectsUntil))
            .GroupBy(a => a.Subscription)
            .Sum(s => Math.Min(s.DistinctBy(a => a.EventId).Count(), maxUnrecorded + Behaviours.MaxInFlight(s.Key)));
        var untouched = Reconciliation
            .FirstDeliveries(deliveries.Where(a => fault.Untouched.Contains(a.Subscription) && a.At <= fault.UntouchedDeadline))
            .ToList();
        return new FaultFinding(
            fault,
            duplicates.Count(d => d.Fault == index),
            inFlight,
            TimeToResume(fault, deliveries),
            untouched.Count(a => a.At > fault.Began + TransitTime && fault.Subscriptions.Contains(a.Subscription)),
            untouched.Max(a => (TimeSpan?)(a.At - fault.Began)),
            [.. fault.Untouched.Except(untouched.Select(a => a.Subscription))]);
    }

    /// <summary>
    /// The time until each affected subscription has delivered again. It is measured from the start of a fault that hits only
    /// nodes, and from the end of a database fault or an overlapping fault.
    /// </summary>
    private static TimeSpan? TimeToResume(FaultRecord fault, List<Arrival> deliveries)
    {
        var isFromStart = fault.Kind.HitsOnlyNodes();
        var (start, after) = isFromStart ? (fault.Began, fault.Began + TransitTime) : (fault.Ended, fault.Ended);
        // These endpoints never fail, so any gap is the cluster's.
        var reliable = fault.Subscriptions.Where(s => Behaviours.From(s) is Behaviour.Healthy or Behaviour.Wide or Behaviour.Slow).ToHashSet();
        return deliveries
            .Where(a => reliable.Contains(a.Subscription) && a.At > after)
            .GroupBy(a => a.Subscription)
            .Max(s => (TimeSpan?)(s.Min(a => a.At) - start));
    }
}
