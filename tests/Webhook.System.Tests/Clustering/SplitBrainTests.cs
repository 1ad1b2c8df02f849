using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

/// <summary>
/// Network partitions among five members, with a third of the production timeouts. The scenarios mostly wait, so they run
/// concurrently, each in its own cluster.
/// </summary>
public sealed class SplitBrainTests(SplitBrainTests.Cases cases) : IClassFixture<SplitBrainTests.Cases>
{
    private static readonly TimeSpan StableAfter = PeerFailure.MinStableAfter / 2;

    [Fact]
    public Task Losing_nodes_one_by_one_does_not_down_the_healthy_majority() => cases.LostInTurn;

    [Fact]
    public Task Minority_side_of_a_partition_exits_even_if_its_network_keeps_flapping() => cases.RestlessSide;

    [Fact]
    public Task Two_flapping_nodes_do_not_bring_down_the_cluster() => cases.TwoThatComeAndGo;

    private static async Task LoseInTurnAsync(FiveMembers members)
    {
        await members.CutAsync([4], [0, 1, 2, 3]);
        await Task.Delay(StableAfter * 0.87);
        await members.CutAsync([3], [0, 1, 2]);
        await members.UntilClusterAsync(0, 1, 2);
        await members.UntilEndedAsync(3, 4);
        await members.CutAsync([2], [0, 1]);
        await members.UntilClusterAsync(0, 1);
        await members.UntilEndedAsync(2);
    }

    private static async Task SplitOffRestlessSideAsync(FiveMembers members)
    {
        await members.CutAsync([3, 4], [0, 1, 2]);
        using var ended = new CancellationTokenSource();
        var flapping = FlapAsync(ended.Token);
        await members.UntilEndedAsync(3, 4);
        await ended.CancelAsync();
        await flapping;
        await members.UntilClusterAsync(0, 1, 2);

        async Task FlapAsync(CancellationToken enough)
        {
            while (!enough.IsCancellationRequested)
            {
                await members.CutAsync([3], [4]);
                await Task.Delay(StableAfter * 0.8, CancellationToken.None);
                await members.MendAsync([3], [4]);
                await Task.Delay(StableAfter * 0.4, CancellationToken.None);
            }
        }
    }

    private static async Task LetTwoComeAndGoAsync(FiveMembers members)
    {
        int[] healthy = [0, 1, 2];
        for (var i = 0; i < 2; i++)
        {
            await members.CutAsync([4], [0, 1, 2, 3]);
            await Task.Delay(StableAfter * 0.6);
            await members.CutAsync([3], [0, 1, 2]);
            await Task.Delay(StableAfter * 0.2);
            await members.MendAsync([4], [0, 1, 2]);
            await Task.Delay(StableAfter * 0.4);
            await members.MendAsync([3], [0, 1, 2, 4]);
        }

        // A healthy node that could not reach one of the two flapping nodes at decision time may be downed with it.
        await Eventually.TrueAsync(
            () => healthy.Any(
                n => members.SeenBy(n) is var seen
                    && seen.Intersect(healthy).Count() > healthy.Length / 2
                    && seen.All(m => members.SeenBy(m).SequenceEqual(seen))),
            () => $"one cluster; {members.Views}",
            seconds: 60);
    }

    /// <summary>Starts all scenarios when the first test runs.</summary>
    public sealed class Cases
    {
        public Task LostInTurn { get; } = FiveMembers.RunAsync(LoseInTurnAsync);

        public Task RestlessSide { get; } = FiveMembers.RunAsync(SplitOffRestlessSideAsync);

        public Task TwoThatComeAndGo { get; } = FiveMembers.RunAsync(LetTwoComeAndGoAsync);
    }

    private sealed class FiveMembers : IAsyncDisposable
    {
        private static readonly Config Config = ConfigurationFactory.ParseString("""
            akka {
              loglevel = OFF
              coordinated-shutdown.run-by-actor-system-terminate = off
              actor.provider = cluster
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, applied-adapters = ["trttl"] }
            }
            """).WithFallback(PeerFailure.Timeouts(StableAfter)).WithFallback(NetworkSetup.Hocon);

        private readonly ActorSystem[] _nodes = [.. Enumerable.Range(0, 5).Select(_ => ActorSystem.Create(NetworkSetup.SystemName, Config))];

        public string Views => string.Join("; ", _nodes.Select((_, i) => $"{i} sees {string.Join(" ", SeenBy(i))}"));

        public static async Task RunAsync(Func<FiveMembers, Task> run)
        {
            await using var members = new FiveMembers();
            foreach (var node in members._nodes)
            {
                await ClusterOf(node).JoinAsync(ClusterOf(members._nodes[0]).SelfAddress);
            }

            await members.UntilClusterAsync(0, 1, 2, 3, 4);
            await run(members);
        }

        public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(n => n.Terminate()));

        /// <summary>The members that a node sees, including itself; empty if any is unreachable or the node has exited.</summary>
        public int[] SeenBy(int node)
        {
            var cluster = ClusterOf(_nodes[node]);
            var state = cluster.State;
            return cluster.IsTerminated || !state.Unreachable.IsEmpty || state.Members.Any(m => m.Status != MemberStatus.Up)
                ? []
                : [.. Enumerable.Range(0, _nodes.Length).Where(i => state.Members.Any(m => m.UniqueAddress.Equals(ClusterOf(_nodes[i]).SelfUniqueAddress)))];
        }

        public Task UntilClusterAsync(params int[] nodes) =>
            Eventually.TrueAsync(() => nodes.All(n => SeenBy(n).SequenceEqual(nodes)), $"{string.Join(" ", nodes)} are a cluster", seconds: 60);

        public Task UntilEndedAsync(params int[] nodes) =>
            Eventually.TrueAsync(() => nodes.All(n => ClusterOf(_nodes[n]).IsTerminated), $"{string.Join(" ", nodes)} ended themselves", seconds: 60);

        public Task CutAsync(int[] side, int[] other) => ThrottleAsync(side, other, Blackhole.Instance);

        public Task MendAsync(int[] side, int[] other) => ThrottleAsync(side, other, Unthrottled.Instance);

        private static Akka.Cluster.Cluster ClusterOf(ActorSystem node) => Akka.Cluster.Cluster.Get(node);

        private async Task ThrottleAsync(int[] side, int[] other, ThrottleMode mode)
        {
            foreach (var (one, two) in side.SelectMany(s => other.Select(o => (_nodes[s], _nodes[o]))))
            {
                await TellAsync(one, two, mode);
                await TellAsync(two, one, mode);
            }
        }

        private static async Task TellAsync(ActorSystem node, ActorSystem peer, ThrottleMode mode)
        {
            if (!ClusterOf(node).IsTerminated)
            {
                var transport = ((IRemoteActorRefProvider)((ExtendedActorSystem)node).Provider).Transport;
                var command = new SetThrottle(ClusterOf(peer).SelfAddress, ThrottleTransportAdapter.Direction.Both, mode);
                try
                {
                    await transport.ManagementCommand(command);
                }
                catch (Exception) when (ClusterOf(node).IsTerminated)
                {
                    // The node exited before it could reply.
                }
            }
        }
    }
}
