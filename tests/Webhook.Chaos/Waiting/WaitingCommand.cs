using System.CommandLine;
using Webhook.Harness.CommandLine;

namespace Webhook.Chaos.Waiting;

internal static class WaitingCommand
{
    public static Command Create()
    {
        var subscriptions = new Option<int>("--subscriptions")
        {
            Description = "Number of waiting subscriptions, 100 to 1,000,000",
            DefaultValueFactory = _ => 100_000
        };
        var interval = new Option<double>("--interval-minutes")
        {
            Description = "Retry interval; must exceed the time to create all subscriptions",
            DefaultValueFactory = _ => 10
        };
        var nodes = new Option<int>("--nodes") { Description = "Number of nodes, 3 to 9", DefaultValueFactory = _ => 3 };
        subscriptions.Within(100, 1_000_000);
        interval.Within(0.5, 60);
        nodes.Within(3, 9);
        var command = new Command("waiting", "Kills a node just before many retries are due, and measures how late they arrive")
        {
            subscriptions, interval, nodes,
        };
        command.SetAction((parsed, cancellation) => new WaitingRun(
            parsed.GetValue(subscriptions), TimeSpan.FromMinutes(parsed.GetValue(interval)), parsed.GetValue(nodes)).RunAsync(cancellation));
        return command;
    }
}
