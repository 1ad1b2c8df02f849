using Webhook.Chaos.Endpoints;

namespace Webhook.Chaos.Report;

/// <summary>Compares the arrival of the busy subscriptions' retries with their due times.</summary>
internal static class Lateness
{
    /// <summary>How long an attempt takes to reach its endpoint, unless the machine is busy.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(0.5);

    /// <summary>
    /// Returns how late each retry arrived; early retries count as on time. The attempt after the last retry is not measured,
    /// because a suspension has no due time.
    /// </summary>
    public static IReadOnlyList<TimeSpan> Measure(Evidence evidence) =>
        [.. Retries(evidence).Select(r => r.Next.At > r.Due ? r.Next.At - r.Due : TimeSpan.Zero)];

    /// <summary>Finds early retries, except near a fault, an unplanned exit, a shard restart or an unplanned timeout.</summary>
    public static IReadOnlyList<EventKey> FindEarly(Evidence evidence) =>
        [.. Retries(evidence).Where(r => r.Next.At < r.Earliest && !WasDisturbed(evidence, r.Failed, r.Next)).Select(r => Reconciliation.KeyOf(r.Next))];

    private static bool WasDisturbed(Evidence evidence, Arrival failed, Arrival next)
    {
        var (from, to) = (failed.At - Duplicates.RecordingTime, next.At);
        return evidence.Faults.Any(f => (f.HitSenderOf(failed) || f.Subscriptions.Contains(failed.Subscription))
                && f.Began <= to && f.AffectsUntil + Duplicates.ExitTime >= from)
            || evidence.UnplannedExits.Any(e => e.At >= from && e.At - Duplicates.ExitTime <= to)
            || evidence.ShardRestarts.Any(restart => restart.Interrupted(failed.Subscription, failed.At, next.At))
            || evidence.UnplannedTimeouts.Any(t => t.IsNear(failed, evidence.Timeout));
    }

    private static List<(Arrival Failed, DateTimeOffset Due, DateTimeOffset Earliest, Arrival Next)> Retries(Evidence evidence)
    {
        var found = new List<(Arrival, DateTimeOffset, DateTimeOffset, Arrival)>();
        foreach (var attempts in evidence.Arrivals.GroupBy(a => a.Subscription).Where(s => Behaviours.MaxInFlight(s.Key) == 1 && Behaviours.IsBusy(s.Key)))
        {
            var ordered = attempts.OrderBy(a => a.At).ToList();
            var failures = 0;
            var deliveredAt = DateTimeOffset.MinValue;
            // The node may measure the wait from any of several consecutive failures, so allow for the first.
            DateTimeOffset? firstFailureAt = null;
            for (var i = 0; i < ordered.Count - 1; i++)
            {
                var attempt = ordered[i];
                if (attempt.Delivered || attempt.Refused)
                {
                    deliveredAt = attempt.Delivered ? KnownAt(i) : deliveredAt;
                    failures = 0;
                    firstFailureAt = null;
                    continue;
                }

                firstFailureAt ??= attempt.SentAt;
                if (attempt.At - deliveredAt <= evidence.Interval + Tolerance)
                {
                    // The endpoint may only be busy, so the node retries within seconds.
                    continue;
                }

                var due = attempt.At + evidence.Interval;
                if (IsProbe(ordered[i + 1], attempt, due))
                {
                    i++;
                    if (ordered[i].Delivered || ordered[i].Refused)
                    {
                        deliveredAt = ordered[i].Delivered ? KnownAt(i) : deliveredAt;
                        // The endpoint works, so the event caused the failure.
                        failures = 0;
                        firstFailureAt = null;
                        continue;
                    }
                }

                failures++;
                if (failures <= evidence.Retries && i < ordered.Count - 1)
                {
                    found.Add((attempt, due, firstFailureAt.Value + evidence.Interval, ordered[i + 1]));
                }

                firstFailureAt = null;
            }

            // A busy node can read a response seconds late, but always before its next attempt.
            DateTimeOffset KnownAt(int place) => ordered[Math.Min(place + 1, ordered.Count - 1)].At;
        }

        return found;
    }

    /// <summary>A probe is another event that immediately follows a failure.</summary>
    private static bool IsProbe(Arrival next, Arrival failed, DateTimeOffset due) =>
        next.EventId != failed.EventId && next.At < due - Tolerance;
}
