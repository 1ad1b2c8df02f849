using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>429 and <c>Retry-After</c>: the endpoint sets the pace.</summary>
public class RateLimitTests
{
    [Fact]
    public void The_time_that_the_endpoint_asks_for_beside_another_answer_counts()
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
    public void A_retry_after_that_is_later_counts()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Busy(TimeSpan.FromSeconds(2));
        subscription.Accept("a");
        subscription.Seconds(7);
        Assert.Equal(["a +0:00", "a +0:02", "a +0:04"], subscription.Started);
    }

    [Fact]
    public void An_endpoint_that_answers_429_for_longer_than_the_interval_is_broken()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Busy(null);
        subscription.Accept("a");
        subscription.Minutes(60);
        Assert.Equal(Phase.Suspended, subscription.Phase);
        Assert.Equal(["a +4:15", "a +8:31", "a +13:31", "a +18:31", "a +23:31"], subscription.Started.TakeLast(5));
    }

    [Fact]
    public void Several_429s_at_once_count_as_one()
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
    public void After_a_refusal_with_retry_after_nothing_is_sent_before_it_is_over()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", new End(Outcome.Refused, 422, RetryAfter: TimeSpan.FromSeconds(30)));
        Assert.Empty(subscription.Open);
        subscription.Seconds(30);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void New_data_ends_a_suspension_but_not_what_the_endpoint_asked_for()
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
    public void A_resume_does_not_wait()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(TimeSpan.FromMinutes(10)));
        subscription.Resume();
        Assert.Equal(["a"], subscription.OpenIds);
    }
}
