using Akka.Actor;
using Akka.Cluster;

namespace Webhook.Cluster.Ingestion;

/// <summary>
/// Tells the gateway and the HTTP requests' collectors to retry their pending events when a member's shards have moved. Events
/// that were sent to that member are lost, and their senders may be backing off for many more seconds.
/// </summary>
internal sealed class RetryTrigger : ReceiveActor, IWithTimers
{
    /// <summary>The first retry can be lost, because a rebalance drops the buffered messages of moving shards.</summary>
    private static readonly TimeSpan SecondRetryDelay = TimeSpan.FromSeconds(2);

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);

    public RetryTrigger(IActorRef gateway)
    {
        Receive<ClusterEvent.CurrentClusterState>(_ => { });
        // A member hands off its shards before it leaves.
        Receive<ClusterEvent.MemberLeft>(_ => Self.Tell(RetryPending.Instance));
        // Before the margin has passed, the coordinator may still name the removed member as a shard's home.
        Receive<ClusterEvent.MemberRemoved>(removed =>
        {
            var margin = _cluster.DowningProvider.DownRemovalMargin;
            Timers.StartSingleTimer((removed.Member, 1), RetryPending.Instance, margin);
            Timers.StartSingleTimer((removed.Member, 2), RetryPending.Instance, margin + SecondRetryDelay);
        });
        Receive<RetryPending>(retry =>
        {
            gateway.Tell(retry);
            Context.ActorSelection($"/user/{ReceiptCollector.NamePrefix}*").Tell(retry);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() =>
        _cluster.Subscribe(Self, typeof(ClusterEvent.MemberLeft), typeof(ClusterEvent.MemberRemoved));

    protected override void PostStop() => _cluster.Unsubscribe(Self);
}

/// <summary>Send the events that have no receipt to their subscriptions again.</summary>
internal sealed record RetryPending : INoSerializationVerificationNeeded
{
    public static readonly RetryPending Instance = new();
}
