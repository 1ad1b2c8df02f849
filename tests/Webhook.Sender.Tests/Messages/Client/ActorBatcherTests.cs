using Akka.TestKit.Xunit2;
using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class ActorBatcherTests() : TestKit("akka.test.single-expect-default = 10s")
{
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void Every_item_is_sent_once_in_order_and_no_batch_is_over_its_limits() =>
        Gen.Int[1, 150].List[0, 60].Seeded().Sample(sizes =>
        {
            var batches = new List<IReadOnlyList<int>>();
            var batcher = new ActorBatcher<int>(8, 100, size => size, batches.Add, _clock);
            sizes.ForEach(size => batcher.Add(size, TestActor));
            batcher.Send();
            return batches.SelectMany(b => b).SequenceEqual(sizes)
                && batches.TrueForAll(b => b.Count is >= 1 and <= 8 && (b.Sum() <= 100 || b.Count == 1));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Items_left_over_from_a_full_batch_are_sent(bool isBusy)
    {
        var sent = 0;
        var batcher = new ActorBatcher<int>(8, 100, _ => 1, batch => sent += batch.Count, _clock);
        if (isBusy)
        {
            Enumerable.Range(0, 8).ToList().ForEach(i => batcher.Add(i, TestActor));
            ExpectMsg<Flush>();
            batcher.Send();
            _clock.Advance(ActorBatcher<int>.Window);
        }

        var before = sent;
        Enumerable.Range(0, 9).ToList().ForEach(i => batcher.Add(i, TestActor));
        Assert.Equal(before + 8, sent);
        _clock.Advance(ActorBatcher<int>.Delay);
        // One flush for the full batch, and one for the remainder.
        ExpectMsg<Flush>();
        ExpectMsg<Flush>();
        batcher.Send();
        batcher.Send();
        Assert.Equal(before + 9, sent);
    }

    [Fact]
    public void Single_item_is_sent_immediately()
    {
        var batcher = new ActorBatcher<int>(8, 100, _ => 1, _ => { }, _clock);
        for (var i = 0; i < 20; i++)
        {
            batcher.Add(i, TestActor);
            ExpectMsg<Flush>();
            batcher.Send();
            _clock.Advance(ActorBatcher<int>.Delay);
        }
    }

    [Fact]
    public void Batch_waits_for_more_items_under_load_even_after_small_batches()
    {
        var batches = new List<IReadOnlyList<int>>();
        var batcher = new ActorBatcher<int>(8, 100, _ => 1, batches.Add, _clock);
        var came = 0;
        for (; came < 16; came++)
        {
            batcher.Add(came, TestActor);
            ExpectMsg<Flush>();
            batcher.Send();
            _clock.Advance(ActorBatcher<int>.Window / 16);
        }

        batcher.Add(came++, TestActor);
        batcher.Add(came++, TestActor);
        ExpectNoMsg(TimeSpan.Zero);
        _clock.Advance(ActorBatcher<int>.Delay);
        ExpectMsg<Flush>();
        batcher.Send();
        Assert.Equal([16, 17], batches[^1]);

        // An earlier burst does not delay a later single item.
        _clock.Advance(TimeSpan.FromSeconds(1));
        batcher.Add(came, TestActor);
        ExpectMsg<Flush>();
    }
}
