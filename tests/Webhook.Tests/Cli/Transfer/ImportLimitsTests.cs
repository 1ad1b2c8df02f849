using System.Text;
using Webhook.Cli;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Transfer;

public sealed class ImportLimitsTests
{
    [Theory]
    [InlineData("id,paused\n", "a,\n", "")]
    [InlineData("[", "{},", "]")]
    public void File_may_have_100000_subscriptions(string start, string row, string end)
    {
        Assert.Equal(100_000, Parse(start, row, 100_000, end).Rows.Count);
        Assert.Matches("100,000 subscriptions", Assert.Single(Parse(start, row, 100_001, end).Errors).Text);
    }

    [Theory]
    [InlineData("id,paused\na", ",", 2 << 20, "", "2 MiB")]
    [InlineData("id,paused", ",", 20_000, "", "columns")]
    [InlineData("id,paused\n", "\n", 2_000_000, "", "2,000,000 lines")]
    [InlineData("[{\"id\":[", "1,", 4_000_000, "]}]", "4,000,000 values")]
    public void File_that_would_exhaust_the_memory_is_refused(string start, string part, int count, string end, string cause) =>
        Assert.Matches(cause, Assert.Single(Parse(start, part, count, end).Errors).Text);

    [Fact]
    public void Cells_count_as_values()
    {
        var text = $"id{Repeat(",x", 50)}\na{Repeat(",1", 50)}";
        var file = SubscriptionCsv.Read(text, ignoreUnknown: true, new ImportLimits(MaxRows: 1));

        Assert.Matches("40 values", Assert.Single(file.Errors).Text);
    }

    [Theory]
    [InlineData("id,paused\n", "a,,x\n", "")]
    [InlineData("[", "{},", "]")]
    public async Task Check_stops_after_10000_errors_and_says_so(string start, string row, string end)
    {
        // Invalid rows need no request.
        var importer = new Importer(api: null!, throttle: null!, discard: null, TextWriter.Null);

        var refusal = await Assert.ThrowsAsync<ApiException>(() => importer.PlanAsync(Parse(start, row, 10_500, end)));

        Assert.Contains("too many errors", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(10_000, refusal.FieldErrors.Count);
    }

    private static string Repeat(string text, int count) => new StringBuilder().Insert(0, text, count).ToString();

    private static ImportFile Parse(string start, string part, int count, string end) =>
        ImportFile.Parse(Encoding.UTF8.GetBytes(start + Repeat(part, count) + end));
}
