using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.History;

public sealed class RetentionCutoffTests
{
    [Theory]
    [InlineData(EventFilter.All, 4, true)]
    [InlineData(EventFilter.Filtered, 4, true)]
    [InlineData(EventFilter.All, 2, false)]
    [InlineData(EventFilter.Parked, 4, false)]
    public void A_range_that_starts_before_the_retention_cutoff_says_so(string state, int daysAgo, bool warns)
    {
        var now = DateTimeOffset.UtcNow;

        Assert.Equal(warns, new EventFilter(state, Since: now.AddDays(-daysAgo)).ReachesPast(now.AddDays(-3)));
    }
}
