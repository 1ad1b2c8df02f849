using System.CommandLine;

namespace Webhook.Cli.Demo;

/// <summary><c>demo</c>: shows delivery and retries end to end, with no setup.</summary>
internal static class DemoCommand
{
    public static Command Create(NodeFactory createNode)
    {
        var command = new Command(
            "demo", "Run a self-contained demo of delivery and retries, with a node, a sender and failing endpoints");
        command.SetAction((_, cancellation) => RunAsync(createNode, cancellation));
        return command;
    }

    private static async Task<int> RunAsync(NodeFactory createNode, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(TimeSpan.FromSeconds(55));
        var ledger = new DemoLedger(TimeProvider.System);
        await using var endpoint = await DemoEndpoint.StartAsync(ledger);
        await using var node = await DemoNode.StartAsync(createNode, deadline.Token);
        await using var sender = DemoSender.Start(node.ContactPoint, ledger);
        using var api = new ApiConnection(node.Url, key: null);
        var script = new DemoScript(api, sender, endpoint, ledger);
        try
        {
            await script.RunAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            ledger.Print("The demo timed out. The table shows which events are missing.");
        }

        ledger.PrintTable();
        var deviations = script.Deviations().ToList();
        deviations.ForEach(Console.Error.WriteLine);
        return deviations.Count == 0 ? 0 : 1;
    }
}
