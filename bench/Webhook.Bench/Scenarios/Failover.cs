using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Spectre.Console;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;
using Webhook.Messages;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// Measures the longest wait for a receipt while nodes fail. There is one sender for each node and transport, so the figure
/// covers senders that use a failed node as well as those that do not. All faults reuse one cluster.
/// </summary>
internal sealed class Failover : Scenario
{
    private const long Subscriptions = 100;

    /// <summary>Each sender sends one event in each interval.</summary>
    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private static readonly IReadOnlyList<Fault> Faults =
    [
        new("kill", FaultKind.Kill, 1..2),
        new("kill-oldest", FaultKind.Kill, ..1),
        new("kill-all-but-one", FaultKind.Kill, ..^1),
        new("freeze", FaultKind.Freeze, 1..2),
        new("freeze-oldest", FaultKind.Freeze, ..1),
        new("freeze-all-but-one", FaultKind.Freeze, ..^1),
        new("restart", FaultKind.Restart, 1..2),
        new("restart-oldest", FaultKind.Restart, ..1),
        new("shutdown", FaultKind.Shutdown, 1..2),
        new("shutdown-oldest", FaultKind.Shutdown, ..1),
    ];

    private enum FaultKind
    {
        Kill,
        Freeze,
        Restart,
        Shutdown,
    }

    public static IEnumerable<string> FaultNames => Faults.Select(fault => fault.Name);

    public override string Name => "failover";

    public override string Description => "the longest wait for a receipt while nodes fail, by remoting and through nginx";

    /// <summary>The load is light, so optimizing code would only take processor time from the other nodes.</summary>
    public override IReadOnlyDictionary<string, string> NodeEnvironment => new Dictionary<string, string>
    {
        ["DOTNET_TieredPGO"] = "0",
        ["DOTNET_TC_CallCountThreshold"] = "FFFF",
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
        ["DOTNET_gcServer"] = "0",
    };

    public override Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        settings is { Nodes: > 1, Database: DatabaseKind.PostgreSql }
            ? cluster.SubscribeAsync(0, settings.Subscriptions ?? Subscriptions, EndpointPaths.Well, 1, cancellation)
            : throw new InvalidOperationException("The failover scenario needs PostgreSQL and a cluster. Add --nodes 3.");

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var figures = new Figures();
        foreach (var fault in Faults.Where(fault => settings.Faults.Count == 0 || settings.Faults.Contains(fault.Name)))
        {
            await RepairAsync(cluster, cancellation);
            // New senders and a new proxy remember nothing of the previous fault.
            await using var balancer = new LoadBalancer(cluster.Nodes);
            List<SteadySender> senders =
            [
                .. cluster.Nodes.Select(node => new SteadySender(new LessonEventSenderOptions { ContactPoints = [node.ContactPoint] })),
                .. balancer.Urls.Select(url => new SteadySender(new LessonEventSenderOptions { Url = url.AbsoluteUri })),
            ];
            try
            {
                var waits = await MeasureAsync(cluster, settings, fault, senders, cancellation);
                figures[$"{fault.Name}: s by remoting"] = waits.Where((_, i) => !senders[i].UsesHttp).Max().TotalSeconds;
                figures[$"{fault.Name}: s over HTTP"] = waits.Where((_, i) => senders[i].UsesHttp).Max().TotalSeconds;
                // A round takes minutes.
                AnsiConsole.MarkupLineInterpolated($"{fault.Name}: {string.Join(", ", senders.Zip(waits, (sender, wait) => $"{(sender.UsesHttp ? "HTTP" : "remoting")} {wait.TotalSeconds:0.0} s"))}");
            }
            finally
            {
                await Task.WhenAll(senders.Select(sender => sender.DisposeAsync().AsTask()));
            }
        }

