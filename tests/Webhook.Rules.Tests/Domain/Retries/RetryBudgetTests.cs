using Webhook.Domain;

namespace Webhook.Tests.Domain;

public class RetryBudgetTests
{
    private static readonly End BadGateway = End.Busy(null, 502);

    [Fact]
    public void Ten_deliveries_earn_one_immediate_retry_whose_failure_is_shown_but_does_not_count()
    {
        var subscription = AfterDeliveries(10);
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", BadGateway);
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal((Phase.Delivering, null, 502), (subscription.Phase, subscription.View.FailingSince, subscription.Durable.Attempts[^1].Status));

        subscription.Finish("a", End.Ok);
        Assert.Equal(["b"], subscription.OpenIds);
        subscription.Finish("b", BadGateway);
        Assert.Equal(Phase.Waiting, subscription.Phase);
    }

    [Theory]
    [InlineData(9, 0)]
    [InlineData(20, 2)]
    [InlineData(100, 3)]
    public void The_budget_holds_at_most_three_retries(int deliveries, int retries)
    {
        var subscription = AfterDeliveries(deliveries);
        for (var i = 0; i < retries; i++)
        {
            subscription.Accept($"e{i}");
            subscription.Finish($"e{i}", BadGateway);
            subscription.Finish($"e{i}", End.Ok);
        }

        AssertNextErrorWaits(subscription, BadGateway);
    }

    [Fact]
    public void A_failed_immediate_retry_empties_the_budget()
    {
        var subscription = AfterDeliveries(30);
        subscription.Endpoint = _ => BadGateway;
        subscription.Accept("a");
        subscription.Minutes(20);
        Assert.Equal(["a +0:00", "a +0:00", "a +0:02", "a +0:06", "a +5:00", "a +10:00", "a +15:00"], subscription.Started.Skip(30));
    }

    [Fact]
    public void Only_a_5xx_without_Retry_After_is_retried_immediately() => Assert.All(
        [End.Refused, End.Timeout, End.Unreached, End.Busy(null), End.Busy(null, 408), End.Busy(TimeSpan.FromSeconds(1), 503)],
        error => AssertNextErrorWaits(AfterDeliveries(30), error));

    [Fact]
    public void An_interval_without_a_delivery_empties_the_budget()
    {
        var subscription = AfterDeliveries(30);
        subscription.Minutes(5);
        subscription.Accept("late");
        subscription.Finish("late", End.Ok);
        AssertNextErrorWaits(subscription, BadGateway);
    }

    [Fact]
    public void A_restart_or_a_new_URL_empties_the_budget() => Assert.All<Action<TestSubscription>>(
        [subscription => subscription.Restart(), subscription => subscription.Put(url: "https://example.com/other")],
        change =>
        {
            var subscription = AfterDeliveries(30);
            change(subscription);
            AssertNextErrorWaits(subscription, BadGateway);
        });

    [Fact]
    public void A_throttled_endpoint_gets_no_immediate_retry()
    {
        var subscription = AfterDeliveries(30);
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(null));
        subscription.Seconds(1);
        subscription.Finish("a", End.Ok);
        subscription.Seconds(1);
        AssertNextErrorWaits(subscription, BadGateway);
    }

    [Theory]
    [InlineData(500)]
    [InlineData(599)]
    public void Each_of_two_concurrent_events_gets_only_one_immediate_retry(int status)
    {
        var subscription = AfterDeliveries(30);
        subscription.Put(maxInFlight: 2);
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Busy(null, status));
        subscription.Finish("b", End.Busy(null, status));
        Assert.Equal(["a", "b"], subscription.OpenIds);

        subscription.Finish("a", End.Busy(null, status));
        Assert.Equal(["b"], subscription.OpenIds);
    }

    private static void AssertNextErrorWaits(TestSubscription subscription, End error)
    {
        subscription.Accept("last");
        subscription.Finish("last", error);
        Assert.Equal(Phase.Waiting, subscription.Phase);
        Assert.Empty(subscription.Open);
    }

    private static TestSubscription AfterDeliveries(int count)
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.AcceptAll([.. Enumerable.Range(0, count).Select(i => $"earlier-{i}")]);
        subscription.Endpoint = _ => null;
        return subscription;
    }
}
