using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

public sealed class RetentionRulesTests
{
    [Fact]
    public void A_sweep_keeps_the_events_of_a_pending_reactivation()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.Accept("a");
        subscription.Cancel();
        subscription.HoldsRecords = true;
        subscription.Put(url: TestSubscription.Url);
        subscription.Do(new DeleteExpired(TestSubscription.Id, subscription.Now));
        subscription.Confirm();
        subscription.Restart();
        Assert.Equal(["a"], subscription.QueuedIds);
    }

    [Theory]
    [InlineData(-1, null)]
    [InlineData(0, "#1 parked, #2 queued")]
    public void A_sweep_reports_the_queued_and_parked_events_that_it_discards(int cutoffMinutes, string? reported)
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("parked", "queued");
        subscription.Finish("parked", End.TransformationFailed);
        subscription.Cancel();
        var reply = subscription.Do(new DeleteExpired(TestSubscription.Id, subscription.Now.AddMinutes(cutoffMinutes)));
        Assert.Equal(reported, Assert.IsType<ExpiredDeleted>(reply).Discarded);
    }

    [Fact]
    public void A_sweep_that_finds_nothing_expired_needs_no_new_snapshot()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.TakeSnapshot();
        subscription.RefusesSnapshots = true;
        Assert.IsType<ExpiredDeleted>(subscription.Do(new DeleteExpired(TestSubscription.Id, subscription.Now)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_late_delivery_stores_the_payload_again_for_a_full_retention_period(bool isLate)
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.Accept("a");
        subscription.Pass(isLate ? RetentionRules.LateAfter : TimeSpan.FromHours(1));
        subscription.Resume();
        subscription.Finish("a", End.Ok);
        var delivery = Assert.Single(Assert.Single(subscription.Recorded<EventsDelivered>()).Deliveries);
        Assert.Equal(isLate ? "a"u8.ToArray() : null, delivery.Late?.Payload.ToArray());
    }
}
