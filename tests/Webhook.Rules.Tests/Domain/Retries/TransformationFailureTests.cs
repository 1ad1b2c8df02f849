using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>Events whose payload transformation fails.</summary>
public class TransformationFailureTests
{
    [Fact]
    public void A_failed_transformation_parks_the_event_and_delivery_continues()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.TransformationFailed);
        Assert.Equal(["a"], subscription.ParkedIds);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.Equal("Not sent.", subscription.Durable.Attempts[^1].Problem);
        Assert.Equal(0, subscription.Durable.Held.Find("a")!.Refusals);
        Assert.Null(subscription.View.Retry);
    }

    [Fact]
    public void Failed_transformations_never_count_against_the_endpoint()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.TransformationFailed;
        subscription.AcceptAll("a", "b", "c", "d", "e", "f", "g");
        Assert.Equal(7, subscription.ParkedIds.Count());
        Assert.Empty(subscription.Durable.ConsecutiveRefusals);
        Assert.Equal(Phase.Idle, subscription.Phase);
        Assert.Null(subscription.Durable.FailingSince);
    }

    [Fact]
    public void A_retry_keeps_its_number_and_passes_to_the_next_event()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.Accept("b");
        var retry = subscription.Durable.Retry;
        subscription.Minutes(5);
        subscription.Finish("a", End.TransformationFailed);
        Assert.Equal(retry, subscription.Durable.Retry);
        Assert.Equal(["b"], subscription.OpenIds);
        subscription.Finish("b", End.Broken);
        Assert.Equal(2, subscription.View.Retry!.Number);
    }

    [Fact]
    public void A_probe_whose_transformation_fails_is_replaced_by_another_probe()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c");
        subscription.Finish("a", End.Broken);
        Assert.Equal(["c"], subscription.OpenIds);
        subscription.Finish("c", End.TransformationFailed);
        Assert.Equal(["b"], subscription.OpenIds);
        subscription.Finish("b", End.Ok);
        Assert.Equal(["a"], subscription.QueuedIds);
        Assert.Equal(["c"], subscription.ParkedIds);
        Assert.Equal(1, subscription.Durable.Held.Find("a")!.Refusals);
    }

    [Fact]
    public void An_event_is_retried_if_its_failing_transformation_was_replaced_meanwhile()
    {
        var subscription = TestSubscription.Active();
        subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { Transformation = "bad" }, null));
        subscription.Accept("a");
        var old = subscription.Open.Single();
        subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { Transformation = "good" }, null));
        subscription.Finish(old, End.TransformationFailed);
        Assert.Empty(subscription.ParkedIds);
        Assert.Equal("good", subscription.Open.Single().Settings.Transformation);
    }

    [Fact]
    public void Operators_are_notified_of_a_failed_transformation()
    {
        var subscription = TestSubscription.Active();
        subscription.Operators = TestSubscription.Taken;
        subscription.Accept("a");
        subscription.Finish("a", End.TransformationFailed);
        Assert.EndsWith(":parked", subscription.HandedOver.Single().EventId, StringComparison.Ordinal);
        Assert.IsType<TransformationFailed>(subscription.Journal.First(record => record is not (SubscriptionCreated or EventAccepted)));
    }
}
