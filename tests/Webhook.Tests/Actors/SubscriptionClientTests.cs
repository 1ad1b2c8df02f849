using Akka.Actor;
using Akka.Hosting;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

public sealed class SubscriptionClientTests : TestKit
{
    private const string Known = "customer-1";

    private readonly Measured _measured = new();
    private readonly TestProbe _region;
    private readonly SubscriptionClient _client;

    public SubscriptionClientTests()
        : base("akka.test.single-expect-default = 10s")
    {
        _region = CreateTestProbe();
        var directory = new SubscriptionDirectory((_, _) => Task.FromResult(new HashSet<string>()));
        directory.Remember(Known);
        _client = new SubscriptionClient(new Region(_region), directory, new NodeShutdown(), _measured.CreateRecorder());
    }

    [Fact]
    public async Task Event_is_sent_through_the_shard_region_and_the_subscription_counts_its_receipt()
    {
        var sending = _client.SendAsync(Event(Known), CancellationToken.None);
        Assert.Equal("event-1", _region.ExpectMsg<AcceptEvent>().EventId);
        var receipt = new Rejected(Known, "event-1", RejectReason.OutboxFull, null, "It is full.");
        _region.Reply(receipt);
        Assert.Same(receipt, await sending);
        Assert.Equal(0, _measured.Count("webhook.events.rejected"));
    }

    [Fact]
    public async Task Event_for_an_unknown_subscription_wakes_no_actor_and_is_counted_unless_it_is_a_notification()
    {
        Assert.Equal(RejectReason.NoSubscription, Assert.IsType<Rejected>(await _client.SendAsync(Event("nobody"), CancellationToken.None)).Reason);
        Assert.Equal(1, _measured.Count("webhook.events.rejected", "no_subscription"));
        var notification = Event(Ids.Operations) with { HappenedAt = DateTimeOffset.UtcNow };
        Assert.Equal(RejectReason.NoSubscription, Assert.IsType<Rejected>(await _client.SendAsync(notification, CancellationToken.None)).Reason);
        Assert.Equal(1, _measured.Count("webhook.events.rejected"));
        Assert.False(_region.HasMessages);
    }

    private static AcceptEvent Event(string subscriptionId) => new(subscriptionId, "event-1", "{}"u8.ToArray());

    private sealed record Region(IActorRef ActorRef) : IRequiredActor<SubscriptionActor>
    {
        public Task<IActorRef> GetAsync(CancellationToken cancellationToken = default) => Task.FromResult(ActorRef);
    }
}
