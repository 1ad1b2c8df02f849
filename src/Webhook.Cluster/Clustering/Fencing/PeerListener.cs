using Akka.Actor;
using Akka.Cluster;
using Akka.Util;

namespace Webhook.Cluster.Clustering;

/// <summary>Passes cluster events to a <see cref="PeerTracker"/>. Polling could miss that a removed member was downed.</summary>
internal sealed class PeerListener : ReceiveActor
{
    // compat: 0.7
    private static readonly AppVersion FirstVersionWithMarks = AppVersion.Create("0.8.0");

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);

    public PeerListener(PeerTracker peers, Action onSelfDowned)
    {
        Receive<ClusterEvent.UnreachableMember>(e => peers.SetReachable(MemberId.From(e.Member.UniqueAddress), false));
        Receive<ClusterEvent.ReachableMember>(e => peers.SetReachable(MemberId.From(e.Member.UniqueAddress), true));
        Receive<ClusterEvent.IMemberEvent>(e =>
        {
            if (e.Member.UniqueAddress.Equals(_cluster.SelfUniqueAddress))
            {
                if (e is ClusterEvent.MemberDowned)
                {
                    onSelfDowned();
                }

                return;
            }

            var member = MemberId.From(e.Member.UniqueAddress);
            if (e is ClusterEvent.MemberRemoved removed)
            {
                if (removed.PreviousStatus == MemberStatus.Down)
                {
                    peers.SetDown(member);
                }

                peers.SetRemoved(member);
                return;
            }

            peers.Add(member, isOlder: e.Member.AppVersion.CompareTo(FirstVersionWithMarks) < 0);
            if (e.Member.Status == MemberStatus.Down)
            {
                peers.SetDown(member);
            }
        });
    }

    protected override void PreStart() => _cluster.Subscribe(
        Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));

    protected override void PostStop() => _cluster.Unsubscribe(Self);
}
