namespace Webhook.Domain;

/// <summary>
/// Accounts for the time between an event's occurrence and its delivery. A cause is stated only for the time that an outage or
/// the event's own history proves. Neither of them records a pause or a backlog.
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
        var causes = FindCauses(timeline, outages, retryInterval);
        List<string> sentences = [.. DescribeTimes(timeline), .. causes.Select(cause => cause.Text)];
        var isLaterReplay = timeline.ReplayDeliveredAt - timeline.AcceptedAt >= MinDelay;
        if (sentences.Count > 0 || isLaterReplay || timeline.HasPendingReplay)
        {
            sentences.AddRange(DescribeReplays(timeline));
        }

        if (sentences.Count == 0)
        {
            return null;
        }

        var delay = Summarize(timeline) ?? CreateDelay(timeline);
        return delay with
        {
            Explanation = string.Join(' ', sentences),
            Details = string.Join(' ', DescribeDetails(timeline, delay, causes)),
            HasUnknownCause = causes.Exists(cause => cause.IsUnknown),
        };
    }

    /// <summary>The part of <see cref="Describe"/> that needs only the times. Returns null if a list needs no label.</summary>
    public static EventDelay? Summarize(EventTimeline timeline)
    {
        if ((timeline.ReplayDeliveredAt ?? timeline.DeliveredAt) is not { } delivered)
        {
            return null;
        }

        var labels = new List<string>();
        if (timeline.DeliveredAt is { } first && IsLate(timeline))
        {
            // A later replay does not change how late the result was.
            labels.Add($"{TimeText.Format(first - timeline.AcceptedAt)} late");
        }
        else if (delivered - timeline.AcceptedAt >= MinDelay)
        {
            labels.Add($"Replayed after {TimeText.Format(delivered - timeline.AcceptedAt)}");
        }

        if (timeline.CompletedAt is { } completed && timeline.AcceptedAt - completed >= MinDelay)
        {
            var age = TimeText.Format((timeline.DeliveredAt ?? delivered) - completed);
            labels.Add($"{age} after {(timeline.IsTyped ? "it occurred" : "completion")}");
        }

        return labels.Count == 0 ? null : CreateDelay(timeline) with { Summary = string.Join(", ", labels) };
    }

    private static EventDelay CreateDelay(EventTimeline timeline) =>
        new((timeline.DeliveredAt ?? timeline.UndeliveredAt) is null ? null : IsLate(timeline));

    private static bool IsLate(EventTimeline timeline) =>
        (timeline.DeliveredAt ?? timeline.UndeliveredAt) - timeline.AcceptedAt >= MinDelay;

    private static string? DescribeArrival(EventTimeline timeline) =>
        timeline.AcceptedAt - timeline.CompletedAt is { } wait && wait >= MinDelay
            ? $"The event arrived from the sender {TimeText.Format(wait)} after "
                + (timeline.IsTyped ? "it occurred" : "the lesson was completed")
            : null;

    private static IEnumerable<string> DescribeDetails(EventTimeline timeline, EventDelay delay, List<Cause> causes)
    {
        if (delay.Summary is null && DescribeArrival(timeline) is { } arrival)
        {
            yield return $"{arrival}.";
        }

        // The only cause of a late delivery lasted as long as the summary says.
        var isWholeDelay = causes.Count == 1 && delay is { Late: true, Summary: not null };
        foreach (var cause in causes)
        {
            yield return isWholeDelay ? cause.WithoutDuration ?? cause.Text : cause.Text;
        }

        if (timeline.DeliveredAt is { } first && (timeline.ReplayDeliveredAt is not null || timeline.HasPendingReplay))
        {
            yield return $"The event was first delivered on {TimeText.Utc(first)}, and then replayed.";
        }
    }

    private static IEnumerable<string> DescribeTimes(EventTimeline timeline)
    {
        var accepted = timeline.AcceptedAt;
        if (DescribeArrival(timeline) is { } arrival)
        {
            yield return $"{arrival} ({TimeText.Utc(timeline.CompletedAt!.Value)}). The sender may have been held up, may "
                + "have sent a past result on purpose, or may have a wrong clock or time zone.";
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

    private static IEnumerable<string> DescribeReplays(EventTimeline timeline)
    {
        var isReplayed = timeline.ReplayDeliveredAt is not null || timeline.HasPendingReplay;
        if (isReplayed && timeline.DeliveredAt is { } first && !IsLate(timeline))
        {
            yield return $"The event was first delivered on {TimeText.Utc(first)}.";
        }

        if (timeline.ReplayDeliveredAt is { } replayed)
        {
            yield return $"A replay was delivered on {TimeText.Utc(replayed)}.";
        }

        if (timeline.HasPendingReplay)
        {
            yield return "The event was replayed, and that replay has not been delivered yet.";
        }
    }

    /// <summary>Finds the parts of the time between acceptance and delivery, longest first.</summary>
    private static List<Cause> FindCauses(EventTimeline timeline, IReadOnlyList<PastOutage> outages, TimeSpan retryInterval)
    {
        var end = timeline.DeliveredAt ?? DateTimeOffset.MaxValue;
        var queued = timeline.Queued.Where(period => period.Since <= end)
            .Select(period => period.Until > end ? period with { Until = end } : period)
            .ToList();
        var causes = new List<Cause>();
        if (timeline.ParkedUntil is { } replayed && replayed <= end)
        {
            var text = $"The event was parked until it was replayed on {TimeText.Utc(replayed)}.";
            causes.Add(new(replayed - timeline.AcceptedAt, text));
        }

        var waits = outages.Select(outage => (Outage: outage, Wait: Sum(queued.Select(p => GetWait(outage, p, retryInterval)))))
            .Where(wait => wait.Wait >= MinOutageWait)
            .ToList();
        if (waits.Count > 0)
        {
            var total = Sum(waits.Select(wait => wait.Wait));
            causes.Add(Waited(total, OutageText.DescribeWait(waits.Count, waits.MaxBy(wait => wait.Wait).Outage)));
        }

        var limit = OutageText.MayLackOutagesSince(outages, timeline.AcceptedAt) ? OutageText.DescribeLimit(outages) : null;
        if (timeline.DeliveredAt is null || !IsLate(timeline))
        {
            // An undelivered event's state says what it is waiting for.
            return limit is not null && IsLate(timeline) ? [.. causes, new(TimeSpan.Zero, limit)] : causes;
        }

        var retries = Sum(GetRetryPeriods(timeline, queued, retryInterval).Select(period => TimeOutside(outages, period)));
        if (retries >= MinRetryWait)
        {
            causes.Add(Waited(retries, "for retries after failed or refused attempts"));
        }

        var parked = Sum(queued.Zip(queued.Skip(1), (before, after) => after.Since - before.Until));
        if (parked > TimeSpan.Zero)
        {
            var text = $"The event was parked for {TimeText.Format(parked)}, until it was replayed.";
            causes.Add(new(parked, text, "The event was parked until it was replayed."));
        }

        var explained = Sum(causes.Select(cause => cause.Duration));
        var rest = end - timeline.AcceptedAt - explained;
        if (rest >= MinDelay)
        {
            causes.Add(new(rest, $"The cause of {DescribePart(rest, explained)} is unknown. {limit}".TrimEnd(), IsUnknown: true));
        }

        return [.. causes.OrderByDescending(cause => cause.Duration)];
    }

    /// <summary>
    /// Refusals park an event only after a retry, and after another event's delivery. So even without its records, an event has
    /// waited for an outage that started before its first retry.
    /// </summary>
    private static TimeSpan GetWait(PastOutage outage, QueuedPeriod period, TimeSpan retryInterval) =>
        period.MayHideParking && outage.StartedAt - period.Since > retryInterval
            ? TimeSpan.Zero
            : outage.Overlap(period.Since, period.Until);

    private static Cause Waited(TimeSpan duration, string reason) =>
        new(duration, $"The event waited {TimeText.Format(duration)} {reason}.", $"The event waited {reason}.");

    private static string DescribePart(TimeSpan unknown, TimeSpan explained)
    {
        if (explained == TimeSpan.Zero)
        {
            return "this delay";
        }

        return unknown > explained ? "most of this delay" : $"{TimeText.Format(unknown)} of this delay";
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

    private sealed record Cause(TimeSpan Duration, string Text, string? WithoutDuration = null, bool IsUnknown = false);
}
