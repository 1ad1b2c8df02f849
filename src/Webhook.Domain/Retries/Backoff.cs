namespace Webhook.Domain;

/// <summary>A wait, stored with both its start and its end so that a clock jump cannot lengthen it.</summary>
/// <param name="From">When the wait was recorded.</param>
/// <param name="Until">When the wait ends; never before <paramref name="From"/>.</param>
public sealed record Backoff(DateTimeOffset From, DateTimeOffset Until)
{
    /// <summary>The remaining time, clamped between zero and the full duration.</summary>
    public TimeSpan Remaining(DateTimeOffset now)
    {
        var left = Until - now;
        var whole = Until - From;
        return left <= TimeSpan.Zero ? TimeSpan.Zero : left < whole ? left : whole;
    }

    public bool IsOver(DateTimeOffset now) => now >= Until;
}
