using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Webhook.Cluster.Ingestion;
using Webhook.Messages;
using Webhook.Messages.Serialization;

namespace Webhook.Tests.Ingestion;

public sealed class ReceiptAggregatorTests : TestKit
{
    private const int AtMost = 3;

    private readonly TestProbe _sender;
    private readonly IActorRef _gateway;

    public ReceiptAggregatorTests()
        : base("akka.test.single-expect-default = 10s")
    {
        _sender = CreateTestProbe();
        _gateway = Sys.ActorOf(Props.Create(() => new Gateway()));
    }

    [Fact]
    public void Every_receipt_is_forwarded_once_in_order_and_within_the_frame_limit()
    {
        var receiver = ReceiverFor(_sender);
        var receipts = Enumerable.Range(0, 1_000).Select(i => new Accepted("customer-1", $"{i}")).ToList();
        receipts.ForEach(r => receiver.Tell(r));
        var arrived = new List<Receipt>();
        while (arrived.Count < receipts.Count)
        {
            var message = _sender.ReceiveOne(TimeSpan.FromSeconds(10));
            var batch = message is ReceiptBatch several ? several.Receipts : [Assert.IsType<Accepted>(message)];
            Assert.InRange(batch.Count, 1, 128);
            arrived.AddRange(batch);
        }

        Assert.Equal(receipts, arrived);
    }

    [Fact]
    public void Receipts_with_long_details_still_fit_into_a_frame()
    {
        var receiver = ReceiverFor(_sender);
        var receipts = Enumerable.Range(0, 1_000)
            .Select(i => new Rejected("customer-1", $"{i}", RejectReason.Invalid, "user", new string('é', 3_000)))
            .ToList();
        receipts.ForEach(r => receiver.Tell(r));
        for (var arrived = 0; arrived < receipts.Count;)
        {
            var message = _sender.ReceiveOne(TimeSpan.FromSeconds(10));
            Assert.InRange(MessagesSerializer.Table.Write(message).Length, 1, 250_000);
            arrived += message is ReceiptBatch several ? several.Receipts.Count : 1;
        }
    }

    [Fact]
    public void A_sender_has_one_receiver_of_receipts_until_it_sends_no_more_batches()
    {
        var receiver = ReceiverFor(_sender);
        Assert.Equal(receiver, ReceiverFor(_sender));
        Watch(receiver);
        _gateway.Tell("end unused");
        Assert.Equal(receiver, ReceiverFor(_sender));
        _gateway.Tell("end unused");
        receiver.Tell(new Accepted("customer-1", "late"));
        _sender.ExpectMsg<Accepted>();
        _gateway.Tell("end unused");
        ExpectTerminated(receiver);
        Assert.NotEqual(receiver, ReceiverFor(_sender));
    }

    [Fact]
    public void Senders_beyond_the_limit_get_their_receipts_one_by_one()
    {
        for (var i = 0; i < AtMost; i++)
        {
            var sender = CreateTestProbe();
            Assert.NotEqual(sender.Ref, ReceiverFor(sender));
        }

        Assert.Equal(_sender.Ref, ReceiverFor(_sender));
    }

    private IActorRef ReceiverFor(TestProbe sender)
    {
        _gateway.Tell(sender.Ref, TestActor);
        return ExpectMsg<IActorRef>();
    }

    private sealed class Gateway : UntypedActor
    {
        private readonly ReplyActors _aggregator = new(Context, ReceiptAggregator.For, AtMost);

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case IActorRef sender:
                    Sender.Tell(_aggregator.ReceiverFor(sender));
                    break;
                default:
                    _aggregator.StopUnused();
                    break;
            }
        }
    }
}
