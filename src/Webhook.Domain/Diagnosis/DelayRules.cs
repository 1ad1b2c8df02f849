namespace Webhook.Domain;

/// <summary>
/// Accounts for the time between a lesson's completion and its delivery. A cause is stated only for the time that an outage or
/// the event's own history proves. Pauses and backlogs leave no such proof.
/// </summary>
internal static class DelayRules
{
    /// <summary>Shorter delays are normal, and can be just a difference between the sender's clock and the node's.</summary>
    public static readonly TimeSpan MinDelay = TimeSpan.FromMinutes(5);

    /// <summary>The event that ends a suspension overlaps the outage by one request, which is not a wait.</summary>
    private static readonly TimeSpan MinOutageWait = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MinRetryWait = TimeSpan.FromMinutes(1);

    /// <summary>Describes an event's delay. Returns null if the event was on time and no outage held it up.</summary>
    public static EventDelay? Describe(EventTimeline timeline, IReadOnlyList<PastOutage> outages, TimeSpan retryInterval)
    {
        List<string> sentences = [.. DescribeTimes(timeline), .. DescribeCauses(timeline, outages, retryInterval)];
        if (timeline.ReplayDeliveredAt is { } replayed && (sentences.Count > 0 || replayed - timeline.AcceptedAt >= MinDelay))
        {
            sentences.Add(
                $"A replay was delivered {TimeText.Format(replayed - timeline.AcceptedAt)} after the event was accepted "
                    + $"({TimeText.Utc(replayed)}).");
        }

        if (sentences.Count == 0)
        {
            return null;
        }

        var delay = Summarize(timeline) ?? new EventDelay(IsLate(timeline));
        return delay with { Explanation = string.Join(' ', sentences) };
    }

    /// <summary>The part of <see cref="Describe"/> that needs only the times. Returns null if a list needs no label.</summary>
    public static EventDelay? Summarize(EventTimeline timeline)
    {
        if ((timeline.ReplayDeliveredAt ?? timeline.DeliveredAt) is not { } delivered)
        {
            return null;
        }

        var labels = new List<string>();
        if (delivered - timeline.AcceptedAt >= MinDelay)
        {
            var wait = TimeText.Format(delivered - timeline.AcceptedAt);
            labels.Add(timeline.ReplayDeliveredAt is null ? $"{wait} late" : $"Replayed after {wait}");
        }

        if (timeline.CompletedAt is { } completed && timeline.AcceptedAt - completed >= MinDelay)
        {
            labels.Add($"{TimeText.Format(delivered - completed)} after completion");
        }

        return labels.Count == 0 ? null : new EventDelay(IsLate(timeline)) { Summary = string.Join(", ", labels) };
    }

    private static bool IsLate(EventTimeline timeline) =>
        (timeline.DeliveredAt ?? timeline.UndeliveredAt) - timeline.AcceptedAt >= MinDelay;

    private static IEnumerable<string> DescribeTimes(EventTimeline timeline)
    {
        var accepted = timeline.AcceptedAt;
        if (timeline.CompletedAt is { } completed && accepted - completed >= MinDelay)
        {
            yield return $"The event was accepted {TimeText.Format(accepted - completed)} after the lesson was completed "
                + $"({TimeText.Utc(completed)}). The sender may have been held up, or may have sent a past result on purpose.";
        }

        if (!IsLate(timeline))
        {
            yield break;
        }

        if (timeline.DeliveredAt is { } delivered)
        {
            yield return $"Delivery took {TimeText.Format(delivered - accepted)}, from {TimeText.Utc(accepted)} to "
                + $"{TimeText.Utc(delivered)}.";
        }
        else
        {
            yield return $"The event is still undelivered {TimeText.Format(timeline.UndeliveredAt!.Value - accepted)} after it "
                + "was accepted.";
        }
    }

    private static IEnumerable<string> DescribeCauses(
        EventTimeline timeline, IReadOnlyList<PastOutage> outages, TimeSpan retryInterval)
    {
        var end = timeline.DeliveredAt ?? DateTimeOffset.MaxValue;
        var queued = timeline.Queued.Where(period => period.Since <= end).ToList();
        var explained = TimeSpan.Zero;

        var waits = outages.Select(outage => (Outage: outage, Wait: Sum(queued.Select(p => outage.Overlap(p.Since, p.Until)))))
            .Where(wait => wait.Wait >= MinOutageWait)
            .ToList();
        if (waits.Count > 0)
        {
            explained = Sum(waits.Select(wait => wait.Wait));
            yield return OutageText.DescribeWait(explained, waits.Count, waits.MaxBy(wait => wait.Wait).Outage);
        }

        if (timeline.DeliveredAt is null || !IsLate(timeline))
        {
            // An undelivered event's state says what it is waiting for.
            yield break;
        }

        var retries = Sum(GetRetryPeriods(timeline, queued, retryInterval).Select(period => TimeOutside(outages, period)));
        if (retries >= MinRetryWait)
        {
            explained += retries;
            yield return $"The event waited {TimeText.Format(retries)} for retries after failed or refused attempts.";
        }

        var parked = Sum(queued.Zip(queued.Skip(1), (before, after) => after.Since - before.Until));
        if (parked > TimeSpan.Zero)
        {
            explained += parked;
            yield return $"The event was parked for {TimeText.Format(parked)}, until it was replayed.";
        }

        var rest = end - timeline.AcceptedAt - explained;
        if (rest >= MinDelay)
        {
            var part = explained == TimeSpan.Zero ? "this delay" : $"the other {TimeText.Format(rest)}";
            yield return $"No cause is recorded for {part}. Delivery may have been paused, or had a backlog.";
            if (outages.Count >= OutageHistory.MaxEnded && outages.All(outage => outage.StartedAt > timeline.AcceptedAt))
            {
                yield return $"Only the last {OutageHistory.MaxEnded} outages are recorded.";
            }
        }
    }

    /// <summary>An unsuccessful attempt explains at most one retry interval, because a pause may have followed.</summary>
    private static IEnumerable<QueuedPeriod> GetRetryPeriods(
        EventTimeline timeline, List<QueuedPeriod> queued, TimeSpan retryInterval) =>
        from pair in timeline.Attempts.Zip(timeline.Attempts.Skip(1))
        let start = pair.First.StartedAt
        where pair.First.Outcome != Outcome.Delivered
        from period in queued
        where period.Since <= start && start < period.Until
        select new QueuedPeriod(start, new[] { start + retryInterval, pair.Second.StartedAt, period.Until }.Min());

    private static TimeSpan TimeOutside(IReadOnlyList<PastOutage> outages, QueuedPeriod period) =>
        period.Until - period.Since - Sum(outages.Select(outage => outage.Overlap(period.Since, period.Until)));

    private static TimeSpan Sum(IEnumerable<TimeSpan> spans) => TimeSpan.FromTicks(spans.Sum(span => span.Ticks));
}
