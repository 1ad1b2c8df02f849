using Webhook.Domain;

namespace Webhook.Tests.Domain;

public sealed class StoredTimeTests
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(15, 0, false)]
    [InlineData(15, 14, false)]
    [InlineData(15, 15, true)]
    [InlineData(15, -15, false)]
    [InlineData(15, -16, true)]
    [InlineData(21_600, -180, false)]
    [InlineData(21_600, -181, true)]
    public void A_wait_ends_on_time_or_when_the_clock_is_set_back_by_more_than_nodes_may_differ(int wait, int elapsed, bool isOver)
    {
        var (span, now) = (TimeSpan.FromSeconds(wait), Start.AddSeconds(elapsed));
        Assert.Equal((isOver, isOver), (StoredTime.IsDue(Start + span, span, now), StoredTime.HasElapsed(Start, span, now)));
    }

    [Fact]
    public void The_earliest_time_is_due() => Assert.True(StoredTime.IsDue(DateTimeOffset.MinValue, TimeSpan.FromHours(6), Start));
}
