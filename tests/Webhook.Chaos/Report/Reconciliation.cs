using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Ledger;

namespace Webhook.Chaos.Report;

/// <summary>Compares the senders' logs with the endpoints' logs.</summary>
internal static class Reconciliation
{
    public static Findings Reconcile(Evidence evidence)
    {
        var committed = evidence.Ledger.Where(e => e.Result == LedgerEntry.Committed).Select(KeyOf).ToHashSet();
        var accepted = evidence.Ledger.Where(e => e.Accepted).Select(KeyOf).ToHashSet();
        var fromEmptyDatabase = evidence.Ledger.Where(e => e.Failed && evidence.Faults.Any(f => FailoverRules.IsFromEmptyDatabase(f, e))).ToList();
        var failures = evidence.Ledger.Where(e => e.Failed).Except(fromEmptyDatabase).ToList();
        // An outbox must resend what an empty database rejected.
        var rejected = failures.Concat(fromEmptyDatabase.Where(e => Behaviours.IsDirect(e.Subscription))).Select(KeyOf).Except(accepted);
        var delivered = FirstDeliveries(evidence.Arrivals).ToDictionary(KeyOf, a => a.At);
        var parked = evidence.Held.Where(h => h.Parked).Select(h => new EventKey(h.Subscription, h.EventId)).ToHashSet();
        var queued = evidence.Held.Where(h => !h.Parked).Select(h => new EventKey(h.Subscription, h.EventId)).ToHashSet();
        var refusals = evidence.Arrivals.Where(a => a.Refused).CountBy(KeyOf).ToDictionary();
        // An event that was parked before it had used up its retries counts as lost.
        var rightlyParked = parked.Where(e => refusals.GetValueOrDefault(e) > evidence.Retries);
        var recovered = FindRecovered(evidence.Ledger.Where(e => e.Accepted).Concat(fromEmptyDatabase), delivered);
        // A resend can begin while the fault lasts. If its own receipt is lost, a recovered event ends as a Duplicate.
        var maybeRecovered = evidence.Ledger
            .Where(e => Behaviours.IsBusy(e.Subscription) || evidence.ResentFromMemory.Contains(e.Subscription))
            .Where(e => e.Accepted && evidence.Faults.Any(f => FailoverRules.IsInLostPeriod(f, e)))
            .Concat(fromEmptyDatabase).Concat(FindRejectedUnsent(evidence.Ledger, fromEmptyDatabase)).Select(KeyOf);
        var duplicates = Duplicates.Find(evidence);
        var lateness = Lateness.Measure(evidence);
        var missing = committed.Union(accepted).Except(rejected).Except(delivered.Keys).Except(queued).Except(rightlyParked).ToList();
        var direct = evidence.Ledger.Where(e => e.Accepted && Behaviours.IsDirect(e.Subscription)).ToList();
        var mayBeLost = direct.Where(e => evidence.Faults.Any(f => FailoverRules.MayLose(f, e))).Select(KeyOf).ToList();
        return new Findings
        {
            Committed = committed.Count,
            Accepted = accepted.Count,
            AcceptedDirectly = direct.Count,
            Delivered = accepted.Count(delivered.ContainsKey),
            Parked = parked.Count,
            Recovered = recovered.Count,
            Lost = Sorted(missing.Except(mayBeLost)),
            LostWithNode = Sorted(missing.Intersect(mayBeLost)),
            AcceptedWithoutStandby = Sorted(direct.Where(e => evidence.Faults.Any(f => FailoverRules.LackedStandby(f, e))).Select(KeyOf)),
            Stranded = Sorted(queued),
            Duplicates = duplicates,
            OutOfOrder = FindOutOfOrder(evidence, recovered.Concat(maybeRecovered)),
            Corrupted =
            [
                .. evidence.Arrivals.Where(a => a.Corruption is not null && a.Status != Behaviours.NoResponse)
                    .Select(a => $"{KeyOf(a)}: {a.Corruption}")
            ],
            Early = Lateness.FindEarly(evidence),
            SenderFailures = failures.CountBy(e => e.Result).ToDictionary(),
            LongestReceipt = evidence.Ledger.Select(e => e.Waited).DefaultIfEmpty().Max(),
            SecondWriters = evidence.SecondWriters,
            TwoOwners = [.. Ownership.FindOverlaps(evidence.Arrivals)],
            DeletedRecords = evidence.DeletedRecords,
            UnplannedExits = evidence.UnplannedExits,
            UnplannedTimeouts = evidence.UnplannedTimeouts.Count,
            ShardRestarts = evidence.ShardRestarts.Count,
            Faults = [.. evidence.Faults.Select((_, i) => FaultFindings.Create(evidence, i, duplicates))],
            WorstLateness = lateness.Count == 0 ? null : lateness.Max(),
            Retries = lateness.Count,
        };
    }

