using System.Diagnostics;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Harness.Waiting;

namespace Webhook.Bench.Running;

/// <summary>Sends events and waits until each has arrived.</summary>
internal static class Load
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Sends what <paramref name="order"/> says; gives the seconds from the first event to the last arrival.</summary>
    /// <exception cref="InvalidOperationException">An event was not accepted.</exception>
    /// <exception cref="TimeoutException">An accepted event did not arrive.</exception>
    public static async Task<(SendAnswer Sent, double Seconds)> RunAsync(BenchCluster cluster, SendOrder order, CancellationToken cancellation)
    {
        var before = cluster.Arrivals.Distinct;
        var sent = await SendAsync(cluster, order, cancellation);
        await Eventually.TrueAsync(
            () => cluster.Arrivals.Distinct - before == sent.Accepted,
            () => $"all accepted events arrive; {cluster.Arrivals.Distinct - before} of {sent.Accepted} did",
            WaitTimeout,
            cancellation);
        var last = order.Numbers.Max(cluster.Arrivals.At);
        return (sent, Stopwatch.GetElapsedTime(sent.Begin, last).TotalSeconds);
    }

    /// <summary>Sends and does not wait for arrivals.</summary>
    /// <exception cref="InvalidOperationException">An event was not accepted.</exception>
    public static async Task<SendAnswer> SendAsync(BenchCluster cluster, SendOrder order, CancellationToken cancellation)
    {
        order = order with { IsTyped = cluster.Customer is CustomerKind.Typed or CustomerKind.TypedExpressions };
        var sent = await cluster.Sender.AskAsync<SendOrder, SendAnswer>(order, cancellation);
        return sent.Accepted + sent.NoSubscription == order.Count ? sent
            : throw new InvalidOperationException($"{sent.Other} of {order.Count} events were not accepted.");
    }

    /// <summary>
    /// The milliseconds from each event's planned send time to its entry in <paramref name="times"/>. Counting from the actual
    /// send or from the receipt would hide a stall that delays those too (coordinated omission).
    /// </summary>
    public static List<double> Latencies(TimesFile times, SendOrder order, SendAnswer sent) =>
    [
        .. order.Numbers.Select(number =>
            (Stopwatch.GetElapsedTime(sent.Begin, times.At(number)) - order.PlannedTime(number)).TotalMilliseconds),
    ];

    /// <summary>How many seconds after they were due the retries arrived, of those of the events that failed.</summary>
    public static List<double> Lateness(BenchCluster cluster, SendOrder order, TimeSpan interval)
    {
        var lateness = new List<double>();
        foreach (var number in order.Numbers)
        {
            if (cluster.Failures.At(number) is > 0 and var failure)
            {
                lateness.Add((Stopwatch.GetElapsedTime(failure, cluster.Arrivals.At(number)) - interval).TotalSeconds);
            }
        }

        return lateness;
    }

    /// <summary>The reference: plain POSTs per second.</summary>
    public static async Task<double> PlainAsync(BenchCluster cluster, CancellationToken cancellation)
    {
        var plain = await cluster.Plain.AskAsync<PlainOrder, PlainAnswer>(
            new PlainOrder(cluster.UrlOf(EndpointPaths.Plain), cluster.ReferenceSeconds), cancellation);
        return plain.Posts / plain.Seconds;
    }
}
