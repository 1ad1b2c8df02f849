using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>Collects a <see cref="NodeReport"/> from every member.</summary>
internal sealed class ClusterReports(ActorSystem system, NodeState self, PeerTracker tracker)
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

    /// <summary>Returns every member that has not been removed, with its report; null if it did not reply.</summary>
    public async Task<IReadOnlyList<(MemberId Id, NodeReport? Report)>> AskMembersAsync(CancellationToken cancellation)
    {
        var peers = await Task.WhenAll(
            tracker.History.Current.Select(async peer => (peer, await AskAsync(system, peer.Address, cancellation))));
        // This node's report comes last, so that it names a member that was removed meanwhile.
        return [.. peers, (MemberId.From(Akka.Cluster.Cluster.Get(system).SelfUniqueAddress), self.Report())];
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
