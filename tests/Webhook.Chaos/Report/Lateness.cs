namespace Webhook.Chaos.Report;

/// <summary>How late retries were, and which came early; pure.</summary>
internal static class Lateness
{
    /// <summary>How long after its start an attempt reaches its endpoint, unless the machine is busy.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(0.5);

    /// <summary>
    /// For each failed attempt that a retry follows, how long after its due time the next attempt arrived. After the last retry
    /// a subscription waits for new data, which has no due time. A retry that came early, because a crash took the record of
    /// the failure, counts as on time.
    /// </summary>
    public static IReadOnlyList<TimeSpan> Of(Evidence evidence) =>
        [.. Retries(evidence).Select(r => r.Next.At > r.Due ? r.Next.At - r.Due : TimeSpan.Zero)];

    /// <summary>
    /// Retries that came before their time though neither a fault of the subscription's node or of the database, nor a node that ended unasked, can have
    /// taken the record of the failure.
    /// </summary>
    public static IReadOnlyList<EventKey> EarlyOf(Evidence evidence) =>
        [.. Retries(evidence).Where(r => r.Next.At < r.Earliest && !WasDisturbed(evidence, r.Failed, r.Next)).Select(r => Reconciliation.KeyOf(r.Next))];

    private static bool WasDisturbed(Evidence evidence, Endpoints.Arrival failed, Endpoints.Arrival next)
    {
        var (from, to) = (failed.At - Duplicates.Unrecorded, next.At);
        return evidence.Faults.Any(f => f.Subscriptions.Contains(failed.Subscription) && f.Began <= to && f.Gone + Duplicates.Ending >= from)
            || evidence.UnaskedEnds.Any(e => e.At >= from && e.At - Duplicates.Ending <= to);
    }

    private static List<(Endpoints.Arrival Failed, DateTimeOffset Due, DateTimeOffset Earliest, Endpoints.Arrival Next)> Retries(Evidence evidence)
    {
        var found = new List<(Endpoints.Arrival, DateTimeOffset, DateTimeOffset, Endpoints.Arrival)>();
        foreach (var attempts in evidence.Arrivals.GroupBy(a => a.Subscription).Where(s => Endpoints.Behaviours.WidthOf(s.Key) == 1))
        {
            var ordered = attempts.OrderBy(a => a.At).ToList();
            var failures = 0;
            var deliveredAt = DateTimeOffset.MinValue;
            // Which of some failures in a row the node counts from depends on when it learned of each.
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
                    // The endpoint may only be busy, and is tried again after seconds.
                    continue;
                }

                var due = attempt.At + evidence.Interval;
                if (IsProbe(ordered[i + 1], attempt, due))
                {
                    i++;
                    if (ordered[i].Delivered || ordered[i].Refused)
                    {
                        deliveredAt = ordered[i].Delivered ? KnownAt(i) : deliveredAt;
                        // The endpoint works, so the failure was the event's.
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

            // A busy node reads an answer seconds after it was given, but before it makes the next attempt.
            DateTimeOffset KnownAt(int place) => ordered[Math.Min(place + 1, ordered.Count - 1)].At;
        }

        return found;
    }

    /// <summary>After a failure another event is sent at once, to tell whether the endpoint works.</summary>
    private static bool IsProbe(Endpoints.Arrival next, Endpoints.Arrival failed, DateTimeOffset due) =>
        next.EventId != failed.EventId && next.At < due - Tolerance;
}
