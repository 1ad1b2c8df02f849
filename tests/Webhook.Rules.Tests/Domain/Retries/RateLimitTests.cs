using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Handling of 429 and <c>Retry-After</c>.</summary>
public class RateLimitTests
{
    [Fact]
    public void Retry_After_on_a_concurrent_response_is_honored()
    {
        var suspended = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        suspended.AcceptAll("a", "b");
        suspended.Finish("a", End.Broken);
        suspended.Finish("b", End.Busy(TimeSpan.FromMinutes(10), status: 503));
        suspended.Accept("c");
        Assert.Empty(suspended.Open);

        var wide = TestSubscription.Active(maxInFlight: 2);
        wide.AcceptAll("a", "b", "c");
        wide.Finish("a", End.Broken);
        wide.Finish("b", End.Busy(TimeSpan.FromMinutes(1)));
        wide.Finish("c", End.Ok);
        Assert.Empty(wide.Open);
    }

    [Fact]
    public void After_429_the_next_POST_follows_after_1_2_and_4_seconds_and_no_retry_is_used_up()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => subscription.Elapsed < TimeSpan.FromSeconds(7) ? End.Busy(null) : End.Ok;
        subscription.AcceptAll("a", "b");
        Assert.Equal((Phase.Waiting, 0), (subscription.Phase, subscription.View.Retry!.Number));
        subscription.Minutes(1);
        Assert.Equal(["a +0:00", "a +0:01", "a +0:03", "a +0:07", "b +0:07"], subscription.Started);
        Assert.Equal(Phase.Idle, subscription.Phase);
    }

    [Fact]
    public void A_longer_Retry_After_overrides_the_backoff()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Busy(TimeSpan.FromSeconds(2));
        subscription.Accept("a");
        subscription.Seconds(7);
        Assert.Equal(["a +0:00", "a +0:02", "a +0:04"], subscription.Started);
    }

    [Fact]
    public void Retry_After_holds_requests_for_at_most_an_hour()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(TimeSpan.FromDays(1), 503));
        Assert.Equal(TimeSpan.FromHours(1), subscription.FiresAt);
    }

    [Fact]
    public void A_429_counts_as_a_failure_after_one_interval()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Busy(null);
        subscription.Accept("a");
        subscription.Minutes(60);
        Assert.Equal(Phase.Suspended, subscription.Phase);
        Assert.Equal(["a +4:15", "a +8:31", "a +13:31", "a +18:31", "a +23:31"], subscription.Started.TakeLast(5));
    }

    [Fact]
    public void Concurrent_429s_count_once()
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.AcceptAll("a", "b", "c", "d");
        foreach (var id in (string[])["a", "b", "c", "d"])
        {
            subscription.Finish(id, End.Busy(null));
        }

        Assert.Equal(TimeSpan.FromSeconds(1), subscription.FiresAt);
        subscription.Seconds(1);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Retry_After_on_a_refusal_delays_all_events()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", new End(Outcome.Refused, 422, RetryAfter: TimeSpan.FromSeconds(30)));
        Assert.Empty(subscription.Open);
        subscription.Seconds(30);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void A_new_event_ends_a_suspension_but_honors_Retry_After()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(TimeSpan.FromMinutes(10), status: 502));
        Assert.Equal(Phase.Suspended, subscription.Phase);
        subscription.Accept("b");
        Assert.Equal(Phase.Waiting, subscription.Phase);
        subscription.Restart();
        subscription.Minutes(10);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_resume_overrides_Retry_After()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(TimeSpan.FromMinutes(10)));
        subscription.Resume();
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Slow_concurrent_responses_with_Retry_After_do_not_keep_each_other_from_counting()
    {
        var timeline = new Timeline([("a", TimeSpan.Zero), ("b", TimeSpan.FromSeconds(2))], (_, _) => 429)
        {
            MaxInFlight = 2,
            AnswerTime = TimeSpan.FromSeconds(5),
            RetryAfter = TimeSpan.FromSeconds(1),
        };

        Assert.Equal(Phase.Suspended, timeline.LiveUntil(TimeSpan.FromMinutes(30)).Phase);
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(7, 7)]
    public void A_concurrent_Retry_After_can_lengthen_the_wait_but_never_shorten_it(int requestedMinutes, int minutes)
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Unreached);
        subscription.Finish("b", End.Busy(TimeSpan.FromMinutes(requestedMinutes), 503));
        Assert.Equal(TimeSpan.FromMinutes(minutes), subscription.FiresAt);
    }

    [Fact]
    public void A_late_concurrent_failure_does_not_keep_the_retry_from_ending_the_wait()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Busy(null));
        subscription.Seconds(2);
        subscription.Finish("b", End.Broken);
        subscription.Finish("a", End.Ok);
        Assert.Null(subscription.Durable.Retry);
    }

    [Fact]
    public void A_failure_after_a_429_waits_a_whole_interval()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(TimeSpan.FromMinutes(1)));
        subscription.Minutes(1);
        subscription.Finish("a", End.Broken);
        Assert.Equal(TimeSpan.FromMinutes(6), subscription.FiresAt);
    }

    [Fact]
    public void A_429_is_a_failure_as_soon_as_an_interval_has_passed()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Busy(TimeSpan.FromMinutes(5));
        subscription.Accept("a");
        subscription.Minutes(5);
        Assert.Equal(1, subscription.Durable.Retry?.Number);
    }

    [Fact]
    public void An_event_rejected_for_a_full_queue_does_not_cut_Retry_After_short()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1, Retries = 0 });
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(TimeSpan.FromMinutes(30), 503));
        Assert.Equal(Phase.Suspended, subscription.Phase);
        subscription.Accept("b");
        Assert.Empty(subscription.Open);
        subscription.Minutes(30);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void The_backoff_after_a_429_never_exceeds_the_interval()
    {
        var policy = TestSubscription.Standard with { Interval = TimeSpan.FromSeconds(3.5) };
        var subscription = TestSubscription.Active(policy: policy);
        subscription.Endpoint = _ => End.Busy(null);
        subscription.Accept("a");
        subscription.Seconds(7);
        Assert.Equal([0, 1, 3, 6.5], subscription.Posts.Select(post => post.StartedAfter.TotalSeconds));
    }
}
