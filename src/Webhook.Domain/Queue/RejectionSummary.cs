using System.Globalization;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// A subscription's unresolved rejections: events that were rejected without a request to retry, and that have been neither
/// accepted since nor marked as resolved.
/// </summary>
/// <param name="Count">The number of events, including untracked ones; 0 if only <c>has_more</c> remains.</param>
/// <param name="HasMore">Whether there may be more, which were not counted. Only an operator can resolve those.</param>
/// <param name="LatestAt">When the latest event was rejected, in UTC.</param>
/// <param name="Reason">Why the latest event was rejected.</param>
/// <param name="Detail">A description of that reason, which names the field and any type. The wording may change.</param>
public sealed record RejectionSummary(int Count, bool HasMore, DateTimeOffset LatestAt, RejectReason Reason, string Detail)
{
    /// <summary>When the earliest event was rejected, in UTC. The period to resend runs from here to <c>latest_at</c>.</summary>
    public DateTimeOffset FirstAt { get; init; } = LatestAt;

    /// <summary>
    /// How many of the rejections were counted without their event id. A resend cannot resolve them; an operator must.
    /// </summary>
    public int Untracked { get; init; }

    /// <summary>Combines a subscription's two tallies; null if both are.</summary>
    public static RejectionSummary? From(RejectionTally? tracked, RejectionTally? untracked) =>
        RejectionTally.Add(tracked, untracked) is not { } all
            ? null
            : new(int.CreateSaturating(all.Count), all.HasMore, all.Latest.At, all.Latest.Reason, all.Latest.DetailWithType)
            {
                FirstAt = all.FirstAt,
                Untracked = int.CreateSaturating(untracked?.Count ?? 0),
            };

    /// <summary>Such as <c>At least 100 events were rejected</c>.</summary>
    public string Describe() => Count == 0 ? "More events may have been rejected" : string.Create(
        CultureInfo.InvariantCulture,
        $"{(HasMore ? "At least " : "")}{Count:N0} {(Count == 1 ? "event was" : "events were")} rejected");

    /// <summary>Such as <c>from 2026-03-06 16:02 UTC to 2026-03-06 17:41 UTC</c>, rounded outward to whole minutes.</summary>
    public string DescribePeriod() => $"from {TimeText.Utc(FirstAt)} to {TimeText.Utc(LatestAt.AddMinutes(1))}";
}
