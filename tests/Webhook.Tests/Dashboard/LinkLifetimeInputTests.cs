using Webhook.Cluster.Dashboard.Subscription;

namespace Webhook.Tests.Dashboard;

public sealed class LinkLifetimeInputTests
{
    [Theory]
    [InlineData("1", 1)]
    [InlineData(" 30 ", 30)]
    [InlineData("31", null)]
    [InlineData("0", null)]
    [InlineData("2.5", null)]
    [InlineData("", null)]
    public void A_lifetime_is_used_as_entered_or_has_a_problem(string entered, int? days)
    {
        var input = new LinkLifetimeInput { Days = entered };

        Assert.Equal(days, input.Value?.Days);
        Assert.Equal(days is null, input.Problem is not null);
    }
}
