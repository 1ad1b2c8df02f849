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

    /// <summary>Returns the reports of the other members that are up and reachable, and that reply in time.</summary>
    public async Task<IReadOnlyDictionary<string, NodeReport>> AskPeersAsync()
    {
        var peers = Akka.Cluster.Cluster.Get(system).GetWorkingPeers();
        var reports = await Task.WhenAll(
            peers.Select(async peer => (Address: $"{peer}", Report: await AskAsync(system, $"{peer}", CancellationToken.None))));
        return reports.Where(r => r.Report is not null).DistinctBy(r => r.Address).ToDictionary(r => r.Address, r => r.Report!);
    }

    private async Task<NodeReport?> AskAsync(MemberView member, string here, CancellationToken cancellation)
    {
        if (member.Address == here)
        {
            return self.Report();
        }

        return member.Reachable ? await AskAsync(system, member.Address, cancellation) : null;
    }

    public static async Task<NodeReport?> AskAsync(ActorSystem system, string address, CancellationToken cancellation)
    {
        try
        {
            return await system.ActorSelection($"{address}/user/{NodeReporter.Name}")
                .Ask<NodeReport>(GetNodeReport.Instance, Timeout, cancellation);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
