using Spectre.Console;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Report;
using Webhook.Bench.Scenarios;

namespace Webhook.Bench.Running;

/// <summary>Runs scenarios on one database.</summary>
internal static class BenchRun
{
    public static Task<int> RunAsync(Scenario scenario, BenchSettings settings, CancellationToken cancellation) =>
        RunAsync([scenario], settings, cancellation);

    /// <summary>Returns the exit code: 0, or 1 if an event was lost or the run failed.</summary>
    public static async Task<int> RunAsync(
        IReadOnlyList<Scenario> scenarios, BenchSettings settings, CancellationToken cancellation)
    {
        try
        {
            await using var cluster = await BenchCluster.StartAsync(settings, scenarios[0], cancellation);
            var all = Enumerable.Range(0, settings.Rounds).Select(_ => new Figures()).ToList();
            foreach (var scenario in scenarios)
            {
                if (scenario != scenarios[0])
                {
                    await cluster.ReconfigureNodesAsync([.. scenario.NodeSettings, .. settings.Settings], cancellation);
                }

                var rounds = await RunRoundsAsync(cluster, scenario, settings, cancellation);
                FiguresTable.Print(rounds);
                foreach (var (round, merged) in rounds.Zip(all))
                {
                    foreach (var (name, value) in round.Values)
                    {
                        merged[scenarios.Count == 1 ? name : $"{scenario.Name}: {name}"] = value;
                    }
                }
            }

            if (settings.Output is { } file)
            {
                await ResultFile.WriteAsync(file, settings, all, cancellation);
            }

            return 0;
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException)
        {
            AnsiConsole.MarkupLineInterpolated($"[red]{e.Message}[/]");
            return 1;
        }
    }

    private static async Task<List<Figures>> RunRoundsAsync(
        BenchCluster cluster, Scenario scenario, BenchSettings settings, CancellationToken cancellation)
    {
        var customers = string.Join(", ", settings.Customers);
        var setup = $"{settings.Database}, {settings.Nodes} node(s), {settings.Rounds} round(s); customers: {customers}";
        // A description names the scenario's own sizes.
        var description = settings.Grown is null ? scenario.Description : "On a grown platform";
        AnsiConsole.MarkupLineInterpolated($"[bold]{scenario.Name}[/]: {description}; {setup}");
        await scenario.PrepareAsync(cluster, settings, cancellation);
        var rounds = new List<Figures>();
        for (var round = 1; round <= settings.Rounds; round++)
        {
            var before = MachineTime.Now();
            rounds.Add(await scenario.RunAsync(cluster, settings, cancellation));
            rounds[^1]["processor time that the host withheld, %"] = MachineTime.Now().StolenSince(before) * 100;
            AnsiConsole.MarkupLineInterpolated($"round {round} of {settings.Rounds}: {FiguresTable.Line(rounds[^1])}");
        }

        return rounds;
    }
}
