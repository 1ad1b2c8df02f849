using System.Text.Json;

namespace Webhook.Cli.Demo;

/// <summary>The cluster demo. Under traffic, a node is killed while it holds a retry, and is then started again.</summary>
internal sealed class FailoverScript(DemoStage stage) : IDemoScript
{
    /// <summary>Long enough to kill the node before the retry is due.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private const int EventsPerSecond = 10;

    private readonly DemoCluster _cluster = stage.Cluster;
    private readonly DemoLog _log = stage.Log;
    private int _sent;

    public async Task RunAsync(CancellationToken cancellation)
    {
        await _cluster.StartAsync(cancellation);
        _log.Print($"The cluster is up. Watch it at {new Uri(_cluster.Nodes[0].Url, "cluster")}", "bold");
        await stage.SubscribeAsync(SampleCustomers.All, cancellation);
        _log.Print($"Each of {SampleCustomers.All.Count} customers has a subscription, which lives on one node:", "bold");
        var hosts = await ShowHostsAsync(cancellation);
        // The other nodes serve the dashboard and the customer portal.
        var failing = SampleCustomers.All.First(customer => hosts[customer] == _cluster.Nodes[^1]);
        var others = SampleCustomers.All.Where(customer => customer != failing).ToList();

        _log.Print($"A service is now sending {EventsPerSecond} events a second over Akka remoting.", "bold");
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1) / EventsPerSecond);
        var traffic = SendAsync(others, timer, cancellation);
        await _cluster.WaitUntilAsync(() => stage.Ledger.Entries.Count(e => e.Deliveries > 0) >= others.Count, cancellation);

        var killed = await KillDuringRetryAsync(failing, cancellation);
        await AwaitTakeoverAsync(failing, killed, cancellation);
        await RestartAsync(killed, cancellation);

        timer.Dispose();
        _log.Print("The service has stopped sending. Waiting for the last deliveries.", "bold");
        await traffic;
        await _cluster.WaitUntilAsync(() => stage.Ledger.IsSettled, cancellation);
    }

    public IReadOnlyList<string> Report()
    {
        var entries = stage.Ledger.Entries;
        var longestWait = entries.Select(e => e.ReceiptWait).DefaultIfEmpty().Max();
        _log.PrintBlock(() => TextLayout.PrintFields(
        [
            ("Events sent", $"{entries.Count}"),
            ("Longest wait for a receipt", $"{longestWait.TotalSeconds:0.0} s"),
            ("POSTs at the endpoint", $"{entries.Sum(e => e.Posts)}"),
            ("  failed", $"{entries.Sum(e => e.Posts - e.Deliveries)}"),
            ("  first deliveries", $"{entries.Count(e => e.Deliveries > 0)}"),
            ("  duplicates", $"{entries.Sum(e => Math.Max(0, e.Deliveries - 1))} (possible with at-least-once delivery)"),
        ]));
        Console.WriteLine(stage.Ledger.Totals);
        return [.. stage.Ledger.DescribeMissing()];
    }

    /// <summary>Sends to the customers in turn until the timer is disposed, and then waits for the receipts.</summary>
    private async Task SendAsync(List<string> customers, PeriodicTimer timer, CancellationToken cancellation)
    {
        List<Task> receipts = [];
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            receipts.Add(SendAsync(customers[receipts.Count % customers.Count], cancellation));
        }

        await Task.WhenAll(receipts);
    }

    private Task SendAsync(string customer, CancellationToken cancellation) =>
        stage.Sender.SendAsync(SampleCustomers.CreateEvent(customer, $"lesson-{Interlocked.Increment(ref _sent)}"), cancellation);

    private async Task<DemoNode> KillDuringRetryAsync(string customer, CancellationToken cancellation)
    {
        _log.Print($"The endpoint of {customer} has an outage:", "bold");
        stage.Endpoint.RespondWith(customer, _ => StatusCodes.Status503ServiceUnavailable);
        stage.Ledger.IsShown = subscription => subscription == customer;
        await SendAsync(customer, cancellation);
        JsonElement view = default;
        await _cluster.WaitUntilAsync(
            async () => (view = await stage.GetAsync(customer, cancellation)).GetProperty("phase").ValueEquals("Waiting"),
            cancellation);
        var (node, retry) = (_cluster.HostOf(view), view.GetProperty("retry"));
        var dueIn = retry.GetProperty("due_at").GetDateTimeOffset() - DateTimeOffset.UtcNow;
        _log.Print(
            "state",
            $"{customer}: {node.Name} holds retry {retry.GetProperty("number")} of {retry.GetProperty("of")}, "
                + $"due in {Math.Max(0, dueIn.TotalSeconds):0} s",
            "cyan");
        _log.Print($"Killing {node.Name} (process {node.ProcessId}) without warning. The endpoint then recovers.", "bold red");
        await node.KillAsync();
        stage.Endpoint.RespondWith(customer, _ => StatusCodes.Status200OK);
        return node;
    }

    /// <summary>Sends no request for the subscription until its retry has arrived, because a request would wake it.</summary>
    private async Task AwaitTakeoverAsync(string customer, DemoNode killed, CancellationToken cancellation)
    {
        var killedAt = _log.Elapsed;
        await _cluster.WaitUntilAsync(
            async () => (await _cluster.FindMemberAsync(killed, cancellation))?.GetProperty("reachable").GetBoolean() != true,
            cancellation);
        _log.Print("cluster", $"{killed.Name} is unreachable; the sender keeps retrying events for its subscriptions", "cyan");
        await _cluster.WaitUntilAsync(async () => await _cluster.FindMemberAsync(killed, cancellation) is null, cancellation);
        _log.Print("cluster", $"{killed.Name} was removed; its subscriptions are moving to the other nodes", "cyan");
        await _cluster.WaitUntilAsync(() => FindDelivery() is not null, cancellation);
        var successor = _cluster.HostOf(await stage.GetAsync(customer, cancellation));
        _log.Print(
            $"The retry was made by {successor.Name}, {(FindDelivery()!.Value - killedAt).TotalSeconds:0} s after {killed.Name} "
                + "was killed. The subscriptions now live on two nodes:",
            "bold");
        await ShowHostsAsync(cancellation);

        TimeSpan? FindDelivery() => stage.Ledger.Entries.Single(e => e.Subscription == customer).DeliveredAt;
    }

    private async Task RestartAsync(DemoNode node, CancellationToken cancellation)
    {
        _log.Print($"Starting {node.Name} again.", "bold");
        await _cluster.StartAsync(cancellation);
        _log.Print("cluster", $"{node.Name} is up", "cyan");
        await _cluster.WaitUntilAsync(
            async () => (await _cluster.CountShardsAsync(cancellation)).GetValueOrDefault(node) > 0, cancellation);
        _log.Print($"The cluster is moving subscriptions back to {node.Name}, a few at a time:", "bold");
        await ShowHostsAsync(cancellation);
    }

    /// <summary>Prints which subscriptions each node hosts, and returns each subscription's node.</summary>
    private async Task<Dictionary<string, DemoNode>> ShowHostsAsync(CancellationToken cancellation)
    {
        Dictionary<string, DemoNode> hosts = [];
        foreach (var customer in SampleCustomers.All)
        {
            hosts[customer] = _cluster.HostOf(await stage.GetAsync(customer, cancellation));
        }

        List<string[]> rows =
        [
            .. from node in _cluster.Nodes
               let own = SampleCustomers.All.Where(customer => hosts[customer] == node).ToList()
               select new[]
               {
                   node.Name, node.Address, $"{own.Count}", node.IsRunning ? string.Join(", ", own.Take(2)) : "(killed)",
               },
        ];
        _log.PrintBlock(new TextTable(["node", "address", "subscriptions", "for example"], rows).Print);
        return hosts;
    }
}
