using System.Diagnostics;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Bench.Scenarios;

/// <summary>One retention sweep on a grown platform, next to everyday traffic.</summary>
internal static class GrownSweep
{
    private const int Rate = 50;
    private const int EventsPerLoad = 2 * Rate;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);

    /// <param name="cluster">The cluster, whose nodes are restarted.</param>
    /// <param name="subscriptions">How many subscriptions get traffic.</param>
    /// <param name="retention">The nodes' retention period, which decides how much has expired.</param>
    /// <param name="cancellation">Cancels the measurement.</param>
    public static async Task<Figures> MeasureAsync(
        BenchCluster cluster, long subscriptions, TimeSpan retention, CancellationToken cancellation)
    {
        var database = cluster.Database;
        var writtenBefore = DateTimeOffset.UtcNow - retention - RetentionRules.LateAfter;
        var expired = await database.RunAsync(
            $"SELECT COUNT(*) FROM journal WHERE {Retention.HasPayloads} AND created < {writtenBefore.UtcTicks}", cancellation);
        await cluster.RestartNodesAsync([$"--Webhook:Persistence:Retention={retention:c}"], cancellation);
        await Retention.StartSweepAsync(database, cancellation);

        var (meter, startedAt) = (await CostMeter.StartAsync(cluster), Stopwatch.GetTimestamp());
        var workBefore = await CostMeter.WorkAsync(cluster);
        var waits = new List<double>();
        do
        {
            if (Stopwatch.GetElapsedTime(startedAt) > Timeout)
            {
                throw new TimeoutException($"The sweep did not end within {Timeout.TotalMinutes} minutes.");
            }

            var order = new SendOrder(cluster.TakeEvents(EventsPerLoad), EventsPerLoad, subscriptions, EventsPerLoad, Rate);
            var (sent, _) = await Load.RunAsync(cluster, order, cancellation);
            waits.AddRange(Load.Latencies(cluster.Receipts, order, sent));
        }
        while (!await Retention.HasClaimedAllAsync(database, cancellation)
            || await HasExpiredAsync(database, retention, writtenBefore, cancellation));

        var figures = new Figures
        {
            ["records deleted"] = expired,
            ["sweep, s"] = Stopwatch.GetElapsedTime(startedAt).TotalSeconds,
            ["receipt p99 ms"] = Quantiles.Of(waits, 0.99),
            ["receipt max ms"] = Quantiles.Of(waits, 1),
            ["rejections"] = await NodeMetrics.CountOverloadedAsync(cluster.Nodes, cancellation),
        };
        // Each event has two records.
        await meter.ReadAsync(figures, expired / 2);
        if (workBefore is not null && await CostMeter.WorkAsync(cluster) is { } work)
        {
            figures["buffers"] = work.Buffers - workBefore.Buffers;
            figures["WAL, MB"] = (work.LogBytes - workBefore.LogBytes) / 1e6;
        }

        return figures;
    }

    /// <summary>Uses the node's search, because counting would add a scan of the journal to the sweep's costs.</summary>
    private static async Task<bool> HasExpiredAsync(
        Database database, TimeSpan retention, DateTimeOffset writtenBefore, CancellationToken cancellation)
    {
        var search = new RetentionSearch(database, new DeliveryPolicy(default, 0, 0, retention, AllowHttp: true));
        for (string? after = ""; after is not null;)
        {
            var page = await search.PageAsync(after, writtenBefore, cancellation);
            if (page.SubscriptionIds.Count > 0)
            {
                return true;
            }

            after = page.Next;
        }

        return false;
    }
}
