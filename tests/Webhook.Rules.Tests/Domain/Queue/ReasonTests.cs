using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>Deferred and parked events keep the attempt that explains them.</summary>
public class ReasonTests
{
    [Fact]
    public void A_reason_outlasts_any_number_of_deliveries_and_a_restart()
    {
        var subscription = Refusing("bad-422");
        DeliverMany(subscription);
        Assert.Equal((422, null), (subscription.View.DeferredReason?.Status, subscription.View.ParkedReason));

        subscription.Minutes(20);
        DeliverMany(subscription);
        subscription.TakeSnapshot();
        subscription.Restart();
        Assert.Equal(
            (null, 422, "no thanks"),
            (subscription.View.DeferredReason, subscription.View.ParkedReason?.Status, subscription.View.ParkedReason?.Excerpt));
        Assert.Contains("422", subscription.ListRows[^1].LastError, StringComparison.Ordinal);
    }

    [Fact]
    public void The_reason_is_that_of_the_newest_event_that_is_still_parked()
    {
        var subscription = Refusing("bad-400", "bad-409", "bad-422");
        DeliverMany(subscription);
        subscription.Minutes(20);
        DeliverMany(subscription);
        Assert.Equal(422, subscription.View.ParkedReason?.Status);
        subscription.Drop("bad-422");
        Assert.Equal(409, subscription.View.ParkedReason?.Status);
        subscription.Erase("bad-409");
        Assert.Equal(400, subscription.View.ParkedReason?.Status);
        subscription.Endpoint = _ => null;
        subscription.Replay();
        Assert.Null(subscription.View.ParkedReason);
    }

    [Fact]
    public void The_response_expires_like_any_other_but_the_status_stays()
    {
        var subscription = Refusing("bad-422");
        DeliverMany(subscription);
        subscription.Minutes(20);
        subscription.Do(new DeleteExpired(TestSubscription.Id, subscription.Now));
        Assert.Equal((422, null), (subscription.View.ParkedReason?.Status, subscription.View.ParkedReason?.Excerpt));
    }

    [Fact]
    public void The_reason_for_deferred_events_is_the_latest_refusal()
    {
        var subscription = Refusing("bad-400", "bad-409");
        Assert.Equal(409, subscription.View.DeferredReason?.Status);
    }

    [Fact]
    public void The_response_to_a_deferred_event_expires_too()
    {
        var subscription = Refusing("bad-422");
        subscription.Minutes(1);
        subscription.Do(new DeleteExpired(TestSubscription.Id, subscription.Now));
        Assert.Equal((422, null), (subscription.View.DeferredReason?.Status, subscription.View.DeferredReason?.Excerpt));
    }

    /// <summary>A subscription whose endpoint refuses each of these events with the status in its id.</summary>
    private static TestSubscription Refusing(params string[] eventIds)
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = post => eventIds.Contains(post.EventId)
            ? End.Refused with { Status = int.Parse(post.EventId[4..]), Excerpt = "no thanks" }
            : End.Ok;
        subscription.AcceptLessons(eventIds);
        return subscription;
    }

    private static void DeliverMany(TestSubscription subscription)
    {
        var first = subscription.Durable.LastNumber;
        subscription.AcceptAll([.. Enumerable.Range(0, 30).Select(i => $"event-{first + i}")]);
        subscription.Seconds(60);
        Assert.DoesNotContain(subscription.Durable.Attempts, attempt => attempt.Problem is not null);
    }
}
