using Webhook.Domain.Notifications;

namespace Webhook.Tests.Domain;

public sealed class VerificationLimitTests
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_clock_that_is_set_back_does_not_prolong_the_limit()
    {
        var limit = VerificationLimit.Unused.Add("same", Start);
        Assert.Equal((false, true), (limit.Allows("same", Start), limit.Allows("same", Start.AddHours(-1))));
    }

    [Fact]
    public void The_same_address_must_wait_but_a_corrected_address_need_not()
    {
        Assert.True(VerificationLimit.Unused.AllowedAt("typo") <= Start);
        var limit = VerificationLimit.Unused.Add("typo", Start);
        Assert.Equal(Start.AddMinutes(5), limit.AllowedAt("typo"));
        Assert.True(limit.AllowedAt("corrected") <= Start);
    }

    [Fact]
    public void Changing_the_address_does_not_bypass_the_daily_limit()
    {
        var limit = VerificationLimit.Unused;
        var sent = new List<DateTimeOffset>();
        for (var now = Start; now < Start.AddDays(3); now = now.AddMinutes(1))
        {
            if (limit.AllowedAt($"address-{now.Ticks}") <= now)
            {
                limit = limit.Add($"address-{now.Ticks}", now);
                sent.Add(now);
            }
        }

        Assert.Equal(3 * 5, sent.Count);
        Assert.All(sent.Zip(sent.Skip(5), (first, next) => next - first), gap => Assert.True(gap >= TimeSpan.FromDays(1)));
    }
}
