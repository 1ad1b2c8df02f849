using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>After a failure, a probe distinguishes a broken endpoint from an event that it cannot handle.</summary>
public class ProbeTests
{
    [Fact]
    public void A_probe_that_is_dropped_before_it_begins_is_followed_by_another()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c");
        subscription.NoPermits = true;
        subscription.Finish("a", End.Broken);
        subscription.Drop("c");
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void If_the_probe_is_delivered_only_the_failed_event_is_deferred()
    {
        var subscription = Failed();
        Assert.Equal(["c"], subscription.OpenIds);
        subscription.Finish("c", End.Ok);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.Equal(1, subscription.Durable.Held.Find("a")!.Refusals);
        Assert.Null(subscription.View.Retry);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_probe_does_not_overtake_an_older_event_of_its_learner(int maxInFlight)
    {
        var subscription = WithLearners(maxInFlight, "1-broken", "3-other", "2-failed", "2-passed", "1-later");
        subscription.Finish("1-broken", End.Broken);
        subscription.Endpoint = _ => End.Ok;
        subscription.Finish(subscription.Open.Single(post => post.Attempt.IsProbe), End.Ok);

        Assert.Equal(["2-failed", "2-passed"], subscription.Posts.Select(post => post.EventId).Where(id => id[0] == '2'));
    }

    [Fact]
    public void Probes_that_keep_the_order_go_first_and_each_probe_is_a_different_event()
    {
        var subscription = WithLearners(1, "1-a", "2-a", "3-a", "2-b", "1-b");
        subscription.Endpoint = _ => End.Broken;
        subscription.Finish("1-a", End.Broken);
        subscription.Minutes(15);
        Assert.Equal(["3-a", "2-a", "1-b", "2-b"], subscription.Posts.Where(post => post.Attempt.IsProbe).Select(post => post.EventId));
    }

    [Fact]
    public void A_refused_probe_shows_that_the_endpoint_works()
    {
        var subscription = Failed();
        subscription.Finish("c", End.Refused);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.Equal([1, 0, 1], subscription.Durable.Held.Queued.Values.Select(e => e.Refusals));
    }

    [Fact]
    public void If_the_probe_fails_the_subscription_waits_and_no_refusal_is_counted()
    {
        var subscription = Failed();
        subscription.Finish("c", End.Timeout);
        Assert.Equal((Phase.Waiting, 1), (subscription.Phase, subscription.View.Retry!.Number));
        Assert.All(subscription.Durable.Held.Queued.Values, queued => Assert.Equal(0, queued.Refusals));
        subscription.Minutes(5);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Concurrent_failures_are_deferred_if_the_probe_succeeds()
    {
        var subscription = Wide();
        subscription.Finish("z", End.Ok);
        Assert.Equal(["x", "y"], subscription.OpenIds);
        Assert.Equal([1, 1, 1, 0, 0], subscription.Durable.Held.Queued.Values.Select(e => e.Refusals));
        Assert.Equal(3, subscription.Durable.Held.Deferred.Count);
    }

    [Fact]
    public void Concurrent_failures_are_not_refusals_if_the_probe_fails()
    {
        var subscription = Wide();
        subscription.Finish("z", End.Broken);
        Assert.Empty(subscription.Open);
        Assert.Equal((Phase.Waiting, 1), (subscription.Phase, subscription.View.Retry!.Number));
        Assert.All(subscription.Durable.Held.Queued.Values, queued => Assert.Equal(0, queued.Refusals));
        Assert.Equal(4, subscription.Durable.Attempts.Length);
    }

    [Fact]
    public void A_concurrent_failure_that_never_reached_the_endpoint_is_not_a_refusal()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b", "c");
        subscription.Finish("a", End.Broken);
        subscription.Finish("b", End.Unreached);
        subscription.Finish("c", End.Ok);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.Equal([1, 0], subscription.Durable.Held.Queued.Values.Select(e => e.Refusals));
    }

    [Fact]
    public void A_delivered_probe_counts_even_if_another_event_was_delivered_first()
    {
        var subscription = SixthRefusal("x", "y", "w");
        subscription.Finish("y", End.Ok);
        subscription.Finish("w", End.Ok);
        subscription.Seconds(1);
        Assert.Equal(["1", "2", "3", "4", "5", "x"], subscription.QueuedIds);
        Assert.Empty(subscription.Open);
    }

    [Fact]
    public void A_concurrent_failure_is_classified_separately_once_another_event_is_delivered()
    {
        var subscription = SixthRefusal("x", "y", "v", "w");
        subscription.Finish("v", End.Broken);
        subscription.Finish("y", End.Ok);
        subscription.Finish("w", End.Broken);
        subscription.Seconds(1);
        Assert.Equal(0, subscription.Durable.Held.Find("v")!.Refusals);
    }

    [Fact]
    public void A_later_failure_gets_its_own_probe()
    {
        var subscription = SixthRefusal("x", "y", "u", "w");
        subscription.Finish("y", End.Ok);
        subscription.Seconds(2);
        subscription.Finish("x", End.Refused);
        subscription.AcceptAll("t", "z");
        subscription.Finish("t", End.Broken);
        Assert.Contains("z", subscription.OpenIds);
    }

    [Fact]
    public void Retry_After_on_a_probe_applies_even_if_another_event_was_delivered()
    {
        var subscription = SixthRefusal("x", "y", "w");
        subscription.Finish("y", End.Ok);
        subscription.Finish("w", End.Busy(TimeSpan.FromMinutes(30), 503));
        subscription.Minutes(20);
        Assert.Equal((Phase.Waiting, 0), (subscription.Phase, subscription.Open.Count()));
    }

    [Theory]
    [InlineData(429)]
    [InlineData(503)]
    [InlineData(null)]
    public void No_probe_is_sent_after_Retry_After_or_a_connection_failure(int? status)
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", status is null ? End.Unreached : End.Busy(status == 429 ? null : TimeSpan.FromSeconds(30), status.Value));
        Assert.Empty(subscription.Open);
        Assert.Equal(Phase.Waiting, subscription.Phase);
    }

