namespace Webhook.Domain;

/// <summary>Counts final rejections, and remembers their period and latest cause. Null stands for none.</summary>
/// <param name="Count">The number of rejections.</param>
/// <param name="FirstAt">When the earliest event was rejected.</param>
/// <param name="Latest">The time and cause of the latest rejection.</param>
/// <param name="HasMore">Whether an unknown number of further rejections was not counted.</param>
public sealed record RejectionTally(long Count, DateTimeOffset FirstAt, RejectedEvent Latest, bool HasMore = false)
{
    public static RejectionTally From(RejectedEvent rejected) =>
        new(1, rejected.At, rejected with { Learner = null, Lesson = null }, rejected.HasMore);

    public static RejectionTally? Add(RejectionTally? a, RejectionTally? b) =>
        a is null || b is null
            ? a ?? b
            : new(
                a.Count + b.Count, a.FirstAt < b.FirstAt ? a.FirstAt : b.FirstAt, a.Latest.At > b.Latest.At ? a.Latest : b.Latest,
                a.HasMore || b.HasMore);
}