    /// <summary>The first delivery of each event, ordered by time.</summary>
    public static IEnumerable<Arrival> FirstDeliveries(IEnumerable<Arrival> arrivals) =>
        arrivals.Where(a => a.Delivered).OrderBy(a => a.At).DistinctBy(KeyOf);

    public static EventKey KeyOf(Arrival arrival) => new(arrival.Subscription, arrival.EventId);

    private static EventKey KeyOf(LedgerEntry entry) => new(entry.Subscription, entry.EventId);

    /// <summary>A resent event gets <c>Accepted</c> instead of <c>Duplicate</c> if the cluster had lost it.</summary>
    private static HashSet<EventKey> FindRecovered(IEnumerable<LedgerEntry> receipts, Dictionary<EventKey, DateTimeOffset> delivered) =>
    [
        .. receipts.OrderBy(e => e.At).GroupBy(KeyOf)
            .Where(ofEvent => ofEvent.Skip(1).Any(e => e.Result == "Accepted" && delivered.GetValueOrDefault(ofEvent.Key) >= e.At - e.Waited))
            .Select(ofEvent => ofEvent.Key),
    ];

    /// <summary>An outbox applies a typed row's rejection to those that it had read with it, without sending them.</summary>
    private static IEnumerable<LedgerEntry> FindRejectedUnsent(IEnumerable<LedgerEntry> ledger, List<LedgerEntry> rejections)
    {
        var typed = rejections.Where(IsTyped).ToLookup(e => e.Subscription);
        return ledger.Where(e => e.Result == LedgerEntry.Committed && IsTyped(e) && typed[e.Subscription]
            .Any(rejection => e.At <= rejection.At && LedgerEntry.NumberOf(e.EventId) > LedgerEntry.NumberOf(rejection.EventId)));

        static bool IsTyped(LedgerEntry entry) => SenderCommand.MayBeTyped(LedgerEntry.NumberOf(entry.EventId));
    }

    /// <summary>Order does not apply to failed or refused events, to the probes that follow them, or to recovered events.</summary>
    private static List<EventKey> FindOutOfOrder(Evidence evidence, IEnumerable<EventKey> recovered)
    {
        var arrivals = evidence.Arrivals;
        var exempt = evidence.UnplannedTimeouts
            .SelectMany(t => arrivals.Where(a => t.IsNear(a, evidence.Timeout)).Select(KeyOf).Append(t.Event))
            .Concat(recovered)
            .ToHashSet();
        foreach (var attempts in arrivals.GroupBy(a => a.Subscription))
        {
            var isAfterFailure = false;
            foreach (var arrival in attempts.OrderBy(a => a.At))
            {
                if (isAfterFailure || !arrival.Delivered)
                {
                    exempt.Add(KeyOf(arrival));
                }

                isAfterFailure = !arrival.Delivered;
            }
        }

        var latest = new Dictionary<string, long>();
        var found = new List<EventKey>();
        foreach (var arrival in FirstDeliveries(arrivals).Where(a => Behaviours.MaxInFlight(a.Subscription) == 1 && !exempt.Contains(KeyOf(a))))
        {
            var number = LedgerEntry.NumberOf(arrival.EventId);
            if (number < latest.GetValueOrDefault(arrival.Subscription, -1))
            {
                found.Add(KeyOf(arrival));
            }
            else
            {
                latest[arrival.Subscription] = number;
            }
        }

        return found;
    }

    private static List<EventKey> Sorted(IEnumerable<EventKey> events) =>
        [.. events.OrderBy(e => e.Subscription, StringComparer.Ordinal).ThenBy(e => LedgerEntry.NumberOf(e.EventId))];
}
