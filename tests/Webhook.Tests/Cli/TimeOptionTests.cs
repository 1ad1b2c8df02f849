using System.CommandLine;
using System.Globalization;
using Webhook.Cli;
using Webhook.Cluster.Hosting;
using Webhook.Domain;

namespace Webhook.Tests.Cli;

public sealed class TimeOptionTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 26, 9, 30, 0, TimeSpan.FromHours(1));

    [Theory]
    [InlineData("2026-12-25", "2026-12-25T00:00:00Z")]
    [InlineData("2h", "2026-12-26T06:30:00Z")]
    [InlineData("1d 30m", "2026-12-25T08:00:00Z")]
    [InlineData("9999999d", "1970-01-01T00:00:00Z")]
    [InlineData("2026-12-25T14:30:00+01:00", "2026-12-25T13:30:00Z")]
    [InlineData("2026-12-25t14:30z", "2026-12-25T14:30:00Z")]
    [InlineData("2026-12-25 14:30:00 UTC", "2026-12-25T14:30:00Z")]
    [InlineData("0001-01-01T00:00:00Z", "0001-01-01T00:00:00Z")]
    public void Dates_durations_and_timestamps_reach_the_API_as_the_intended_time(string text, string time) =>
        Assert.Equal(DateTimeOffset.Parse(time, CultureInfo.InvariantCulture), TimestampText.Parse(TimeOption.ToTimestamp(text, Now)));

    [Theory]
    [InlineData("")]
    [InlineData("2")]
    [InlineData("14:30")]
    [InlineData("-2h")]
    [InlineData("999999999d")]
    [InlineData("2026-02-30")]
    [InlineData("12/11/2026")]
    [InlineData("2026-12-25T14:30")]
    [InlineData("soon")]
    public void Ambiguous_or_invalid_time_is_a_usage_error_that_lists_the_forms(string text)
    {
        var parsed = CommandLine.Create(new NodeHost()).Parse(["audit", "list", "--since", text]);
        Assert.Matches("^--since: .*date.*duration", UsageErrors.Format(parsed).First());
    }

    [Fact]
    public void Every_since_and_until_option_takes_a_duration()
    {
        var options = CommandTree.Visible(CommandLine.Create(new NodeHost())).SelectMany(command => command.Options)
            .Where(option => option.Name is "--since" or "--until").ToList();
        Assert.NotEmpty(options);
        Assert.All(options, option => Assert.NotNull(
            TimestampText.Parse(new RootCommand { option }.Parse([option.Name, "2h"]).GetValue((Option<string?>)option))));
    }
}
