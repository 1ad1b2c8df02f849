using System.Globalization;
using Webhook.Domain;

namespace Webhook.Tests.Domain;

public sealed class TimeSpanTextTests
{
    [Theory]
    [InlineData("00:05:00", "00:05:00")]
    [InlineData("7.00:00:00", "7.00:00:00")]
    [InlineData("00:00:00.25", "00:00:00.25")]
    [InlineData(" 5m\n", "00:05:00")]
    [InlineData("300s", "00:05:00")]
    [InlineData("300 Seconds", "00:05:00")]
    [InlineData("1h30m", "01:30:00")]
    [InlineData("1.5 h", "01:30:00")]
    [InlineData("250ms", "00:00:00.25")]
    [InlineData("3 days", "3.00:00:00")]
    [InlineData("PT5M", "00:05:00")]
    [InlineData("P3D", "3.00:00:00")]
    public void Unambiguous_durations_are_parsed(string text, string span)
    {
        Assert.True(TimeSpanText.TryParse(text, out var read, out var reading));
        Assert.Equal((TimeSpan.Parse(span, CultureInfo.InvariantCulture), null), (read, reading));
    }

    [Theory]
    [InlineData("24:00:00", "1.00:00:00", "24 hours")]
    [InlineData("720:00:00", "30.00:00:00", "720 hours")]
    [InlineData("5:00", "05:00:00", "5 hours and 0 minutes")]
    [InlineData("3", "3.00:00:00", "3 days")]
    public void Ambiguous_durations_report_their_interpretation(string text, string span, string reading)
    {
        Assert.True(TimeSpanText.TryParse(text, out var read, out var told));
        Assert.Equal((TimeSpan.Parse(span, CultureInfo.InvariantCulture), reading), (read, told));
    }

    [Theory]
    [InlineData("")]
    [InlineData("soon")]
    [InlineData("5 x")]
    [InlineData("P1M")]
    [InlineData("P1Y")]
    [InlineData("00:99:00")]
    [InlineData("999999999d")]
    [InlineData("PT")]
    [InlineData("00:0٥:00")]
    public void Invalid_durations_are_rejected(string text) => Assert.False(TimeSpanText.TryParse(text, out _, out _));
}
