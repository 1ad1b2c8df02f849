using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>Collects a <see cref="NodeReport"/> from every member.</summary>
internal sealed class ClusterReports(ActorSystem system, NodeState self)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the reports by member address. A report is null if the member is unreachable or timed out.</summary>
    public async Task<IReadOnlyDictionary<string, NodeReport?>> AskAsync(ClusterView view, CancellationToken cancellation)
    {
        var reports = await Task.WhenAll(
            view.Members.Select(async m => (m.Address, Report: await AskAsync(m, view.Self, cancellation))));
        return reports.ToDictionary(r => r.Address, r => r.Report, StringComparer.Ordinal);
    }

    private async Task<NodeReport?> AskAsync(MemberView member, string here, CancellationToken cancellation)
    {
        if (member.Address == here)
        {
            return self.Report();
        }

        if (!member.Reachable)
        {
            return null;
        }

        try
        {
            return await system.ActorSelection($"{member.Address}/user/{NodeReporter.Name}")
                .Ask<NodeReport>(GetNodeReport.Instance, Timeout, cancellation);
        }
        catch (AskTimeoutException)
        {
            // Older versions that do not know GetNodeReport also time out.
            return null;
        }
    }
}
