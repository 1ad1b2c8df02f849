using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>When the cluster client, which only asks the nodes that it knows, is replaced by one that begins with the contact points again.</summary>
public sealed class EventSenderActorTests : TestKit
{
    private readonly FakeTimeProvider _clock = new();
    private readonly TestProbe _clients;
    private readonly IActorRef _actor;
    private TimeSpan _silence;
    private IReadOnlyList<ActorPath> _beganWith = [];

    public EventSenderActorTests()
    {
        _clients = CreateTestProbe();
        Func<IEnumerable<ActorPath>, Props> createClient = learnt =>
        {
            _beganWith = [.. learnt];
            return Props.Create(() => new Client(_clients));
        };
        _actor = Sys.ActorOf(Props.Create(() => new EventSenderActor(createClient, new HashSet<ActorPath>(), TestActor, () => _silence, _clock)));
        _clients.ExpectMsg<SubscribeContactPoints>();
    }

    [Fact]
    public void Where_no_receipt_comes_for_long_a_repeated_event_goes_by_another_client_and_the_silent_one_ends()
    {
        var first = Repeat();
        Watch(first);
        Pass(EventSenderActor.SilenceTimeout);
        var second = Repeat();
        Assert.NotEqual(first, second);
        ExpectTerminated(first);
        // It gets as long, too.
        Pass(EventSenderActor.SilenceTimeout - TimeSpan.FromSeconds(1));
        Assert.Equal(second, Repeat());
        Pass(TimeSpan.FromSeconds(1));
        Assert.NotEqual(second, Repeat());
    }

    [Fact]
    public void Another_client_begins_with_what_the_one_before_had_learnt_too()
    {
        var (first, second) = (Node(1), Node(2));
        _actor.Tell(new ContactPoints([first]));
        _actor.Tell(new ContactPointAdded(second));
        _actor.Tell(new ContactPointRemoved(first));
        Repeat();
        Pass(EventSenderActor.SilenceTimeout);
        Repeat();
        Assert.Equal([second], _beganWith);

        static ActorPath Node(int number) => ActorPath.Parse($"akka.tcp://webhook@10.0.0.{number}:4053/system/receptionist");
    }

    [Fact]
    public void Where_receipts_come_the_client_stays_though_some_events_are_repeated()
    {
        var first = Repeat();
        _clock.Advance(10 * EventSenderActor.SilenceTimeout);
        _silence = TimeSpan.FromSeconds(1);
        Assert.Equal(first, Repeat());
    }

    [Fact]
    public void A_new_event_alone_does_not_begin_another()
    {
        var first = Repeat();
        Pass(10 * EventSenderActor.SilenceTimeout);
        _actor.Tell(new RenderedEvent("customer-1", "event-2", "{}"u8.ToArray()));
        _clients.ExpectMsg<ClusterClient.Send>();
        Assert.Equal(first, _clients.Sender);
    }

    private void Pass(TimeSpan time)
    {
        _clock.Advance(time);
        _silence += time;
    }

    /// <summary>Has an event sent again; gives the client that it went by.</summary>
    private IActorRef Repeat()
    {
        _actor.Tell(new EventSenderActor.Repeat(new RenderedEvent("customer-1", "event-1", "{}"u8.ToArray())));
        _clients.FishForMessage<ClusterClient.Send>(_ => true);
        return _clients.Sender;
    }

    /// <summary>Shows what it gets as its own.</summary>
    private sealed class Client(IActorRef shownTo) : UntypedActor
    {
        protected override void OnReceive(object message) => shownTo.Tell(message, Self);
    }
}
