using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>Changing settings, pausing or cancelling during an attempt.</summary>
public class InterruptionTests
{
    [Fact]
    public void A_POST_in_flight_keeps_the_old_settings_and_its_failure_does_not_count()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Put(url: "https://example.com/other");
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", End.Broken);
        Assert.Null(subscription.Durable.Retry);
        Assert.Equal(FailureConsequence.None, subscription.Recorded<AttemptFailed>().Single().Consequence);
        Assert.Equal(500, subscription.Durable.Attempts.Single().Status);
        Assert.Equal("https://example.com/other", subscription.Open.Single().Settings.CallbackUrl);
    }

    [Fact]
    public void A_refusal_under_the_old_settings_is_shown_but_does_not_count()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Put(url: "https://example.com/other");
        subscription.Finish("a", End.Refused);
        Assert.Equal((422, Outcome.Refused), (subscription.Durable.Attempts.Single().Status, subscription.Durable.Attempts.Single().Outcome));
        Assert.Equal(0, subscription.Durable.Held.Find("a")!.Refusals);
        Assert.Empty(subscription.Durable.ConsecutiveRefusals);
        Assert.Equal("https://example.com/other", subscription.Open.Single().Settings.CallbackUrl);
    }

    [Fact]
    public void A_refusal_while_paused_is_shown_and_changes_nothing()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Pause();
        subscription.Finish("a", End.Refused);
        Assert.Equal(0, subscription.Durable.Held.Find("a")!.Refusals);
        Assert.Single(subscription.Durable.Attempts);
    }

    [Fact]
    public void New_settings_end_a_retry_wait()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.Minutes(1);
        subscription.Put(authorization: "Bearer new");
        Assert.Equal(["a +0:00", "a +1:00"], subscription.Started);
        subscription.Finish("a", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void New_settings_are_not_tried_while_paused()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Pause();
        subscription.Finish("a", End.Broken);
        subscription.Put(url: "https://example.com/other");
        Assert.Equal(Phase.Paused, subscription.Phase);
        Assert.Empty(subscription.Open);
    }

    [Fact]
    public void A_2xx_under_the_old_settings_counts()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Put(url: "https://example.com/other");
        subscription.Finish("a", End.Ok);
        Assert.Equal(["b"], subscription.QueuedIds);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void A_stale_failure_does_not_change_the_wait_under_the_new_settings()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.Accept("a");
        subscription.Put(url: "https://example.com/other");
        subscription.Accept("b");
        subscription.Finish("b", End.Broken);
        var retry = subscription.View.Retry;
        subscription.Finish("a", End.Broken);
        Assert.Equal(retry, subscription.View.Retry);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_2xx_counts_after_a_pause_or_a_cancel(bool pause)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        _ = pause ? subscription.Pause() : subscription.Cancel();
        subscription.Finish("a", End.Ok);
        Assert.Empty(subscription.QueuedIds);
        Assert.Equal(1, subscription.View.Delivered);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failure_after_a_pause_or_cancellation_is_shown_but_does_not_count(bool pause)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        _ = pause ? subscription.Pause() : subscription.Cancel();
        subscription.Finish("a", End.Broken);
        Assert.Equal(pause ? Phase.Paused : Phase.Cancelled, subscription.Phase);
        Assert.Null(subscription.Durable.Retry);
        Assert.Single(subscription.Durable.Attempts);
        Assert.Equal(["a"], subscription.QueuedIds);
        Assert.Empty(subscription.Open);
    }

    [Fact]
    public void A_failure_of_an_attempt_from_before_a_resume_does_not_count()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Pause();
        subscription.Resume();
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", End.Broken);
        Assert.Null(subscription.Durable.Retry);
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }
}
