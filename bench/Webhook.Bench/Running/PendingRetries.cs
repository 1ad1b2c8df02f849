using System.Diagnostics;
using Webhook.Bench.Processes;
using Webhook.Harness.Waiting;

namespace Webhook.Bench.Running;

/// <summary>Subscriptions whose first delivery has failed, and whose retry will succeed.</summary>
internal sealed class PendingRetries(BenchCluster cluster, SendOrder order)
{
    /// <summary>The nodes' <c>Delivery:Interval</c>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(2);

    /// <summary>The retries fall due evenly over this time.</summary>
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(90);

    public bool AreDelivered => order.Numbers.All(number => cluster.Arrivals.At(number) != 0);

    /// <summary>Creates the subscriptions, fails one delivery for each, and completes when the first retry is made.</summary>
    public static async Task<PendingRetries> CreateAsync(
        BenchCluster cluster, long firstSubscription, long count, CancellationToken cancellation)
    {
        await cluster.SubscribeAsync(firstSubscription, count, EndpointPaths.Gated, 1, cancellation);
        cluster.Arrivals.IsOpen = false;
        var failures = cluster.Failures.Distinct + count;
        var subscriptions = firstSubscription + count;
        var firstEvent = cluster.TakeEventsFrom(firstSubscription, subscriptions, count);
        var order = new SendOrder(firstEvent, count, subscriptions, InFlight: 2_000, PerSecond: count / Spread.TotalSeconds);
        var sent = await Load.SendAsync(cluster, order, cancellation);
        await Eventually.TrueAsync(
            () => cluster.Failures.Distinct == failures, () => "each first delivery fails", Interval, cancellation);
        if (Stopwatch.GetElapsedTime(sent.Begin) > Interval)
        {
            throw new InvalidOperationException("Retries were due before all subscriptions were waiting. Lower --waiting.");
        }

        cluster.Arrivals.IsOpen = true;
        await Eventually.TrueAsync(
            () => cluster.Arrivals.At(firstEvent) != 0, () => "the first retry is made", 2 * Interval, cancellation);
        return new PendingRetries(cluster, order);
    }

    /// <summary>Waits for every retry, and returns by how many seconds each was late.</summary>
    public async Task<List<double>> LatenessAsync(CancellationToken cancellation)
    {
        await Eventually.TrueAsync(() => AreDelivered, () => "every retry is made", Interval, cancellation);
        return Load.Lateness(cluster, order, Interval);
    }
}
