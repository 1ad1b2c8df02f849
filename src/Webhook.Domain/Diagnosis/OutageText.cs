namespace Webhook.Domain;

/// <summary>
/// Explains delays by past outages. These sentences never say that the endpoint was down: it may have been repaired long before
/// the next event, or may have refused only one event.
/// </summary>
internal static class OutageText
{
    public static string DescribeLatest(PastOutage outage) =>
        $"Delivery was interrupted for {TimeText.Format(outage.EndedAt - outage.StartedAt)} ({Identify(outage)}).";

    /// <summary>One sentence for each outage during which an event was queued, oldest first.</summary>
    public static IEnumerable<string> DescribeWaits(IEnumerable<PastOutage> outages, IReadOnlyList<QueuedPeriod> periods)
    {
        foreach (var outage in outages.OrderBy(outage => outage.StartedAt))
        {
            var wait = TimeSpan.FromTicks(periods.Sum(period => outage.Overlap(period.Since, period.Until).Ticks));
            // The event that ends a suspension overlaps the outage by one request.
            if (wait >= TimeSpan.FromSeconds(1))
            {
                yield return $"Waited {TimeText.Format(wait)} while delivery was interrupted ({Identify(outage)}).";
            }
        }
    }

    /// <summary>Leaves out the advice that can follow an error's first sentence.</summary>
    private static string Identify(PastOutage outage) =>
        $"{outage.Error.Split(". ")[0].TrimEnd('.')}, from {TimeText.Utc(outage.StartedAt)}";
}

/// <summary>A time in the queue: from an event's acceptance or replay, until it was delivered or parked.</summary>
internal readonly record struct QueuedPeriod(DateTimeOffset Since, DateTimeOffset Until);