        return figures;
    }

    /// <summary>Returns each sender's longest wait. Fails unless every event arrives at the endpoint.</summary>
    private static async Task<TimeSpan[]> MeasureAsync(
        BenchCluster cluster, BenchSettings settings, Fault fault, List<SteadySender> senders, CancellationToken cancellation)
    {
        var (firstEvent, subscriptions, ticks) = (cluster.TakeEvents(0), settings.Subscriptions ?? Subscriptions, 0);
        using var timer = new PeriodicTimer(SendInterval);
        await SendUntilAsync(() => ticks >= 10);
        await DrainAsync();

        var nodes = cluster.Nodes.OrderBy(StartTime).ToArray();
        await Eventually.TrueAsync(() => HasShardsAsync(nodes[fault.Victims][0], cancellation), () => "the node that will fail has shards", Timeout, cancellation);
        ticks = 0;
        var recovery = InjectAsync(fault.Kind, nodes[fault.Victims], nodes.Except(nodes[fault.Victims]).First(), nodes.Length, cancellation);
        await SendUntilAsync(() => recovery.IsCompleted);
        await recovery;
        // A service keeps sending while its earlier events wait, and so does the benchmark.
        var sent = ticks;
        await SendUntilAsync(() => !senders.Exists(sender => sender.IsWaiting(sent)) || ticks * SendInterval > Timeout);
        var waits = await DrainAsync();

        if (nodes.Except(nodes[fault.Victims]).FirstOrDefault(node => !node.IsRunning) is { } exited)
        {
            throw new InvalidOperationException($"A healthy node exited after {fault.Name}; it printed:\n{exited.Output}");
        }

        var events = Enumerable.Range(0, (int)(cluster.TakeEvents(0) - firstEvent));
        await Eventually.TrueAsync(
            () => events.All(i => cluster.Arrivals.At(firstEvent + i) != 0), () => $"every event arrives after {fault.Name}", Timeout, cancellation);
        foreach (var frozen in fault.Kind == FaultKind.Freeze ? nodes[fault.Victims] : [])
        {
            frozen.Kill();
            await frozen.ExitedAsync();
        }

        return waits;

        async Task SendUntilAsync(Func<bool> isDone)
        {
            for (; !isDone(); ticks++)
            {
                senders.ForEach(sender => sender.Send(SampleEvent.Of(EventIds.Subscription(Random.Shared.NextInt64(subscriptions)), cluster.TakeEvents(1))));
                await timer.WaitForNextTickAsync(cancellation);
            }
        }

        Task<TimeSpan[]> DrainAsync() => Task.WhenAll(senders.Select(sender => sender.DrainAsync(Timeout, cancellation)));
    }

    /// <summary>Completes when the cluster has removed or replaced the victims.</summary>
    private static async Task InjectAsync(FaultKind kind, NodeProcess[] victims, NodeProcess survivor, int nodes, CancellationToken cancellation)
    {
        Array.ForEach(victims, kind switch
        {
            FaultKind.Freeze => node => node.Freeze(),
            FaultKind.Shutdown => node => node.Terminate(),
            _ => node => node.Kill(),
        });
        foreach (var victim in kind == FaultKind.Freeze ? [] : victims)
        {
            await victim.ExitedAsync();
            if (kind == FaultKind.Restart)
            {
                await victim.StartAsync(cancellation: cancellation);
            }
        }

        await UntilMembersAsync(survivor, kind == FaultKind.Restart ? nodes : nodes - victims.Length, cancellation);
    }

    /// <summary>Starts the failed nodes again, one after another, so that the processes' ages are those of the members.</summary>
    private static async Task RepairAsync(BenchCluster cluster, CancellationToken cancellation)
    {
        foreach (var node in cluster.Nodes.Where(node => !node.IsRunning))
        {
            await node.StartAsync(cancellation: cancellation);
        }

        await Task.WhenAll(cluster.Nodes.Select(node => UntilMembersAsync(node, cluster.Nodes.Count, cancellation)));
    }

    private static Task UntilMembersAsync(NodeProcess node, int count, CancellationToken cancellation) => Eventually.TrueAsync(
        async () =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250), cancellation);
            return await node.HasMembersAsync(count, cancellation);
        },
        () => $"the cluster has {count} members; the node printed:\n{node.Output}",
        Timeout,
        cancellation);

    private static DateTime StartTime(NodeProcess node)
    {
        using var process = Process.GetProcessById(node.ProcessId);
        return process.StartTime;
    }

    private static async Task<bool> HasShardsAsync(NodeProcess node, CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(250), cancellation);
        var view = await node.Api.GetFromJsonAsync<JsonElement>("/v1/cluster", cancellation);
        return view.TryGetProperty("regions", out var regions) && regions.ValueKind == JsonValueKind.Array && regions.EnumerateArray().Any(region =>
            region.GetProperty("address").GetString()!.EndsWith(node.ContactPoint, StringComparison.Ordinal) && region.GetProperty("entities").GetInt32() > 0);
    }

    /// <param name="Name">The value for <c>--fault</c>.</param>
    /// <param name="Kind">What happens to the victims.</param>
    /// <param name="Victims">The nodes that fail, counted from the oldest.</param>
    private sealed record Fault(string Name, FaultKind Kind, Range Victims);
}
