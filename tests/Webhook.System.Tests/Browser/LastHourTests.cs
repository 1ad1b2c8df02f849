using System.Globalization;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Browser;

public sealed class LastHourTests(Chromium chromium) : IClassFixture<Chromium>
{
    [Fact]
    public async Task After_a_node_has_gone_the_overview_says_from_when_its_figures_are_complete()
    {
        var database = await new SharedPostgres().NewDatabaseAsync();
        var setup = new NodeSetup { Database = database, OperatorKey = DashboardCluster.Key };
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var first = new LocalNode(setup);
        await first.StartAsync();
        await new Customers(first).CreateAsync("counted-1", endpoint.Url, events: 3);
        await using var second = new LocalNode(new NodeSetup { Database = database, SeedNodes = [first.ContactPoint] });
        await second.StartAsync();
        await using var window = await chromium.OpenAsync(setup.Url);
        await window.SignInAsync(DashboardCluster.Key);
        var stoppedAt = DateTimeOffset.UtcNow;
        Assert.True(await ReadCompleteSinceAsync() < stoppedAt);

        await second.StopAsync();

        await Eventually.TrueAsync(async () => await ReadCompleteSinceAsync() > stoppedAt, "the time has moved", seconds: 60);

        async Task<DateTimeOffset> ReadCompleteSinceAsync() => DateTimeOffset.Parse(
            (await window.Text("complete only since").Locator("local-time").GetAttributeAsync("datetime"))!,
            CultureInfo.InvariantCulture);
    }
}
