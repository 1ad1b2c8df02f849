using System.CommandLine;
using System.Text.Json;
using Webhook.Bench.Commands;
using Webhook.Bench.Running;
using Webhook.Bench.Scenarios;

namespace Webhook.Tests.Bench;

public sealed class BenchRunTests
{
    [Fact]
    public async Task A_run_ends_well_and_writes_rates_costs_and_the_reference_of_each_round()
    {
        using var folder = new TempFolder();
        var output = Path.Combine(folder.Path, "figures.json");
        var settings = new BenchSettings(
            "few", DatabaseKind.Sqlite, Nodes: 1, Rounds: 2, Events: 200, Subscriptions: 4, InFlight: 50, output, [],
            ReferenceSeconds: 0.3);
        Assert.Equal(0, await BenchRun.RunAsync(AllScenarios.List.Single(s => s.Name == settings.Scenario), settings, CancellationToken.None));
        using var result = JsonDocument.Parse(await File.ReadAllTextAsync(output));
        var rounds = result.RootElement.GetProperty("Rounds").EnumerateArray().ToList();
        Assert.Equal(2, rounds.Count);
        Assert.All(rounds, round => Assert.All(
            ["deliveries/s", "receipts/s", "plain POSTs/s", "deliveries of plain POSTs", "CPU µs per event without the endpoint", "peak MiB, nodes"],
            figure => Assert.True(round.GetProperty(figure).GetDouble() > 0, figure)));
        Assert.All(rounds, round => Assert.Equal(0, round.GetProperty("POSTs beyond one per event").GetDouble()));
    }

    [Fact]
    public async Task Steady_reports_both_transports_and_quiet_subscriptions_share_commits()
    {
        using var folder = new TempFolder();
        var output = Path.Combine(folder.Path, "figures.json");
        var arguments = "steady --rounds 1 --rate 300 --seconds 1 --events 10 --subscriptions 150 --output".Split(' ');
        var configuration = new InvocationConfiguration { ProcessTerminationTimeout = null };
        Assert.Equal(0, await BenchCommand.Create().Parse([.. arguments, output]).InvokeAsync(configuration));
        using var result = JsonDocument.Parse(await File.ReadAllTextAsync(output));
        var round = result.RootElement.GetProperty("Rounds")[0];
        foreach (var transport in BenchSettings.DefaultTransports)
        {
            Assert.All(
                ["POST p50 ms", "POST max ms", "node CPU µs/event", "allocated KB/event", "largest node, MiB"],
                name => Assert.True(Figure(name) > 0, name));
            Assert.InRange(Figure("commits/event"), 0.001, 1.7);

            double Figure(string name) => round.GetProperty($"300/s {transport}: {name}").GetDouble();
        }
    }

    [Fact]
    public async Task A_sustained_run_reports_the_first_delivery_each_minute_and_the_mean_of_the_last_four()
    {
        using var folder = new TempFolder();
        var output = Path.Combine(folder.Path, "figures.json");
        var settings = new BenchSettings(
            "distant", DatabaseKind.Sqlite, Nodes: 1, Rounds: 1, Events: 20, Subscriptions: 10, InFlight: 10, output, [],
            ReferenceSeconds: 0.1);
        var scenario = new Sustained(new Distant(isHostShared: false), minuteLength: TimeSpan.FromSeconds(1));

        Assert.Equal(0, await BenchRun.RunAsync(scenario, settings with { Minutes = 5, Heap = 512 }, CancellationToken.None));

        using var result = JsonDocument.Parse(await File.ReadAllTextAsync(output));
        Assert.Equal(Enumerable.Range(2, 4).Average(minute => Rate($"minute {minute}")), Rate("minutes 2 to 5"));
        Assert.Equal(Figure("minute 1: deliveries") + Figure("minute 2: deliveries"), Figure("minutes 1 to 2: deliveries"));
        Assert.True(Figure("first delivery after, s") > Figure("ready after, s"));
        Assert.All(["node CPU µs/event", "JIT ms"], name => Assert.True(Figure($"minute 1: {name}") > 0, name));
        Assert.Equal((0, 0), (Figure("minute 1: Overloaded"), Figure("minute 1: failed attempts")));

        double Rate(string period) => Figure($"{period}: deliveries/s");

        double Figure(string name) => result.RootElement.GetProperty("Rounds")[0].GetProperty(name).GetDouble();
    }