    [Fact]
    public void A_crash_during_the_probe_repeats_the_failure_and_the_probe()
    {
        var subscription = Failed();
        subscription.Restart();
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Empty(subscription.Durable.Attempts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hand_off_before_the_probe_repeats_the_failed_attempt(bool failsFirst)
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.NoPermits = true;
        if (failsFirst)
        {
            subscription.Finish("a", End.Broken);
            subscription.HandOff();
        }
        else
        {
            subscription.HandOff();
            subscription.Finish("a", End.Broken);
        }

        Assert.True(subscription.HasStopped);
        subscription.Restart();
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Null(subscription.View.Retry);
    }

    [Fact]
    public void A_failure_of_the_only_event_counts_during_a_hand_off()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.HandOff();
        subscription.Finish("a", End.Broken);
        Assert.True(subscription.HasStopped);
        subscription.Restart();
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void A_failure_awaiting_its_probe_sets_no_timer_after_a_clock_jump()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Minutes(6);
        // The attempt took longer than the interval, so the event is due again immediately.
        subscription.Finish("a", End.Refused);
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.JumpClock(TimeSpan.FromHours(-1));
        subscription.Finish("a", End.Broken);
        subscription.Minutes(1);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void New_settings_are_tried_immediately_while_an_old_probe_is_in_flight()
    {
        var subscription = Failed(maxInFlight: 2);
        subscription.Put(url: "https://example.com/other");
        Assert.Contains("a", subscription.OpenIds);
        subscription.Finish("c", End.Broken);
        Assert.Null(subscription.View.Retry);
    }

    [Fact]
    public void A_new_event_waits_for_the_probe()
    {
        var subscription = Failed(maxInFlight: 8);
        subscription.Accept("d");
        Assert.Equal(["c"], subscription.OpenIds);
    }

    [Theory]
    [InlineData(500, false)]
    [InlineData(500, true)]
    [InlineData(422, false)]
    [InlineData(422, true)]
    public void An_event_that_is_not_durable_yet_is_tried_before_the_subscription_is_suspended(int status, bool waitsForAnotherRecord)
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.Accept("a");
        subscription.HoldsRecords = true;
        if (waitsForAnotherRecord)
        {
            // A record that does not block attempts.
            subscription.Do(new RecordNotified(TestSubscription.Id, 0));
        }

        subscription.Accept("b");
        subscription.Finish("a", status == 422 ? End.Refused : End.Broken);
        subscription.HoldsRecords = false;
        subscription.Confirm();
        Assert.Equal(["b"], subscription.OpenIds);
        subscription.Finish("b", End.Ok);
        Assert.Equal(Phase.Idle, subscription.Phase);
        Assert.Equal(["a"], subscription.ParkedIds);
    }

