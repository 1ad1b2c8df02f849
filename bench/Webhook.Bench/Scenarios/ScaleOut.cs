using System.Diagnostics;
using System.Text.Json;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Databases;
using Webhook.Harness.Waiting;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// Doubles the cluster until it has 16 nodes (or <c>--nodes</c>), then kills a node under load. Each node may have only four
/// requests in flight to a slow endpoint, so waiting limits the rate, and not the machine's cores.
/// </summary>
internal sealed class ScaleOut : Scenario
{
    private const int MaxNodes = 16;
    private const int RequestsPerNode = 4;
    private const int Shards = 100;

    /// <summary>Enough that the shards differ little in size.</summary>
    private const long Subscriptions = 6_400;

    /// <summary>Forty seconds of work.</summary>
    private const long EventsPerNode = 800;

    private const int InFlight = 500;

    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RebalanceTimeout = TimeSpan.FromMinutes(10);

    public override string Name => "scale-out";

    public override string Description => "How evenly work spreads over 1 to 16 throttled nodes";

    public override IReadOnlyList<string> NodeSettings =>
    [
        "--Webhook:Cluster:Discovery=Database",
        "--Webhook:Cluster:StableAfter=13s",
        // Otherwise subscriptions would be passivated while the cluster grows, and only the larger sizes would have to wake them.
        "--Webhook:Cluster:PassivateAfter=1h",
        $"--Webhook:Delivery:MaxInFlightPerNode={RequestsPerNode}",
        $"--Webhook:Delivery:MaxInFlightPerHost={RequestsPerNode}",
    ];

    /// <summary>Sixteen processes that each optimize their code and fill a large heap would keep a small machine busy.</summary>
    public override IReadOnlyDictionary<string, string> NodeEnvironment => new Dictionary<string, string>
    {
        ["DOTNET_TieredPGO"] = "0",
        ["DOTNET_TC_CallCountThreshold"] = "FFFF",
        ["DOTNET_gcServer"] = "0",
    };

    public override bool AddsNodes => true;

    public override async Task PrepareDatabaseAsync(PostgresServer server, CancellationToken cancellation)
    {
        await server.RunAsync("ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements", cancellation);
        await server.StopAsync();
        await server.StartAsync();
        await server.RunAsync("CREATE EXTENSION pg_stat_statements", cancellation);
    }

    public override Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        JournalSeed.RegisterAsync(cluster, settings.Subscriptions ?? Subscriptions, EndpointPaths.Slow, cancellation);

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        await cluster.ResizeAsync(1, cancellation);
        await cluster.WakeAsync(0, settings.Subscriptions ?? Subscriptions, cancellation);
        var figures = new Figures();
        for (var nodes = 1; nodes <= (settings.Nodes > 1 ? settings.Nodes : MaxNodes); nodes *= 2)
        {
            var startedAt = Stopwatch.GetTimestamp();
            await cluster.ResizeAsync(nodes, cancellation);
            await Eventually.TrueAsync(
                () => IsBalancedAsync(cluster, cancellation),
                () => $"{nodes} nodes share the shards evenly",
                RebalanceTimeout,
                cancellation);
            figures[$"{nodes} nodes: s to start and rebalance"] = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;

            await Load.RunAsync(cluster, Order(cluster, settings, share: 0.25), cancellation);
            var (order, cpuBefore) = (Order(cluster, settings), CpuSeconds(cluster));
            var (_, seconds) = await Load.RunAsync(cluster, order, cancellation);
            figures[$"{nodes} nodes: deliveries/s"] = order.Count / seconds;
            figures[$"{nodes} nodes: cores used by nodes and database"] = (CpuSeconds(cluster) - cpuBefore) / seconds;
            figures[$"{nodes} nodes: times one node"] = figures[$"{nodes} nodes: deliveries/s"] / figures["1 nodes: deliveries/s"];
            await MeasureIdleAsync(cluster, figures, cancellation);
        }

        await KillUnderLoadAsync(cluster, Order(cluster, settings), figures, cancellation);
        return figures;
    }

    private static SendOrder Order(BenchCluster cluster, BenchSettings settings, double share = 1)
    {
        var events = (long)((settings.Events ?? EventsPerNode) * cluster.Nodes.Count * share);
        return new SendOrder(cluster.TakeEvents(events), events, settings.Subscriptions ?? Subscriptions, settings.InFlight ?? InFlight);
    }

    private static double CpuSeconds(BenchCluster cluster) =>
        cluster.Nodes.Select(node => node.ProcessId).Append(cluster.Postgres!.ProcessId).Sum(id => ProcessCost.Of(id).CpuSeconds);

    private static async Task<bool> IsBalancedAsync(BenchCluster cluster, CancellationToken cancellation)
    {
        // Each request asks every shard for its size, so poll slowly.
        await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
        var view = await cluster.Nodes[0].Api.GetFromJsonAsync<JsonElement>("/v1/cluster", cancellation);
        if (!view.TryGetProperty("regions", out var regions) || regions.ValueKind != JsonValueKind.Array)
        {
            return false;
        }

        var shards = regions.EnumerateArray().Select(region => region.GetProperty("shards").EnumerateObject().Count()).ToList();
        return shards.Count == cluster.Nodes.Count && shards.Sum() == Shards && shards.Max() <= Math.Ceiling((double)Shards / shards.Count);
    }

    private static async Task MeasureIdleAsync(BenchCluster cluster, Figures figures, CancellationToken cancellation)
    {
        const string Statements = "SELECT SUM(calls) FROM pg_stat_statements";
        const string Connections = "SELECT COUNT(*) - 1 FROM pg_stat_activity WHERE backend_type = 'client backend'";
        var (server, nodes) = (cluster.Postgres!, cluster.Nodes.Count);
        // Lets the last deliveries reach the subscription list.
        await Task.Delay(IdleTime, cancellation);
        var before = await server.RunAsync(Statements, cancellation);
        await Task.Delay(IdleTime, cancellation);
        figures[$"{nodes} nodes: statements/s of an idle node"] = (await server.RunAsync(Statements, cancellation) - before) / IdleTime.TotalSeconds / nodes;
        figures[$"{nodes} nodes: connections of an idle node"] = (double)await server.RunAsync(Connections, cancellation) / nodes;
    }

    /// <summary>The load fails unless every accepted event arrives.</summary>
    private static async Task KillUnderLoadAsync(BenchCluster cluster, SendOrder order, Figures figures, CancellationToken cancellation)
    {
        var (arrived, duplicates) = (cluster.Arrivals.Distinct, cluster.Arrivals.Again);
        var load = Load.RunAsync(cluster, order, cancellation);
        await Eventually.TrueAsync(
            () => load.IsCompleted || cluster.Arrivals.Distinct - arrived >= order.Count / 10,
            () => "deliveries start",
            RebalanceTimeout,
            cancellation);
        cluster.KillNewestNode();
        figures["after a kill: s for the whole load"] = (await load).Seconds;
        figures["after a kill: events lost"] = order.Numbers.Count(number => cluster.Arrivals.At(number) == 0);
        figures["after a kill: duplicates"] = cluster.Arrivals.Again - duplicates;
    }
}
