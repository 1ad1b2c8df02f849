using System.Globalization;
using Webhook.Harness.Nodes;

namespace Webhook.Bench.Measuring;

/// <summary>What a node says at <c>/metrics</c>, in Prometheus' text format.</summary>
internal sealed class NodeMetrics(string text)
{
    public double Overloaded => Sum("webhook_events_rejected_total", "overloaded");

    public double FailedAttempts => Sum("webhook_attempts_total", "failed");

    public double JitSeconds => Sum("dotnet_jit_compilation_time_seconds_total");

    public double WindowsUsed => Sum("webhook_memory_deduplication_used");

    public static async Task<NodeMetrics> ReadAsync(NodeProcess node, CancellationToken cancellation) =>
        new(await node.Api.GetStringAsync(new Uri("/metrics", UriKind.Relative), cancellation));

    /// <summary>Counts since the nodes started. A sender retries these rejections, so its receipts hide them.</summary>
    public static async Task<double> CountOverloadedAsync(IEnumerable<NodeProcess> nodes, CancellationToken cancellation) =>
        (await Task.WhenAll(nodes.Select(node => ReadAsync(node, cancellation)))).Sum(metrics => metrics.Overloaded);

    /// <summary>
    /// The sum over all label sets of <paramref name="name"/>, or over those with <paramref name="label"/> as a label's value; 0
    /// when there is none.
    /// </summary>
    public double Sum(string name, string? label = null) => text.Split('\n')
        .Where(line => line.StartsWith(name + '{', StringComparison.Ordinal) && (label is null || line.Contains($"=\"{label}\"", StringComparison.Ordinal)))
        .Sum(line => double.Parse(
            line[(line.IndexOf('}', StringComparison.Ordinal) + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0],
            CultureInfo.InvariantCulture));
}
