using Akka.Actor;
using Akka.Cluster;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Tells from when the members' reports contain all of the cluster's activity. Nodes count in memory, so a removed member takes
/// its counts with it, and this node cannot know which members were removed before it joined.
/// </summary>
internal sealed class ReportCoverage(TimeProvider clock)
{
    private long _completeSince = clock.GetUtcNow().UtcTicks;

    public DateTimeOffset CompleteSince => new(Volatile.Read(ref _completeSince), TimeSpan.Zero);

    /// <summary>Call this before the node joins.</summary>
    public void Track(ActorSystem system) => system.ActorOf(Props.Create(() => new Listener(this)), "report-coverage");

    private void Restart() => Volatile.Write(ref _completeSince, clock.GetUtcNow().UtcTicks);

    private sealed class Listener : ReceiveActor
    {
        private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);

        public Listener(ReportCoverage coverage)
        {
            Receive<ClusterEvent.MemberRemoved>(_ => coverage.Restart());
            Receive<ClusterEvent.MemberUp>(up =>
            {
                if (up.Member.UniqueAddress.Equals(_cluster.SelfUniqueAddress))
                {
                    coverage.Restart();
                }
            });
        }

        protected override void PreStart() => _cluster.Subscribe(
            Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberUp), typeof(ClusterEvent.MemberRemoved));

        protected override void PostStop() => _cluster.Unsubscribe(Self);
    }
}
