using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>Refusals by an endpoint that refused everything are forgotten when new data ends the suspension.</summary>
[HasSystemTests]
public class ForgottenRefusalTests
{
    [Theory]
    [SystemTest]
    [InlineData(1, 0)]
    [InlineData(1, 60)]
    [InlineData(4, 0)]
    [InlineData(4, 60)]
    public void Up_to_three_failures_after_a_repair_park_and_strand_nothing(int maxInFlight, int minutesApart) =>
        Assert.All(Enumerable.Range(1, 20), old => Assert.All(Enumerable.Range(1, 3), failures =>
        {
            var subscription = AfterOutage(old, maxInFlight, minutesApart);
            subscription.Endpoint = _ => failures-- > 0 ? End.Broken : End.Ok;

            subscription.Accept("new");
            subscription.Minutes(60);

            Assert.Equal((old + 1, 0), (subscription.Durable.Delivered, subscription.Durable.Held.Count));
        }));

    [Fact]
    public void An_event_rejected_for_a_full_queue_also_resets_the_refusals()
    {
        var subscription = AfterOutage(1, policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Accept("rejected");
        subscription.Minutes(60);
        Assert.Equal(8, subscription.Posts.Count);
    }

    [Fact]
    public void The_count_of_five_refusals_in_a_row_stays()
    {
        var subscription = AfterOutage(5);
        subscription.Accept("new");
        Assert.Equal((Phase.Waiting, 1), (subscription.Phase, subscription.View.Retry!.Number));
    }

    [Fact]
    public void A_refusal_stays_if_another_event_was_delivered_after_it()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("bad", "good");
        subscription.Finish("bad", End.Refused);
        subscription.Finish("good", End.Ok);
        subscription.Endpoint = _ => End.Unreached;
        subscription.Minutes(60);
        Assert.Equal(Phase.Suspended, subscription.Phase);

        subscription.Accept("new");

        Assert.Equal(1, subscription.Durable.Held.Find("bad")!.Refusals);
    }

    // old data: 0.10
    [Fact]
    public void An_event_that_an_older_version_parked_after_a_suspension_stays_parked()
    {
        var subscription = AfterOutage(1);
        subscription.Endpoint = post => post.EventId == "new" ? End.Ok : End.Broken;
        subscription.Accept("new");

        // 0.10.0 wrote the same records, except that this refusal was the fourth and so had no deferral.
        var records = subscription.Journal.SelectMany(record => record.Parts).ToList();
        var last = records.FindLastIndex(record => record is EventRefused);
        records[last] = (EventRefused)records[last] with { Deferral = null };
        var held = TestSubscription.Replayed(records).Held;

        Assert.Equal("old-0", Assert.Single(held.Parked.Values).EventId);
        Assert.Empty(held.Queued);
    }

    private static TestSubscription AfterOutage(
        int events, int maxInFlight = 1, int minutesApart = 0, DeliveryPolicy? policy = null)
    {
        var subscription = TestSubscription.Active(maxInFlight, policy);
        subscription.Endpoint = _ => new End(Outcome.Refused, 404);
        for (var i = 0; i < events; i++)
        {
            subscription.Accept($"old-{i}");
            subscription.Minutes(minutesApart);
        }

        subscription.Pass(TimeSpan.FromDays(1));
        subscription.Restart();
        Assert.Equal(Phase.Suspended, subscription.Phase);
        return subscription;
    }
}
