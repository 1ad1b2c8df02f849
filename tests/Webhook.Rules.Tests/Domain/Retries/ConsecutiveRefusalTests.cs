using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>An endpoint that refuses every event counts as failing.</summary>
public class ConsecutiveRefusalTests
{
    [Fact]
    public void After_five_different_refusals_in_a_row_the_next_refusal_is_a_failure()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("a", "b", "c", "d", "e");
        Assert.Equal(Phase.Idle, subscription.Phase);
        subscription.Accept("f");
        Assert.Equal(Phase.Waiting, subscription.Phase);
        Assert.Equal(0, subscription.Durable.Held.Find("f")!.Refusals);
    }

    [Fact]
    public void An_endpoint_that_refuses_everything_ends_suspended_and_nothing_is_parked()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("a", "b", "c", "d", "e", "f", "g");
        subscription.Pass(TimeSpan.FromDays(1));
        Assert.Equal(Phase.Suspended, subscription.Phase);
        Assert.Equal(7, subscription.QueuedIds.Count());
        Assert.Empty(subscription.ParkedIds);
    }

    [Fact]
    public void Repeated_refusals_of_one_event_count_once_toward_the_five()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = p => p.EventId == "ok" ? End.Ok : End.Refused;
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.Minutes(6);
        subscription.Accept("ok");
        subscription.Minutes(60);
        Assert.Equal(["a", "b", "c", "d"], subscription.ParkedIds);
    }

    [Fact]
    public void A_delivery_resets_the_count_of_consecutive_refusals()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = p => p.EventId == "ok" ? End.Ok : End.Refused;
        subscription.AcceptAll("a", "b", "c", "d", "e", "ok", "f", "g", "h", "i", "j");
        subscription.Seconds(2);
        Assert.Equal(Phase.Idle, subscription.Phase);
    }

    [Fact]
    public void A_successful_probe_releases_all_events_after_an_outage()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("a", "b", "c", "d", "e", "f");
        subscription.Endpoint = p => p.EventId == "a" ? End.Refused : End.Ok;
        subscription.Minutes(5);
        Assert.Equal(["a", "f", "b", "c", "d", "e"], subscription.Posts.Skip(6).Select(p => p.EventId));
        Assert.Equal(["a"], subscription.QueuedIds);
        Assert.Equal(Phase.Idle, subscription.Phase);
    }

    [Fact]
    public void A_resume_resets_refusals()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("a", "b", "c", "d", "e");
        subscription.Resume();
        Assert.Equal(10, subscription.Posts.Count);
        Assert.All(subscription.Durable.Held.Queued.Values, queued => Assert.Equal(1, queued.Refusals));
    }
}