    [Fact]
    public void A_hand_off_repeats_a_failure_whose_probe_was_not_durable_yet()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.HoldsRecords = true;
        subscription.Accept("b");
        subscription.HandOff();
        subscription.Finish("a", End.Broken);
        subscription.Confirm();
        Assert.True(subscription.HasStopped);
        subscription.Restart();
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Failure_and_probe_are_recorded_together()
    {
        var subscription = Failed();
        subscription.HoldsRecords = true;
        subscription.Finish("c", End.Ok);
        Assert.Equal([typeof(EventRefused), typeof(EventsDelivered)], subscription.Unconfirmed.Select(e => e.GetType()));
    }

    [Fact]
    public void A_refused_probe_parks_nothing_if_the_endpoint_has_accepted_nothing()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Refused;
        subscription.Accept("a");
        subscription.Minutes(14);
        subscription.Endpoint = _ => null;
        subscription.Minutes(1);
        subscription.Accept("b");
        subscription.Finish("a", End.Refused);
        subscription.Finish("b", End.Refused);
        Assert.Empty(subscription.ParkedIds);
    }

    [Fact]
    public void A_concurrent_failure_is_recorded_even_if_the_probe_is_never_sent()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b", "probe");
        subscription.NoPermits = true;
        subscription.Finish("a", End.Broken);
        subscription.Finish("b", End.Broken);
        subscription.Drop("probe");
        Assert.Equal(["a", "b"], subscription.Durable.Attempts.Select(attempt => attempt.EventId));
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void Probes_keep_alternating_after_every_event_has_failed_as_a_probe()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 5 });
        subscription.AcceptAll("a", "b", "c");
        subscription.Endpoint = _ => End.Broken;
        subscription.Finish("a", End.Broken);
        subscription.Minutes(15);
        Assert.Equal(["c", "b", "c", "b"], subscription.Posts.Where(post => post.Attempt.IsProbe).Select(post => post.EventId));
    }

    /// <summary>
    /// Six consecutive events were refused for the first time, which triggers a probe. All but the last of
    /// <paramref name="next"/> are in flight.
    /// </summary>
    private static TestSubscription SixthRefusal(params string[] next)
    {
        var subscription = TestSubscription.Active(maxInFlight: next.Length - 1, policy: TestSubscription.Coalescing);
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("1", "2", "3", "4", "5");
        subscription.Endpoint = _ => null;
        subscription.AcceptAll(next);
        subscription.Finish(next[0], End.Refused);
        return subscription;
    }

    [Fact]
    public void Only_the_last_probe_before_a_suspension_overtakes_to_try_the_newest_event()
    {
        var subscription = WithLearners(1, "a1", "b1", "c1", "d1", "e1", "a2");
        subscription.Endpoint = _ => End.Broken;

        subscription.Finish("a1", End.Broken);
        subscription.Minutes(15);

        Assert.Equal(["e1", "d1", "c1", "a2"], subscription.Posts.Where(post => post.Attempt.IsProbe).Select(p => p.EventId));
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    /// <summary>Three of six events failed or were refused, and the newest event is the probe.</summary>
    private static TestSubscription Wide()
    {
        var subscription = TestSubscription.Active(maxInFlight: 3);
        subscription.AcceptAll("a", "b", "c", "x", "y", "z");
        subscription.Finish("a", End.Broken);
        subscription.Finish("b", End.Broken);
        subscription.Finish("c", End.Refused);
        Assert.Equal(["z"], subscription.OpenIds);
        return subscription;
    }

    /// <summary>The first character of each event id is the learner's id.</summary>
    private static TestSubscription WithLearners(int maxInFlight, params string[] eventIds)
    {
        var subscription = TestSubscription.Active(maxInFlight);
        foreach (var eventId in eventIds)
        {
            subscription.Accept(eventId, $$$"""{"user":{"id":"{{{eventId[0]}}}"}}""");
        }

        return subscription;
    }

    private static TestSubscription Failed(int maxInFlight = 1)
    {
        var subscription = TestSubscription.Active(maxInFlight);
        subscription.Pause();
        subscription.AcceptAll("a", "b", "c");
        subscription.Endpoint = p => p.EventId == "a" ? End.Broken : null;
        subscription.Put(maxInFlight: 1);
        subscription.Resume();
        subscription.Endpoint = _ => null;
        subscription.Put(maxInFlight: maxInFlight);
        return subscription;
    }
}
