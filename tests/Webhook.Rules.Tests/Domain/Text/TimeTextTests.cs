using Webhook.Domain;

namespace Webhook.Tests.Domain;

public sealed class TimeTextTests
{
    [Theory]
    [InlineData(-5, "0:00")]
    [InlineData(0.2, "0:01")]
    [InlineData(299.5, "5:00")]
    [InlineData(3600, "1:00:00")]
    [InlineData(90000, "25:00:00")]
    public void A_countdown_rounds_up_and_stops_at_zero(double seconds, string shown) =>
        Assert.Equal(shown, TimeText.Countdown(TimeSpan.FromSeconds(seconds)));
}
