using System.CommandLine;
using Webhook.Bench.Commands;
using Webhook.Chaos.Commands;
using Webhook.Chaos.Waiting;
using Webhook.Cli;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Documentation;

/// <summary>The check of the manual that needs the benchmark and chaos programs.</summary>
public sealed class ManualTests
{
    [Fact]
    public void Each_command_line_parses()
    {
        var chaos = ChaosCommand.Create();
        chaos.Subcommands.Add(WaitingCommand.Create());
        var programs = new Dictionary<string, RootCommand>
        {
            ["src/Webhook.Cluster"] = CommandLine.Create(new NodeHost()),
            ["bench/Webhook.Bench"] = BenchCommand.Create(),
            ["tests/Webhook.Chaos"] = chaos,
        };
        // Node settings are checked by another test, and the fuzzer has no options.
        var commands = Manual.Pages.SelectMany(page => page.Commands)
            .Where(c => !c.Arguments.StartsWith("--Webhook:", StringComparison.Ordinal) && c.Project != "tests/Webhook.Fuzz")
            .ToList();
        Assert.Equal(programs.Keys.Order(), commands.Select(c => c.Project).Distinct().Order());
        Assert.All(commands, c => Assert.Empty(programs[c.Project].Parse(c.Arguments).Errors));
    }
}
