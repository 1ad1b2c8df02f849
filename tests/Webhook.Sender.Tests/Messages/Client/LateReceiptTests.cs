using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.TestKit.TestActors;
using Akka.TestKit.Xunit2;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>Over remoting, a receipt reaches only the call that caused it. The test actor stands in for the cluster.</summary>
public sealed class LateReceiptTests : TestKit
{
    private const string Id = "customer-1";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly PendingReceipts _receipts = new(WaitTimeout);
    private IActorRef _sender;

    public LateReceiptTests()
        : base("akka.test.single-expect-default = 30s") => _sender = StartSender();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_never_gets_a_late_receipt_of_the_previous_call_with_its_ids(bool isCancelled)
    {
        var first = await SendAsync("event-1");
        var firstReceiver = ExpectEvent();
        if (!isCancelled)
        {
            Reply(firstReceiver, new Accepted(Id, "event-1"));
            Assert.IsType<Accepted>(await ReceiptAsync(first));
        }

        first.Dispose();
        using var second = await SendAsync("event-1");
        var secondReceiver = ExpectEvent();
        Reply(firstReceiver, new Duplicate(Id, "event-1"));
        Reply(secondReceiver, Conflict("event-1"));

        Assert.IsType<Rejected>(await ReceiptAsync(second));
    }

    [Fact]
    public async Task An_outbox_that_resends_thousands_of_ids_gets_only_new_receipts_and_needs_few_receivers()
    {
        var ids = Enumerable.Range(0, ReceiptReceivers.MaxCallsPerReceiver + 1).Select(i => $"event-{i}").ToList();
        var cancelled = await Task.WhenAll(ids.Select(SendAsync));
        var earlier = ExpectEvents(ids.Count);
        Array.ForEach(cancelled, call => call.Dispose());

        var resent = await Task.WhenAll(ids.Select(SendAsync));
        var later = ExpectEvents(ids.Count);
        ReplyToAll(earlier, id => new Duplicate(Id, id));
        ReplyToAll(later, Conflict);

        Assert.All(await Task.WhenAll(resent.Select(ReceiptAsync)), receipt => Assert.IsType<Rejected>(receipt));
        Assert.Equal(ids, later.SelectMany(sent => sent));
        Assert.InRange(earlier.Count, 2, 10);
        Assert.InRange(later.Count, 2, 10);
    }

    [Fact]
    public async Task A_replaced_receiver_is_stopped_unless_a_call_is_still_waiting_for_it()
    {
        using var slow = await SendAsync("slow");
        var slowReceiver = ExpectEvent();
        var receivers = new List<IActorRef>();
        for (var i = 0; i < ReceiptReceivers.StartsPerCleanup; i++)
        {
            using var call = await SendAsync("repeated");
            receivers.Add(ExpectEvent());
        }

        Watch(receivers[1]);
        ExpectTerminated(receivers[1]);
        _sender.Tell(new EventSenderActor.Retry(slow));
        Assert.Equal(slowReceiver, ExpectEvent());
        Reply(slowReceiver, new Accepted(Id, "slow"));
        Assert.IsType<Accepted>(await ReceiptAsync(slow));
    }

    [Fact]
    public async Task A_retry_gets_its_receipt_after_the_senders_actors_were_replaced()
    {
        using var call = await SendAsync("event-1");
        ExpectEvent();
        Watch(_sender);
        Sys.Stop(_sender);
        ExpectTerminated(_sender);

        _sender = StartSender();
        _sender.Tell(new EventSenderActor.Retry(call));
        Reply(ExpectEvent(), new Accepted(Id, "event-1"));
        Assert.IsType<Accepted>(await ReceiptAsync(call));
    }

    protected override void AfterAll()
    {
        _receipts.Dispose();
        base.AfterAll();
    }

    private static Rejected Conflict(string eventId) => new(Id, eventId, RejectReason.Conflict, null, "Another payload.");

    private static Task<Receipt?> ReceiptAsync(PendingReceipt call) => call.ReceiptAsync(WaitTimeout, CancellationToken.None);

    private IActorRef StartSender()
    {
        Func<IEnumerable<ActorPath>, Props> createClient = _ => ForwardActor.Props(TestActor);
        var sender = Sys.ActorOf(Props.Create(() =>
            new EventSenderActor(createClient, new HashSet<ActorPath>(), _receipts, () => TimeSpan.Zero, TimeProvider.System)));
        ExpectMsg<SubscribeContactPoints>();
        return sender;
    }

    private async Task<PendingReceipt> SendAsync(string eventId)
    {
        var call = await _receipts.AddAsync(new RenderedEvent(Id, eventId, "{}"u8.ToArray()), CancellationToken.None);
        _sender.Tell(call);
        return call;
    }

    private IActorRef ExpectEvent() => ExpectEvents(1).Single().Key;

    /// <summary>Returns the events' ids by their reply address.</summary>
    private ILookup<IActorRef, string> ExpectEvents(int count)
    {
        var sent = new List<(IActorRef Receiver, string EventId)>();
        while (sent.Count < count)
        {
            var message = ExpectMsg<ClusterClient.Send>().Message;
            var events = message is EventBatch batch ? batch.Events : [(RenderedEvent)message];
            sent.AddRange(events.Select(e => (LastSender, e.EventId)));
        }

        return sent.ToLookup(e => e.Receiver, e => e.EventId);
    }

    private void ReplyToAll(ILookup<IActorRef, string> sent, Func<string, Receipt> createReceipt)
    {
        foreach (var ids in sent)
        {
            Reply(ids.Key, new ReceiptBatch([.. ids.Select(createReceipt)]));
        }
    }

    /// <summary>Returns once the receiver has handled the reply.</summary>
    private void Reply(IActorRef receiver, object reply)
    {
        receiver.Tell(reply);
        receiver.Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
    }
}
