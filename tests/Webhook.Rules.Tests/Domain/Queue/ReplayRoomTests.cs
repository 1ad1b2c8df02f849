using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>A replay leaves room for new events.</summary>
public class ReplayRoomTests
{
    [Theory]
    [InlineData(true, 1, 5_000)]
    [InlineData(true, 64 * 1024, 128)]
    [InlineData(false, 1, 9_000)]
    [InlineData(false, 64 * 1024, 230)]
    public void A_range_leaves_half_of_a_paused_queue_free_and_ids_leave_a_tenth(bool isInRange, int bytes, int expected)
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        var payload = new byte[bytes];
        object? reply;
        var number = 0;
        do
        {
            reply = subscription.Do(InRange($"old-{number++}") with { Payload = payload, IsInRange = isInRange });
        }
        while (reply is Replayed);

        Assert.Equal(expected, subscription.Durable.Held.Count);
        var rejected = Assert.IsType<CommandRejected>(reply);
        Assert.Equal(CommandError.Full, rejected.Reason);
        Assert.Contains(isInRange ? "paused" : "full", rejected.Detail, StringComparison.Ordinal);
        Assert.IsType<Accepted>(subscription.Accept("new", payload));
    }

    [Fact]
    public void A_range_waits_for_room_while_the_subscription_is_delivering_and_keeps_its_order()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 4 });
        subscription.Do(InRange("a"));
        subscription.Do(InRange("b") with { After = "a" });
        Assert.Equal(ReplayRules.NoRoomYet, subscription.Do(InRange("c") with { After = "b" }));

        subscription.Finish("a", End.Ok);

        Assert.Equal(ReplayRules.NoRoomYet, subscription.Do(InRange("d") with { After = "c" }));
        Assert.IsType<Replayed>(subscription.Do(InRange("c")));
        Assert.Equal(["b", "c"], subscription.QueuedIds);
    }

    [Fact]
    public void A_range_stops_if_only_parked_events_could_make_room()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 2 });
        subscription.Accept("parked");
        subscription.Finish("parked", End.Refused);
        for (var i = 0; !subscription.ParkedIds.Any(); i++)
        {
            subscription.Endpoint = post => post.EventId == "parked" ? End.Refused : End.Ok;
            Assert.InRange(i, 0, 10);
            subscription.Accept($"good-{i}");
            subscription.Minutes(5);
        }

        var rejected = Assert.IsType<CommandRejected>(subscription.Do(InRange("a")));

        Assert.Contains("parked", rejected.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_range_ends_a_suspension_only_at_its_start()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Endpoint = _ => End.Broken;
        subscription.Do(new ReplayParkedEvents(TestSubscription.Id, []));
        Assert.IsType<Replayed>(subscription.Do(InRange("old-1")));
        subscription.Minutes(60);
        var posts = subscription.Posts.Count;

        var rejected = Assert.IsType<CommandRejected>(subscription.Do(InRange("old-2")));

        Assert.Contains("suspended", rejected.Detail, StringComparison.Ordinal);
        Assert.Equal((Phase.Suspended, posts), (subscription.Phase, subscription.Posts.Count));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(200, true)]
    [InlineData(2, false)]
    public void Replays_together_leave_the_memory_in_which_a_large_backlog_accepts_new_events(int count, bool isInRange)
    {
        var memory = new MemoryBudget(8_000_000);
        var backlog = TestSubscription.Active(memory: memory);
        backlog.Accept("large", new byte[60_000]);
        var replayed = Enumerable.Range(0, count).Select(_ => TestSubscription.Active(memory: memory)).ToList();

        foreach (var subscription in replayed)
        {
            var number = 0;
            object? reply;
            do
            {
                reply = subscription.Do(InRange($"old-{number++}") with { Payload = new byte[2_000], IsInRange = isInRange });
            }
            while (reply is Replayed);

            Assert.NotEmpty(subscription.QueuedIds);
            Assert.Equal(isInRange, ReplayRules.NoRoomYet.Equals(reply));
        }

        Assert.All(replayed.Append(backlog), subscription => Assert.IsType<Accepted>(subscription.Accept("new")));
    }

    [Fact]
    public void A_range_that_lacks_memory_stops_if_the_subscription_is_paused()
    {
        var subscription = TestSubscription.Active(memory: new MemoryBudget(200_000));
        subscription.Pause();
        subscription.Accept("large", new byte[60_000]);

        var rejected = Assert.IsType<CommandRejected>(subscription.Do(InRange("old")));

        Assert.Matches("memory.*paused", rejected.Detail);
    }

    private static ReplayDeliveredEvent InRange(string eventId) =>
        new(TestSubscription.Id, eventId, "{}"u8.ToArray()) { IsInRange = true };
}
