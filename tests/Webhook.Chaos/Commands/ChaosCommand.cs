using System.CommandLine;
using Webhook.Chaos.Faults;
using Webhook.Harness.CommandLine;

namespace Webhook.Chaos.Commands;

internal static class ChaosCommand
{
    public static RootCommand Create()
    {
        var minutes = new Option<double>("--minutes") { Description = "How long to inject faults", DefaultValueFactory = _ => 2 };
        var seed = new Option<int>("--seed")
        {
            Description = "Repeats the faults of an earlier run",
            DefaultValueFactory = _ => Environment.TickCount & 0xFFFF
        };
        var nodes = new Option<int>("--nodes") { Description = "Number of nodes, 3 to 9", DefaultValueFactory = _ => 3 };
        var kinds = new Option<FaultKind[]>("--faults")
        {
            Description = "Faults to inject",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => Enum.GetValues<FaultKind>()
        };
        var lengths = new Option<int[]>("--lengths")
        {
            Description = "Seconds that database faults last, 1 to 60",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [1, 8, 25]
        };
        var atLeast = new Option<int>("--at-least")
        {
            Description = "Minimum number of each fault and length, even if that takes longer than --minutes",
            DefaultValueFactory = _ => 0
        };
        var each = new Option<int>("--subscriptions")
        {
            Description = "Busy subscriptions for each of the six endpoint behaviours, 1 to 100",
            DefaultValueFactory = _ => 4
        };
        var every = new Option<int>("--every-ms") { Description = "Milliseconds between a subscription's events, at least 10", DefaultValueFactory = _ => 250 };
        var scenario = new Option<Scenario>("--scenario")
        {
            Description = "Runs a fixed plan with its own limits instead of a random plan",
            DefaultValueFactory = _ => Scenario.Random
        };
        var folder = new Option<string?>("--folder") { Description = "Keeps the logs of senders, endpoints and nodes in this folder" };
        var program = new Option<FileInfo>("--program") { Description = "Runs the nodes from another build's Webhook.Cluster.dll" };
        lengths.Validators.Add(result =>
        {
            if (result.Tokens.Any(token => int.TryParse(token.Value, out var seconds) && seconds is < 1 or > 60))
            {
                result.AddError("--lengths: expected seconds from 1 to 60.");
            }
        });
        minutes.Within(0.1, 24 * 60);
        nodes.Within(3, 9);
        atLeast.Within(0, 100);
        each.Within(1, 100);
        every.Within(10, 60_000);
        var root = new RootCommand("Injects faults into a cluster and checks that no accepted event is lost")
        {
            minutes, seed, nodes, kinds, lengths, atLeast, each, every, scenario, folder, program,
        };
        root.SetAction((parsed, cancellation) => new ChaosRun(new ChaosSettings(
            parsed.GetValue(seed),
            parsed.GetValue(minutes),
            parsed.GetValue(nodes),
            [.. parsed.GetRequiredValue(kinds).Distinct()],
            [.. parsed.GetRequiredValue(lengths).Distinct().Select(seconds => TimeSpan.FromSeconds(seconds))],
            parsed.GetValue(atLeast),
            parsed.GetValue(each),
            TimeSpan.FromMilliseconds(parsed.GetValue(every)),
            parsed.GetValue(scenario),
            parsed.GetValue(folder),
            parsed.GetValue(program)?.FullName)).RunAsync(cancellation));
        return root;
    }
}
