namespace Webhook.Domain;

/// <summary>
/// Describes past outages. These sentences never say that the endpoint was down: it may have been repaired long before the next
/// event, or may have refused only one event.
/// </summary>
internal static class OutageText
{
    private static readonly TimeSpan RecentPeriod = TimeSpan.FromDays(7);

    /// <summary>Describes the longest outage of the last week, so that a short one does not hide it; else the latest.</summary>
    /// <param name="outages">At least one outage, newest first.</param>
    /// <param name="now">The current time.</param>
    public static string DescribeRecent(IReadOnlyList<PastOutage> outages, DateTimeOffset now)
    {
        var recent = outages.Where(outage => now - outage.EndedAt < RecentPeriod).ToList();
        var longest = recent.MaxBy(outage => outage.EndedAt - outage.StartedAt) ?? outages[0];
        var description = $"{TimeText.Format(longest.EndedAt - longest.StartedAt)} ({Identify(longest)})";
        if (recent.Count <= 1)
        {
            return $"Delivery was interrupted for {description}.";
        }

        var period = TimeText.Format(RecentPeriod);
        return MayLackOutagesSince(outages, now - RecentPeriod)
            ? $"Delivery was interrupted at least {recent.Count} times in the last {period}. {DescribeLimit(outages)} The "
                + $"longest of them lasted {description}, but an earlier outage may have been longer."
            : $"Delivery was interrupted {recent.Count} times in the last {period}. The longest recorded outage lasted "
                + $"{description}.";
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

    /// <summary>Leaves out the advice that can follow an error's first sentence.</summary>
    private static string Identify(PastOutage outage) =>
        $"{outage.Error.Split(". ")[0].TrimEnd('.')}, from {TimeText.Utc(outage.StartedAt)}";
}
