using Akka.Actor;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Ingestion;
using Webhook.Messages;

namespace Webhook.Tests.Ingestion;

public sealed class ReceiptCollectorTests : TestKit
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly RenderedEvent Healthy = new("healthy", "event-1", "{}"u8.ToArray());
    private static readonly RenderedEvent Silent = Healthy with { SubscriptionId = "silent" };

    private readonly FakeTimeProvider _clock = new();
    private readonly TaskCompletionSource<Receipt?[]> _done = new();

    [Fact]
    public async Task Silent_subscription_delays_the_other_receipts_only_briefly()
    {
        var accepted = new Accepted("healthy", "event-1");
        await ReplyAsync(Start(), accepted);
        _clock.Advance(ReceiptCollector.StragglerTimeout);
        Assert.Equal([null, accepted], await ReceiptsAsync());
    }

    [Fact]
    public async Task Shard_that_is_still_starting_gets_the_full_time()
    {
        var collector = Start(awaitsStragglers: true);
        Receipt[] receipts = [new Accepted("silent", "event-1"), new Accepted("healthy", "event-1")];
        await ReplyAsync(collector, receipts[1]);
        _clock.Advance(TimeSpan.FromSeconds(9));
        collector.Tell(ReceiptCollector.CheckTimeouts.Instance);
        collector.Tell(receipts[0]);
        Assert.Equal(receipts, await ReceiptsAsync());
    }

    [Fact]
    public async Task Slow_database_gets_the_full_time_even_after_a_quick_rejection()
    {
        var collector = Start();
        var rejected = new Rejected("healthy", "event-1", RejectReason.Invalid, "user", "Missing.");
        var accepted = new Accepted("silent", "event-1");
        await ReplyAsync(collector, rejected);
        _clock.Advance(TimeSpan.FromSeconds(9));
        collector.Tell(ReceiptCollector.CheckTimeouts.Instance);
        collector.Tell(accepted);
        Assert.Equal([accepted, rejected], await ReceiptsAsync());
    }

    [Fact]
    public async Task Wait_ends_after_ten_seconds_without_any_receipt()
    {
        Start();
        _clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal([null, null], await ReceiptsAsync());
    }

    [Fact]
    public async Task Events_without_a_receipt_are_retried_after_a_failover_and_get_more_time()
    {
        var collector = Start();
        Receipt[] receipts = [new Accepted("silent", "event-1"), new Accepted("healthy", "event-1")];
        await ReplyAsync(collector, receipts[1]);
        _clock.Advance(ReceiptCollector.StragglerTimeout / 2);
        collector.Tell(RetryPending.Instance);
        Assert.Equal([Silent], ExpectMsg<LessonGateway.LocalBatch>(WaitTimeout).Events);
        _clock.Advance(ReceiptCollector.StragglerTimeout / 2);
        collector.Tell(ReceiptCollector.CheckTimeouts.Instance);
        collector.Tell(receipts[0]);
        Assert.Equal(receipts, await ReceiptsAsync());
    }

    private static async Task ReplyAsync(IActorRef collector, Receipt receipt)
    {
        collector.Tell(receipt);
        await collector.Ask<ActorIdentity>(new Identify(null), WaitTimeout);
    }

    private async Task<List<Receipt?>> ReceiptsAsync() => [.. await _done.Task.WaitAsync(WaitTimeout)];

    private IActorRef Start(bool awaitsStragglers = false)
    {
        var events = new[] { Silent, Healthy };
        Action<IReadOnlyList<RenderedEvent>, IActorRef> send = (batch, replyTo) => TestActor.Tell(new LessonGateway.LocalBatch(batch), replyTo);
        var collector = Sys.ActorOf(Props.Create(() => new ReceiptCollector(send, events, _done, _clock, awaitsStragglers)));
        Assert.Equal(events, ExpectMsg<LessonGateway.LocalBatch>(WaitTimeout).Events);
        return collector;
    }
}