    [Fact]
    public async Task Restart_on_a_grown_platform_delivers_every_event_and_reports_rejections()
    {
        using var folder = new TempFolder();
        var output = Path.Combine(folder.Path, "figures.json");
        var arguments = "restart --grown 1000 --database Sqlite --rounds 1 --seconds 1 --output".Split(' ');
        var configuration = new InvocationConfiguration { ProcessTerminationTimeout = null };

        Assert.Equal(0, await BenchCommand.Create().Parse([.. arguments, output]).InvokeAsync(configuration));

        using var result = JsonDocument.Parse(await File.ReadAllTextAsync(output));
        var round = result.RootElement.GetProperty("Rounds")[0];
        Assert.True(round.GetProperty("restart: ready after, s").GetDouble() > 0);
        Assert.True(round.TryGetProperty("restart: rejections once ready", out _));
    }

    [Fact]
    public async Task A_production_cluster_delivers_to_every_kind_of_customer_and_compares_each_with_the_first()
    {
        using var folder = new TempFolder();
        var output = Path.Combine(folder.Path, "figures.json");
        var kinds = Enum.GetNames<CustomerKind>();
        var arguments = "many --production --rounds 1 --events 20 --subscriptions 4 --customer".Split(' ');
        var configuration = new InvocationConfiguration { ProcessTerminationTimeout = null };

        var command = BenchCommand.Create().Parse([.. arguments, .. kinds, "--output", output]);
        Assert.Equal(0, await command.InvokeAsync(configuration));

        using var result = JsonDocument.Parse(await File.ReadAllTextAsync(output));
        var round = result.RootElement.GetProperty("Rounds")[0];
        Assert.All(kinds, kind => Assert.True(round.GetProperty($"{kind}: deliveries/s").GetDouble() > 0));
        Assert.All(kinds[1..], kind => Assert.True(round.TryGetProperty($"{kind}: CPU ratio to Typical", out _)));
    }

    [Theory]
    [InlineData("steady --customer Typical Jwt", "--customer")]
    [InlineData("many --minutes 1 --customer Typical Jwt", "--customer")]
    [InlineData("many --production --database Sqlite", "--production")]
    [InlineData("failover --production", "--production")]
    public void An_option_that_the_run_cannot_apply_is_rejected(string arguments, string option) => Assert.Contains(
        BenchCommand.Create().Parse(arguments).Errors, error => error.Message.Contains(option, StringComparison.Ordinal));

    [Fact]
    public void Help_lists_every_scenario_within_100_columns()
    {
        using var output = new StringWriter();
        Assert.Equal(0, BenchCommand.Create().Parse("--help").Invoke(new InvocationConfiguration { Output = output }));
        var help = output.ToString();
        Assert.All(AllScenarios.List, scenario => Assert.Contains($"\n  {scenario.Name} ", help, StringComparison.Ordinal));
        Assert.All(help.Split('\n'), line => Assert.True(line.Length <= 100, line));
    }

    [Theory]
    [InlineData("--rate", "0")]
    [InlineData("--rate", "50,500")]
    [InlineData("--seconds", "0")]
    [InlineData("--minutes", "15")]
    [InlineData("--customer", "nobody")]
    [InlineData("--heap", "2")]
    [InlineData("--transport", "smtp")]
    public void An_invalid_value_is_reported_with_its_option(string option, string value) => Assert.Contains(
        BenchCommand.Create().Parse(["steady", option, value]).Errors,
        error => error.Message.Contains(option, StringComparison.Ordinal));
}
