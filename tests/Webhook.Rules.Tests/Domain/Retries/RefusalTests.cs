using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Refused events are deferred while other events continue, and are eventually parked.</summary>
public class RefusalTests
{
    [Fact]
    public void A_refused_event_is_deferred_and_parked_after_four_refusals_while_others_continue_in_order()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = p => p.EventId == "a" ? End.Refused : End.Ok;
        subscription.AcceptAll("a", "b", "c");
        subscription.Minutes(60);
        Assert.Equal(["a +0:00", "b +0:00", "c +0:00", "a +5:00", "a +10:00", "a +15:00"], subscription.Started);
        Assert.Equal(["a"], subscription.ParkedIds);
        Assert.Equal(Phase.Idle, subscription.Phase);
        Assert.Null(subscription.FiresAt);
    }

    [Fact]
    public void The_next_event_follows_a_refusal_at_once()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Refused);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void A_deferred_event_returns_to_its_position_in_the_queue()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c");
        subscription.Finish("a", End.Refused);
        subscription.Minutes(6);
        Assert.Equal(["b"], subscription.OpenIds);
        subscription.Finish("b", End.Ok);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_deferred_event_is_not_sent_during_a_retry_wait()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Refused);
        subscription.Minutes(4);
        subscription.Accept("b");
        subscription.Finish("b", End.Broken);
        subscription.Minutes(4);
        Assert.Empty(subscription.Open);
        subscription.Minutes(1);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Failures_do_not_count_against_an_event()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Minutes(15);
        subscription.Endpoint = _ => End.Refused;
        subscription.Resume();
        Assert.Equal(1, subscription.Durable.Held.Find("a")!.Refusals);
        subscription.Minutes(10);
        Assert.Equal(Phase.Idle, subscription.Phase);
        subscription.Minutes(5);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    [Fact]
    public void Each_refusal_defers_an_event_again_even_if_another_deferral_expired_meanwhile()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Refused);
        subscription.Seconds(1);
        subscription.Accept("b");
        subscription.Finish("b", End.Refused);
        subscription.Accept("c");
        subscription.Finish("c", End.Ok);
        subscription.Seconds(299);
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Seconds(2);
        subscription.Finish("a", End.Refused);
        Assert.Equal(["b"], subscription.OpenIds);
        subscription.Finish("b", End.Ok);
        Assert.Empty(subscription.Open);
        subscription.Seconds(297);
        Assert.Empty(subscription.Open);
        subscription.Seconds(1);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_deferral_survives_a_restart()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Refused);
        subscription.Minutes(2);
        subscription.Restart();
        Assert.Empty(subscription.Open);
        subscription.Minutes(3);
        Assert.Equal(["a +0:00", "a +5:00"], subscription.Started);
    }

    [Fact]
    public void Without_retries_one_refusal_parks_if_the_endpoint_takes_another_event()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.AcceptAll("a", "b", "c");
        subscription.Finish("a", End.Refused);
        Assert.Equal(["c"], subscription.OpenIds);
        subscription.Finish("c", End.Ok);
        Assert.Equal(["a"], subscription.ParkedIds);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void Without_retries_a_delivery_from_before_the_refusal_does_not_park_the_event()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.Accept("a");
        subscription.Finish("a", End.Ok);
        subscription.Minutes(10);
        subscription.Accept("b");
        subscription.Finish("b", End.Refused);
        Assert.Empty(subscription.ParkedIds);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }
}
