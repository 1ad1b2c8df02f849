using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>A cluster client contacts only the nodes it knows, so a silent client is replaced by one that starts from the contact points.</summary>
public sealed class EventSenderActorTests : TestKit
{
    private readonly FakeTimeProvider _clock = new();
    private readonly PendingReceipts _receipts = new(TimeSpan.FromSeconds(1));
    private readonly TestProbe _clients;
    private readonly IActorRef _actor;
    private TimeSpan _silence;
    private IReadOnlyList<ActorPath> _beganWith = [];

    public EventSenderActorTests()
        : base("akka.test.single-expect-default = 10s")
    {
        _clients = CreateTestProbe();
        Func<IEnumerable<ActorPath>, Props> createClient = learnt =>
        {
            _beganWith = [.. learnt];
            return Props.Create(() => new Client(_clients));
        };
        _actor = Sys.ActorOf(Props.Create(() =>
            new EventSenderActor(createClient, new HashSet<ActorPath>(), _receipts, () => _silence, _clock)));
        _clients.ExpectMsg<SubscribeContactPoints>();
    }

    [Fact]
    public void Retry_after_a_long_silence_replaces_the_cluster_client()
    {
        var first = Retry();
        Watch(first);
        Pass(EventSenderActor.SilenceTimeout);
        var second = Retry();
        Assert.NotEqual(first, second);
        ExpectTerminated(first);
        // The new client gets the full timeout too.
        Pass(EventSenderActor.SilenceTimeout - TimeSpan.FromSeconds(1));
        Assert.Equal(second, Retry());
        Pass(TimeSpan.FromSeconds(1));
        Assert.NotEqual(second, Retry());
    }

    [Fact]
    public void Unanswered_checkpoint_request_replaces_the_client_of_an_idle_sender()
    {
        var first = Retry();
        Watch(first);
        Pass(EventSenderActor.SilenceTimeout);
        _actor.Tell(EventSenderActor.Unanswered.Instance);
        ExpectTerminated(first);
    }

    [Fact]
    public void Cancellation_discards_the_buffer_of_a_silent_client()
    {
        var first = Retry();
        Pass(EventSenderActor.SilenceTimeoutAfterCancellation);
        _actor.Tell(EventSenderActor.Cancellation.Instance);
        var second = Retry();
        Assert.NotEqual(first, second);

        // A new client gets time to connect, however many calls are cancelled.
        _actor.Tell(EventSenderActor.Cancellation.Instance);
        Assert.Equal(second, Retry());
        Pass(EventSenderActor.SilenceTimeoutAfterCancellation);
        var third = Retry();
        Assert.NotEqual(second, third);
        Pass(EventSenderActor.SilenceTimeoutAfterCancellation);
        Assert.Equal(third, Retry());
    }

    [Fact]
    public void Replacement_client_starts_with_the_discovered_nodes()
    {
        var (first, second) = (Node(1), Node(2));
        _actor.Tell(new ContactPoints([first]));
        _actor.Tell(new ContactPointAdded(second));
        _actor.Tell(new ContactPointRemoved(first));
        Retry();
        Pass(EventSenderActor.SilenceTimeout);
        Retry();
        Assert.Equal([second], _beganWith);

        static ActorPath Node(int number) => ActorPath.Parse($"akka.tcp://webhook@10.0.0.{number}:4053/system/receptionist");
    }

    [Fact]
    public void Client_is_kept_while_receipts_arrive_despite_retries()
    {
        var first = Retry();
        _clock.Advance(10 * EventSenderActor.SilenceTimeout);
        _silence = TimeSpan.FromSeconds(1);
        Assert.Equal(first, Retry());
    }

    [Fact]
    public void New_event_does_not_replace_the_client()
    {
        var first = Retry();
        Pass(10 * EventSenderActor.SilenceTimeout);
        _actor.Tell(Call("event-2"));
        _clients.ExpectMsg<ClusterClient.Send>();
        Assert.Equal(first, _clients.Sender);
    }

    [Fact]
    public void Retry_does_not_overtake_events_that_are_waiting_for_their_batch()
    {
        var second = Call("event-2");
        var actor = (IInternalActorRef)_actor;

        // The retry arrives before the batch's Flush, as in a busy process.
        actor.Suspend();
        actor.Tell(Call("event-1"));
        actor.Tell(second);
        actor.Tell(new EventSenderActor.Retry(second));
        actor.Resume();

        var batch = Assert.IsType<EventBatch>(_clients.ExpectMsg<ClusterClient.Send>().Message);
        Assert.Equal(["event-1", "event-2"], batch.Events.Select(e => e.EventId));
        Assert.Same(second.Event, _clients.ExpectMsg<ClusterClient.Send>().Message);
    }

    protected override void AfterAll()
    {
        _receipts.Dispose();
        base.AfterAll();
    }

    private PendingReceipt Call(string eventId) => new(_receipts, new RenderedEvent("customer-1", eventId, "{}"u8.ToArray()));

    private void Pass(TimeSpan time)
    {
        _clock.Advance(time);
        _silence += time;
    }

    /// <summary>Retries an event, and returns the client that sent it.</summary>
    private IActorRef Retry()
    {
        _actor.Tell(new EventSenderActor.Retry(Call("event-1")));
        _clients.FishForMessage<ClusterClient.Send>(_ => true);
        return _clients.Sender;
    }

    /// <summary>A stub client that forwards its messages, with itself as the sender.</summary>
    private sealed class Client(IActorRef shownTo) : UntypedActor
    {
        protected override void OnReceive(object message) => shownTo.Tell(message, Self);
    }
}
