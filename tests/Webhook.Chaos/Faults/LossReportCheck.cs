using Webhook.Chaos.Fleet;
using Webhook.Chaos.Report;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Faults;

/// <summary>Checks after each fault that nodes report lost records if, and only if, the database lost some.</summary>
internal sealed class LossReportCheck(NodeFleet fleet)
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(20);

    /// <summary>How many reports each node had logged by the end of the previous fault.</summary>
    private readonly int[] _logged = new int[fleet.Nodes.Count];

    /// <param name="lostFrom">When the standby of an asynchronous failover stopped; null after other faults.</param>
    /// <param name="survivors">The nodes that ran throughout the fault. Other nodes cannot be expected to notice.</param>
    /// <param name="cancellation">Ends the check.</param>
    /// <returns>What the nodes did wrong.</returns>
    public async Task<IReadOnlyList<string>> CheckAsync(DateTimeOffset? lostFrom, IReadOnlyList<SupervisedNode> survivors, CancellationToken cancellation)
    {
        var problems = await Task.WhenAll(fleet.Nodes.Select(async node =>
        {
            var problem = lostFrom is not { } from ? (HasLogged(node) ? "reported lost records, but none were lost" : null)
                : survivors.Contains(node) ? await WaitForReportAsync(node, from, cancellation)
                : null;
            _logged[node.Index] = node.ReadLog().Count(LossReport.IsLogLine);
            return problem is null ? null : $"{node.ContactPoint} {problem}.";
        }));
        return [.. problems.OfType<string>()];
    }

    private bool HasLogged(SupervisedNode node) => node.ReadLog().Count(LossReport.IsLogLine) > _logged[node.Index];

    private async Task<string?> WaitForReportAsync(SupervisedNode node, DateTimeOffset lostFrom, CancellationToken cancellation)
    {
        string? problem = null;
        try
        {
            await Eventually.TrueAsync(
                async () =>
                {
                    problem = HasLogged(node) ? await CheckMetricAsync(node, lostFrom, cancellation) : "did not log the lost records";
                    return problem is null;
                },
                () => "the node reports the lost records",
                ReportTimeout,
                cancellation);
            return null;
        }
        catch (TimeoutException)
        {
            return problem;
        }
    }

    private static async Task<string?> CheckMetricAsync(SupervisedNode node, DateTimeOffset lostFrom, CancellationToken cancellation)
    {
        try
        {
            return LossReport.CheckMetric(await node.Process.Api.GetStringAsync(new Uri("/metrics", UriKind.Relative), cancellation), lostFrom);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return "did not return its metrics";
        }
    }
}
