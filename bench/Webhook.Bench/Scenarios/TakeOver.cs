using System.Diagnostics;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// One of two nodes dies during an outage of all endpoints. Every customer has a full deduplication window and is waiting for a
/// retry, and one in fifty has a nearly full queue. The survivor gets new events, and then delivers everything.
/// </summary>
internal sealed class TakeOver : Scenario
{
    private const long Customers = 5_000;
    private const int CustomersPerFullQueue = 50;
    private const int WindowIds = 1_000;
    private const int SnapshotBytesPerId = 70;
    private const long QueuedEvents = 9_600;
    private const int EventsPerSecond = 50;
    private const int TrafficSeconds = 60;
    private const int InFlight = 200;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(20);

    public override string Name => "take-over";

    public override string Description => "One of two nodes dies, with 5,000 waiting customers and 100 full queues";

    public override IReadOnlyList<string> NodeSettings =>
        ["--Webhook:Delivery:Interval=00:01:30", "--Webhook:Delivery:Retries=20", OneHostForAll];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        if (settings is not { Nodes: 2, Rounds: 1, Subscriptions: null or >= CustomersPerFullQueue })
        {
            throw new InvalidOperationException(
                $"take-over needs --nodes 2 --rounds 1, and at least {CustomersPerFullQueue} subscriptions.");
        }

        var (customers, fullQueues) = SizesOf(settings);
        await CreateEstablishedCustomerAsync(cluster, cancellation);
        await JournalSeed.CopyAsync(cluster, fullQueues, customers - 1, EndpointPaths.Gated, cancellation);

        cluster.Arrivals.IsOpen = false;
        await Load.SendAsync(cluster, ToFirstCustomer(cluster, settings.Events ?? QueuedEvents), cancellation);
        await JournalSeed.CopyAsync(cluster, 1, fullQueues - 1, EndpointPaths.Gated, cancellation);
        for (var number = 1; number < fullQueues; number++)
        {
            await cluster.WakeAsync(number, 1, cancellation);
        }

        await Load.SendAsync(cluster, ToSmallCustomers(cluster, settings, customers), cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var figures = new Figures();
        cluster.KillNewestNode();
        var survivor = cluster.Nodes[0];
        var running = SendAndDrainAsync(cluster, settings, figures, cancellation);
        var samples = new List<(bool IsReady, double Events, double Windows)>();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (!running.IsCompleted && await timer.WaitForNextTickAsync(cancellation))
        {
            using var ready = await survivor.Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative), cancellation);
            var metrics = await NodeMetrics.ReadAsync(survivor, cancellation);
            samples.Add((ready.IsSuccessStatusCode, metrics.Sum("webhook_memory_used"), metrics.WindowsUsed));
        }

        await running;
        if (survivor.Output.Contains(nameof(OutOfMemoryException), StringComparison.Ordinal))
        {
            throw new InvalidOperationException("The survivor ran out of memory.");
        }

        figures["s not ready"] = samples.Count(sample => !sample.IsReady);
        figures["queued events, max % of budget"] = samples.Max(sample => sample.Events) * 100;
        figures["windows, max % of budget"] = samples.Max(sample => sample.Windows) * 100;
        figures["peak MiB, survivor"] = ProcessCost.Of(survivor.ProcessId).PeakBytes / 1048576.0;
        return figures;
    }

    private static async Task SendAndDrainAsync(
        BenchCluster cluster, BenchSettings settings, Figures figures, CancellationToken cancellation)
    {
        var order = ToSmallCustomers(cluster, settings, EventsPerSecond * TrafficSeconds) with { PerSecond = EventsPerSecond };
        var waits = Load.Latencies(cluster.Receipts, order, await Load.SendAsync(cluster, order, cancellation));
        figures["receipt p50 s"] = Quantiles.Median(waits) / 1_000;
        figures["receipt max s"] = waits.Max() / 1_000;

        var openedAt = Stopwatch.GetTimestamp();
        cluster.Arrivals.IsOpen = true;
        var (_, fullQueues) = SizesOf(settings);
        var queued = settings.Events ?? QueuedEvents;
        // One event was dropped. The full queues are copies, so their events count as repeated arrivals.
        await Eventually.TrueAsync(
            () => cluster.Arrivals.Distinct == cluster.Receipts.Distinct - 1
                && cluster.Arrivals.Again >= (fullQueues - 1) * queued,
            () => "all queued events arrive", DrainTimeout, cancellation);
        figures["s to deliver everything"] = Stopwatch.GetElapsedTime(openedAt).TotalSeconds;

        for (var number = 0; number < fullQueues; number++)
        {
            var id = EventIds.Subscription(number);
            await Eventually.TrueAsync(
                async () => await DeliveredAsync(id) == WindowIds + queued, () => $"{id} has delivered its whole queue",
                DrainTimeout, cancellation);
        }

        async Task<long> DeliveredAsync(string id) =>
            (await cluster.Nodes[0].ReadSubscriptionAsync(id)).GetProperty("delivered").GetInt64();
    }

    /// <summary>Fills the window of subscription 0. Dropping an event then saves a snapshot, as a sweep would.</summary>
    private static async Task CreateEstablishedCustomerAsync(BenchCluster cluster, CancellationToken cancellation)
    {
        cluster.Arrivals.IsOpen = true;
        await cluster.SubscribeAsync(0, 1, EndpointPaths.Gated, 1, cancellation);
        await Load.RunAsync(cluster, ToFirstCustomer(cluster, WindowIds), cancellation);

        await cluster.SteerAsync(0, 1, "pause", cancellation);
        var last = ToFirstCustomer(cluster, 1);
        await Load.SendAsync(cluster, last, cancellation);
        using var dropped = await cluster.Nodes[0].Api.PostAsJsonAsync(
            $"/v1/subscriptions/{EventIds.Subscription(0)}/drop", new { events = last.Numbers.Select(EventIds.Of) },
            cancellation);
        dropped.EnsureSuccessStatusCode();
        await cluster.SteerAsync(0, 1, "resume", cancellation);
        await Eventually.TrueAsync(
            async () => (await DatabaseSize.SnapshotAsync(cluster.Database, EventIds.Subscription(0), cancellation)).Bytes
                > WindowIds * SnapshotBytesPerId,
            () => "the snapshot has the whole window", DrainTimeout, cancellation);
    }

    private static SendOrder ToFirstCustomer(BenchCluster cluster, long events) =>
        new(cluster.TakeEvents(events), events, Subscriptions: 1, InFlight);

    /// <summary>At most one event for each customer that has no full queue.</summary>
    private static SendOrder ToSmallCustomers(BenchCluster cluster, BenchSettings settings, long maxEvents)
    {
        var (customers, fullQueues) = SizesOf(settings);
        var events = Math.Min(maxEvents, customers - fullQueues);
        return new SendOrder(cluster.TakeEventsFrom(fullQueues, customers, events), events, customers, InFlight);
    }

    private static (long Customers, long FullQueues) SizesOf(BenchSettings settings)
    {
        var customers = settings.Subscriptions ?? Customers;
        return (customers, customers / CustomersPerFullQueue);
    }
}
