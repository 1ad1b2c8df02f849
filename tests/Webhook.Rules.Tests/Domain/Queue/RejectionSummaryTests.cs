using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public sealed class RejectionSummaryTests
{
    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 2)]
    public void A_summary_covers_both_tallies_and_has_the_latest_reason(bool isTrackedLater, int untracked)
    {
        var earlier = Tally(2, RejectReason.Invalid, minute: 0) with { HasMore = true };
        var later = Tally(3, RejectReason.TooLarge, minute: 10);
        var summary = isTrackedLater ? RejectionSummary.From(later, earlier) : RejectionSummary.From(earlier, later);
        Assert.NotNull(summary);
        Assert.Equal((5, untracked, true), (summary.Count, summary.Untracked, summary.HasMore));
        Assert.Equal((earlier.FirstAt, later.Latest.At), (summary.FirstAt, summary.LatestAt));
        Assert.Equal(RejectReason.TooLarge, summary.Reason);
    }

    [Fact]
    public void Either_tally_alone_gives_a_summary()
    {
        var tally = Tally(2, RejectReason.Invalid, minute: 0);
        Assert.Equal(2, RejectionSummary.From(tally, null)?.Count);
        Assert.Equal(2, RejectionSummary.From(null, tally)?.Count);
        Assert.Null(RejectionSummary.From(null, null));
    }

    [Theory]
    [InlineData(0, true, "More events")]
    [InlineData(1, false, "1 event was")]
    [InlineData(2, true, "At least 2 events")]
    public void The_description_says_whether_the_count_is_exact(int count, bool hasMore, string start)
    {
        var summary = new RejectionSummary(count, hasMore, TestSubscription.Epoch, RejectReason.Invalid, "");
        Assert.StartsWith(start, summary.Describe(), StringComparison.Ordinal);
    }

    private static RejectionTally Tally(int count, RejectReason reason, int minute)
    {
        var at = TestSubscription.Epoch.AddMinutes(minute);
        return new RejectionTally(count, at, new RejectedEvent("a", reason, null, false, at));
    }
}
