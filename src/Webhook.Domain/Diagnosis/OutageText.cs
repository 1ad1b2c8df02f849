namespace Webhook.Domain;

/// <summary>
/// Describes outages. These sentences never say that the endpoint was down: it may have been repaired long before the next
/// event, or may have refused only one event.
/// </summary>
internal static class OutageText
{
    private static readonly TimeSpan RecentPeriod = TimeSpan.FromDays(7);

    /// <summary>A label for the outages of the last seven days, or else for the latest outage.</summary>
    /// <param name="outages">At least one outage that has ended, newest first.</param>
    /// <param name="ongoingSince">The start of the current outage; null if there is none.</param>
    /// <param name="now">The current time.</param>
    public static string DescribeRecent(IReadOnlyList<PastOutage> outages, DateTimeOffset? ongoingSince, DateTimeOffset now)
    {
        var recent = outages.Where(outage => now - outage.EndedAt < RecentPeriod)
            .Select(outage => outage.EndedAt - outage.StartedAt)
            .ToList();
        if (ongoingSince is { } since)
        {
            recent.Add(now - since);
        }

        if (recent.Count == 0)
        {
            var last = outages[0];
            return $"Last outage {TimeText.Format(last.EndedAt, now)}, lasting {TimeText.Format(last.EndedAt - last.StartedAt)}";
        }

        var longest = TimeText.Format(recent.Max()) + (recent.Max() == now - ongoingSince ? " so far" : "");
        if (MayLackOutagesSince(outages, now - RecentPeriod))
        {
            return $"At least {recent.Count} outages this week, longest recorded {longest}";
        }

        return recent.Count == 1
            ? $"1 outage this week, lasting {longest}"
            : $"{recent.Count} outages this week, longest {longest}";
    }

    /// <summary>Whether later outages may have displaced an outage after <paramref name="time"/>.</summary>
    public static bool MayLackOutagesSince(IReadOnlyList<PastOutage> outages, DateTimeOffset time) =>
        outages.Count >= OutageHistory.MaxEnded && outages.All(outage => outage.StartedAt > time);

    public static string DescribeLimit(IReadOnlyList<PastOutage> outages) =>
        $"Only the last {outages.Count} outages are recorded, back to {TimeText.Utc(outages.Min(outage => outage.StartedAt))}.";

    /// <summary>Completes "The event waited", for <paramref name="count"/> outages.</summary>
    public static string DescribeWait(int count, PastOutage longest) =>
        count == 1
            ? $"while delivery was interrupted ({Identify(longest)})"
            : $"while delivery was interrupted {count} times (longest: {Identify(longest)})";

    /// <summary>Earlier attempts may have failed differently. Leaves out the advice after the error's first sentence.</summary>
    private static string Identify(PastOutage outage) =>
        $"from {TimeText.Utc(outage.StartedAt)}; last error: {outage.Error.Split(". ")[0].TrimEnd('.')}";
}
