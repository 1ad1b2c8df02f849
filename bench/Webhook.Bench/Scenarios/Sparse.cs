using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// Customers who get an event now and then, so that each event needs a new connection: what that adds to the CPU time of a node, and of
/// <see cref="HttpClient"/> with its defaults.
/// </summary>
internal sealed class Sparse : Scenario
{
    /// <summary>As many POSTs at a time as the reference makes.</summary>
    private const long Customers = 64;
    private const long OnKept = 30_000;
    private const long OnNew = 3_000;
    private const double PlainSeconds = 3;
    private const int WarmUpLoads = 2;

    public override string Name => "sparse";

    public override string Description => "The cost of a new HTTPS connection for each event";

    public override IReadOnlyList<string> NodeSettings => [LocalhostByIPv6];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        for (var load = 0; load < WarmUpLoads; load++)
        {
            await RunAsync(cluster, settings, cancellation);
        }
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var plain = await PlainAsync(cluster, EndpointPaths.Plain, cancellation);
        var plainOnNew = await PlainAsync(cluster, EndpointPaths.Closing, cancellation);
        var node = await NodeAsync(cluster, EndpointPaths.Well, OnKept, cancellation);
        var nodeOnNew = await NodeAsync(cluster, EndpointPaths.Closing, settings.Events ?? OnNew, cancellation);
        return new Figures
        {
            ["CPU µs per event, node"] = node,
            ["CPU µs per event, node, new connection"] = nodeOnNew,
            ["CPU µs per POST, HttpClient"] = plain,
            ["CPU µs per POST, HttpClient, new connection"] = plainOnNew,
            ["what a new connection adds, of what it adds to HttpClient"] = (nodeOnNew - node) / (plainOnNew - plain),
        };
    }

    private static async Task<double> NodeAsync(BenchCluster cluster, string path, long events, CancellationToken cancellation)
    {
        await cluster.SubscribeToAsync(0, Customers, _ => cluster.SecureUrlOf(path), 1, cancellation);
        return await MicrosecondsAsync(() => cluster.Nodes.Select(n => n.ProcessId), async () =>
        {
            await Load.RunAsync(cluster, new SendOrder(cluster.TakeEvents(events), events, Customers, 1_000), cancellation);
            return events;
        });
    }

    private static Task<double> PlainAsync(BenchCluster cluster, string path, CancellationToken cancellation) => MicrosecondsAsync(
        () => [cluster.Plain.Id],
        async () => (await cluster.Plain.AskAsync<PlainOrder, PlainAnswer>(new PlainOrder(cluster.SecureUrlOf(path), PlainSeconds), cancellation)).Posts);

    /// <summary>CPU time of <paramref name="processes"/> for each POST that <paramref name="load"/> makes.</summary>
    private static async Task<double> MicrosecondsAsync(Func<IEnumerable<int>> processes, Func<Task<long>> load)
    {
        var before = Seconds();
        var posts = await load();
        return (Seconds() - before) / posts * 1_000_000;

        double Seconds() => processes().Sum(id => ProcessCost.Of(id).CpuSeconds);
    }
}
