using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class RejectionReportsTests
{
    [Fact]
    public void Reports_of_rejections_are_rate_limited_and_omit_the_detail()
    {
        var clock = new FakeTimeProvider();
        var reports = new RejectionReports(clock);
        var rejected = new Rejected("customer-1", new string('x', 1_000_000), RejectReason.Invalid, "user.email", "Ann is not an email address.");
        for (var i = 0; i < RejectionReports.MaxBurst; i++)
        {
            Assert.Equal(rejected with { EventId = new string('x', 256), Detail = "" }, reports.Create(rejected));
        }

        Assert.True(reports.Create(rejected)!.HasMore);
        Assert.Null(reports.Create(rejected));
        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(reports.Create(rejected)!.HasMore);
    }
}
