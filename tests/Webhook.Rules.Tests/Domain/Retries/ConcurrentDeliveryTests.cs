using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>Ordering and concurrent attempts.</summary>
public class ConcurrentDeliveryTests
{
    [Fact]
    public void Events_are_first_POSTed_oldest_first_one_at_a_time()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c");
        foreach (var next in new[] { "a", "b", "c" })
        {
            Assert.Equal([next], subscription.OpenIds);
            subscription.Finish(next, End.Ok);
        }

        Assert.Equal(Phase.Idle, subscription.Phase);
    }

    [Fact]
    public void Concurrency_is_limited_by_max_in_flight()
    {
        var subscription = TestSubscription.Active(maxInFlight: 3);
        subscription.AcceptAll("a", "b", "c", "d", "e");
        Assert.Equal(["a", "b", "c"], subscription.OpenIds);
        subscription.Finish("b", End.Ok);
        Assert.Equal(["a", "c", "d"], subscription.OpenIds);
    }

    [Fact]
    public void Lower_concurrency_takes_effect_as_attempts_end()
    {
        var subscription = TestSubscription.Active(maxInFlight: 3);
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.Put(maxInFlight: 1);
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        Assert.Equal(["c"], subscription.OpenIds);
        subscription.Finish("c", End.Ok);
        Assert.Equal(["d"], subscription.OpenIds);
    }

    [Fact]
    public void One_failure_starts_the_wait_once_and_earlier_attempts_change_nothing()
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.AcceptAll("a", "b", "c", "d", "e");
        subscription.Finish("a", End.Unreached);
        var retry = subscription.View.Retry;
        subscription.Seconds(10);
        subscription.Finish("b", End.Timeout);
        subscription.Finish("c", End.Refused);
        subscription.Finish("d", End.Ok);
        Assert.Equal(Phase.Waiting, subscription.Phase);
        Assert.Equal(retry, subscription.View.Retry);
        Assert.Equal(["a", "b", "c", "e"], subscription.QueuedIds);
        Assert.Equal(0, subscription.Durable.Held.Find("c")!.Refusals);
        Assert.Equal(FailureConsequence.None, subscription.Recorded<AttemptFailed>()[1].Consequence);
        Assert.Empty(subscription.Open);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_retry_is_one_POST_and_a_delivery_or_refusal_restores_full_concurrency(bool delivered)
    {
        var subscription = TestSubscription.Active(maxInFlight: 3);
        subscription.AcceptAll("a", "b", "c", "d", "e");
        subscription.Finish("a", End.Unreached);
        subscription.Finish("b", End.Unreached);
        subscription.Finish("c", End.Unreached);
        subscription.Minutes(5);
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", delivered ? End.Ok : End.Refused);
        Assert.Equal(["b", "c", "d"], subscription.OpenIds);
    }

    [Fact]
    public void A_retry_starts_while_an_earlier_attempt_is_still_in_flight()
    {
        var subscription = TestSubscription.Active(maxInFlight: 3);
        subscription.AcceptAll("a", "b", "c");
        subscription.Finish("b", End.Broken);
        subscription.Finish("c", End.Broken);
        subscription.Minutes(5);
        Assert.Equal(["a", "b"], subscription.OpenIds);
        subscription.Finish("a", End.Ok);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.NotNull(subscription.View.Retry);
    }

    [Fact]
    public void A_failure_withdraws_attempts_that_are_waiting_for_a_permit()
    {
        var subscription = TestSubscription.Active(maxInFlight: 3);
        subscription.Accept("a");
        subscription.NoPermits = true;
        subscription.AcceptAll("b", "c");
        subscription.GivePermit(subscription.Open.Last());
        subscription.Finish("a", End.Broken);
        Assert.Equal(["c"], subscription.OpenIds);
        subscription.NoPermits = false;
        subscription.Minutes(5);
        Assert.Equal(["c", "a"], subscription.OpenIds);
    }

    [Fact]
    public void A_failed_retry_schedules_the_second_retry()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Unreached);
        subscription.Finish("b", End.Unreached);
        subscription.Minutes(5);
        subscription.Finish("a", End.Unreached);
        Assert.Equal(2, subscription.View.Retry!.Number);
        Assert.Equal(TestSubscription.Epoch.AddMinutes(10), subscription.View.Retry.DueAt);
    }

    [Fact]
    public void Events_of_the_same_learner_are_sent_one_after_the_other()
    {
        var subscription = TestSubscription.Active(maxInFlight: 3);
        subscription.Pause();
        foreach (var (eventId, learner) in new[] { ("a1", 1), ("a2", 1), ("b1", 2), ("a3", 1), ("c1", 3), ("d1", 4) })
        {
            subscription.Accept(eventId, $$$"""{"user":{"name":"x","id":"{{{learner}}}"}}""");
        }

        subscription.Resume();
        Assert.Equal(["a1", "b1", "c1"], subscription.OpenIds);
        subscription.Finish("b1", End.Ok);
        Assert.Equal(["a1", "c1", "d1"], subscription.OpenIds);
        subscription.Finish("a1", End.Ok);
        Assert.Equal(["c1", "d1", "a2"], subscription.OpenIds);
        subscription.Finish("a2", End.Refused);
        Assert.DoesNotContain("a3", subscription.OpenIds);
        subscription.Seconds(2);
        subscription.Finish("a2", End.Refused);
        Assert.Contains("a3", subscription.OpenIds);
    }

    [Fact]
    public void Deferred_events_hold_up_no_others_however_many_there_are()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.Endpoint = post => post.EventId.StartsWith("bad", StringComparison.Ordinal) ? End.Refused : End.Ok;
        for (var i = 0; i < 400; i++)
        {
            subscription.AcceptAll($"bad{i}", $"good{i}");
            subscription.Seconds(0.5);
        }

        subscription.Seconds(10);
        Assert.InRange(subscription.View.Deferred, 300, 400);
        Assert.DoesNotContain(subscription.QueuedIds, id => id.StartsWith("good", StringComparison.Ordinal));
    }

    [Fact]
    public void Raising_the_concurrency_during_a_POST_keeps_its_learners_order()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a1", """{"user":{"id":"1"}}""");
        subscription.Accept("a2", """{"user":{"id":"1"}}""");
        subscription.Put(maxInFlight: 2);
        Assert.Equal(["a1"], subscription.OpenIds);
    }

    [Fact]
    public void The_search_for_another_learner_does_not_read_every_payload_of_a_long_queue()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.Pause();
        for (var i = 0; i < 300; i++)
        {
            subscription.Accept($"a{i}", """{"user":{"id":"1"}}""");
        }

        subscription.Accept("b", """{"user":{"id":"2"}}""");
        subscription.Resume();
        Assert.Equal(["a0"], subscription.OpenIds);
    }
}
