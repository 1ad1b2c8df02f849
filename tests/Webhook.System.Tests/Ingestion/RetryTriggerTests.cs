using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using Webhook.Cluster.Ingestion;

namespace Webhook.Tests.Ingestion;

public sealed class RetryTriggerTests
{
    [Fact]
    public async Task Gateway_retries_twice_after_a_removal_in_case_a_rebalance_drops_the_first_retry()
    {
        await using var node = await ApiNode.StartAsync();
        var received = Channel.CreateUnbounded<object>();
        var gateway = node.System.ActorOf(Props.Create(() => new Recorder(received.Writer)));
        var trigger = node.System.ActorOf(Props.Create(() => new RetryTrigger(gateway)));

        trigger.Tell(new ClusterEvent.MemberRemoved(Akka.Cluster.Cluster.Get(node.System).SelfMember.Copy(MemberStatus.Removed), MemberStatus.Down));

        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        Assert.IsType<RetryPending>(await received.Reader.ReadAsync(timeout.Token));
        Assert.IsType<RetryPending>(await received.Reader.ReadAsync(timeout.Token));
    }

    private sealed class Recorder(ChannelWriter<object> messages) : UntypedActor
    {
        protected override void OnReceive(object message) => messages.TryWrite(message);
    }
}
