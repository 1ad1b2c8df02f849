using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using Spectre.Console;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;
using Webhook.Messages;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// Measures the longest wait for a receipt while nodes or the database fail. There is one sender for each node and transport,
/// so the figure covers senders that use a failed node as well as those that do not. All faults reuse one cluster.
/// </summary>
internal sealed class Failover : Scenario
{
    private const long Subscriptions = 100;

    /// <summary>Each sender sends one event in each interval.</summary>
    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>How long a failover manager takes to notice that the primary is gone.</summary>
    private static readonly TimeSpan PromotionDelay = TimeSpan.FromSeconds(5);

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
        new("silent-primary", FaultKind.SilentPrimary, ..0),
        new("silent-in-write", FaultKind.SilentInWrite, 1..2),
        new("silent-in-heartbeat", FaultKind.SilentInHeartbeat, 1..2),
        new("no-database", FaultKind.NoDatabase, 1..2),
        new("silent-primary-and-nodes", FaultKind.SilentPrimary, ..^1),
    ];

    /// <summary>Each fault needs new subscriptions, because an endpoint that was healthy gets quick retries.</summary>
    private long _usedForRetries;

    private enum FaultKind
    {
        Kill,
        Freeze,
        Restart,
        Shutdown,

        /// <summary>The primary goes silent, as do any victims, and the standby is promoted. Waits count from the promotion.</summary>
        SilentPrimary,

        /// <summary>The victim goes silent once the database has received a journal write from it.</summary>
        SilentInWrite,

        /// <summary>The victim goes silent once its heartbeat has locked its row.</summary>
        SilentInHeartbeat,

        /// <summary>The victim keeps running, but gets no response from any database server.</summary>
        NoDatabase,
    }

    public static IEnumerable<string> FaultNames => Faults.Select(fault => fault.Name);

    public override string Name => "failover";

    public override string Description => "The longest wait for a receipt while nodes or the database fail";

    /// <summary>The load is light, so optimizing code would only take processor time from the other nodes.</summary>
    public override IReadOnlyDictionary<string, string> NodeEnvironment => new Dictionary<string, string>
    {
        ["DOTNET_TieredPGO"] = "0",
        ["DOTNET_TC_CallCountThreshold"] = "FFFF",
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
        ["DOTNET_gcServer"] = "0",
    };

    public override IReadOnlyList<string> NodeSettings => [$"--Webhook:Delivery:Interval={PendingRetries.Interval:c}"];

    /// <summary>A node without API keys refuses requests through a proxy.</summary>
    public override string OperatorKey { get; } = RandomNumberGenerator.GetHexString(40);

    public override bool NeedsServerPair => true;

    public override Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        settings is { Nodes: > 1, Database: not DatabaseKind.Sqlite }
            ? cluster.SubscribeAsync(0, settings.Subscriptions ?? Subscriptions, EndpointPaths.Well, 1, cancellation)
            : throw new InvalidOperationException("The failover scenario needs a database server and a cluster. Add --nodes 3.");

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var figures = new Figures();
        foreach (var fault in Faults.Where(fault => settings.Faults.Count == 0 || settings.Faults.Contains(fault.Name)))
        {
            await RepairAsync(cluster, cancellation);
            await (fault.Kind == FaultKind.SilentPrimary ? cluster.Servers!.StartStandbyAsync() : Task.CompletedTask);
            var retries = await CreateRetriesAsync(cluster, settings, cancellation);
            // New senders and a new proxy remember nothing of the previous fault.
            await using var balancer = new LoadBalancer(cluster.Nodes);
            List<SteadySender> senders =
            [
                .. cluster.Nodes.Select(node => new SteadySender(new LessonEventSenderOptions { ContactPoints = [node.ContactPoint] })),
                .. balancer.Urls.Select(url =>
                    new SteadySender(new LessonEventSenderOptions { Url = url.AbsoluteUri, ApiKey = OperatorKey })),
            ];
            try
            {
                var waits = await MeasureAsync(cluster, settings, fault, senders, retries, cancellation);
                figures[$"{fault.Name}: s by remoting"] = waits.Where((_, i) => !senders[i].UsesHttp).Max().TotalSeconds;
                figures[$"{fault.Name}: s over HTTP"] = waits.Where((_, i) => senders[i].UsesHttp).Max().TotalSeconds;
                if (retries is not null)
                {
                    var lateness = await retries.LatenessAsync(cancellation);
                    figures[$"{fault.Name}: retry late, p50 s"] = Quantiles.Median(lateness);
                    figures[$"{fault.Name}: retry late, max s"] = lateness.Max();
                }

                // A round takes minutes.
                AnsiConsole.MarkupLineInterpolated(
                    $"{fault.Name}: {string.Join(", ", senders.Zip(waits, (sender, wait) => $"{(sender.UsesHttp ? "HTTP" : "remoting")} {wait.TotalSeconds:0.0} s"))}");
            }
            finally
            {
                await Task.WhenAll(senders.Select(sender => sender.DisposeAsync().AsTask()));
            }
        }

        return figures;
    }

    private async Task<PendingRetries?> CreateRetriesAsync(
        BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        if (settings.Waiting is not { } count)
        {
            return null;
        }

        var first = (settings.Subscriptions ?? Subscriptions) + _usedForRetries;
        _usedForRetries += count;
        return await PendingRetries.CreateAsync(cluster, first, count, cancellation);
    }

    /// <summary>Returns each sender's longest wait. Fails unless every event arrives at the endpoint.</summary>
    private static async Task<TimeSpan[]> MeasureAsync(
        BenchCluster cluster, BenchSettings settings, Fault fault, List<SteadySender> senders, PendingRetries? retries,
        CancellationToken cancellation)
    {
        var (firstEvent, subscriptions, ticks) = (cluster.TakeEvents(0), settings.Subscriptions ?? Subscriptions, 0);
        using var timer = new PeriodicTimer(SendInterval);
        await SendUntilAsync(() => ticks >= 10);
        await DrainAsync(from: 0);

        var nodes = cluster.Nodes.OrderBy(StartTime).ToArray();
        foreach (var victim in nodes[fault.Victims].Take(1))
        {
            await Eventually.TrueAsync(() => HasShardsAsync(victim, cancellation), () => "the node that will fail has shards", Timeout, cancellation);
        }

        ticks = 0;
        var recovery = InjectAsync(cluster, fault.Kind, nodes[fault.Victims], settings.Database, cancellation);
        await SendUntilAsync(() => recovery.IsCompleted);
        var countFrom = await recovery;
        // A service keeps sending while its earlier events wait, and so does the benchmark.
        var sent = ticks;
        await SendUntilAsync(() => !senders.Exists(sender => sender.IsWaiting(sent)) || ticks * SendInterval > Timeout);
        // Recovering the waiting subscriptions could delay later events too.
        await SendUntilAsync(() => retries is null || retries.AreDelivered || ticks * SendInterval > Timeout);
        var waits = await DrainAsync(countFrom);

        if (nodes.Except(nodes[fault.Victims]).FirstOrDefault(node => !node.IsRunning) is { } exited)
        {
            throw new InvalidOperationException($"A healthy node exited after {fault.Name}; it printed:\n{exited.Output}");
        }

        var events = Enumerable.Range(0, (int)(cluster.TakeEvents(0) - firstEvent));
        await Eventually.TrueAsync(
            () => events.All(i => cluster.Arrivals.At(firstEvent + i) != 0), () => $"every event arrives after {fault.Name}", Timeout, cancellation);
        foreach (var frozen in nodes[fault.Victims].Where(node => node.IsRunning && fault.Kind != FaultKind.Restart))
        {
            frozen.Kill();
            await frozen.ExitedAsync();
        }

        await (fault.Kind >= FaultKind.SilentPrimary ? cluster.Servers!.ResetAsync() : Task.CompletedTask);
        return waits;

        async Task SendUntilAsync(Func<bool> isDone)
        {
            for (; !isDone(); ticks++)
            {
                senders.ForEach(sender => sender.Send(SampleEvent.Of(EventIds.Subscription(Random.Shared.NextInt64(subscriptions)), cluster.TakeEvents(1))));
                await timer.WaitForNextTickAsync(cancellation);
            }
        }

        Task<TimeSpan[]> DrainAsync(long from) => Task.WhenAll(senders.Select(sender => sender.DrainAsync(from, Timeout, cancellation)));
    }

    /// <summary>Completes when the cluster has removed or replaced the victims. Returns the timestamp from which waits count.</summary>
    private static async Task<long> InjectAsync(
        BenchCluster cluster, FaultKind kind, NodeProcess[] victims, DatabaseKind database, CancellationToken cancellation)
    {
        await Task.WhenAll(victims.Select(victim => FailAsync(victim, cluster.LinksOf(victim), kind, database, cancellation)));
        var countFrom = 0L;
        if (kind == FaultKind.SilentPrimary)
        {
            cluster.Servers!.SilencePrimary();
            await Task.Delay(PromotionDelay, cancellation);
            await cluster.Servers.PromoteAsync();
            countFrom = Stopwatch.GetTimestamp();
        }

        var remaining = cluster.Nodes.Count - (kind == FaultKind.Restart ? 0 : victims.Length);
        await UntilMembersAsync(cluster.Nodes.Except(victims).First(), remaining, cancellation);
        return countFrom;
    }

    private static async Task FailAsync(NodeProcess victim, DatabaseLinks links, FaultKind kind, DatabaseKind database, CancellationToken cancellation)
    {
        switch (kind)
        {
            case FaultKind.Kill:
                victim.Kill();
                await victim.ExitedAsync();
                break;
            case FaultKind.Restart:
                victim.Kill();
                await victim.ExitedAsync();
                await victim.StartAsync(cancellation: cancellation);
                break;
            case FaultKind.Shutdown:
                victim.Terminate();
                await victim.ExitedAsync();
                break;
            case FaultKind.Freeze:
                victim.Freeze();
                break;
            case FaultKind.NoDatabase:
                links.Silence();
                await victim.ExitedAsync();
                break;
            default:
                // On PostgreSQL, the journal's statement is prepared, so only its values are sent.
                string[] write = database == DatabaseKind.MariaDb ? ["INSERT INTO journal", "subscription-"] : ["subscription-", "completed_at"];
                string[] statement = kind == FaultKind.SilentInWrite ? write : ["INSERT INTO", "webhook_members"];
                await (kind == FaultKind.SilentPrimary ? Task.CompletedTask : links.First.SilenceAtAsync(statement).WaitAsync(Timeout, cancellation));
                links.Silence();
                victim.Freeze();
                break;
        }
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
