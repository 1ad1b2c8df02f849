using Webhook.Bench.Commands;
using Webhook.Bench.Running;
using Webhook.Cluster.Hosting;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Bench;

public sealed class HistorySeedTests
{
    private static readonly SubscriptionSettings Settings = new("http://127.0.0.1/hook", null, 1, null, null, null);

    [Theory]
    [InlineData(DatabaseProvider.Sqlite, 24)]
    [InlineData(DatabaseProvider.PostgreSql, 24)]
    [InlineData(DatabaseProvider.PostgreSql, 0)]
    [InlineData(DatabaseProvider.MySql, 24)]
    public async Task Seeded_history_passes_verification(string provider, int summarizedPerEvent)
    {
        using var folder = new TempFolder();
        var target = await EmptyDatabase.CreateAsync(provider, folder);
        var shape = HistoryShape.Grown(events: 200, subscriptions: 5) with { SummarizedPerEvent = summarizedPerEvent };
        var database = Database.Open(target.Provider, target.ConnectionString);

        await HistorySeed.WriteAsync(database, shape, _ => Settings, CancellationToken.None);

        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        var reports = await Verifier.RunAsync(target);
        Assert.Equal(5, reports.Count);
        Assert.All(reports, report => Assert.Empty(report.Damage));
    }

    [Fact]
    public void Largest_customer_has_millions_of_events_since_twelve_weeks_before_its_payloads()
    {
        var (shape, now) = (HistoryShape.Grown(events: 2_000_000, subscriptions: 5_000), DateTimeOffset.UtcNow);
        var customer = new SeededCustomer(0, shape, Settings, now);
        Assert.InRange(customer.ListRow.Record, 10_000_000, 12_000_000);
        Assert.Equal(now - shape.PayloadPeriod - TimeSpan.FromDays(84), customer.Records().First().Record.At);
    }

    [Theory]
    [InlineData("many --grown 1000")]
    [InlineData("steady lookup")]
    [InlineData("steady --grown 0")]
    [InlineData("memory --grown 1000 --subscriptions 2")]
    public void Run_that_cannot_use_a_grown_platform_is_rejected(string arguments) => Assert.Contains(
        BenchCommand.Create().Parse(arguments).Errors, error => error.Message.Contains("--grown", StringComparison.Ordinal));
}
