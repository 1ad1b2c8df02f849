using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>What does and does not end a suspension.</summary>
public class SuspensionTests
{
    [Fact]
    public void A_new_event_ends_a_suspension_and_resets_retries()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Minutes(45);
        subscription.Endpoint = _ => End.Unreached;
        subscription.Accept("b");
        subscription.Minutes(60);
        Assert.Equal(["a +60:00", "a +65:00", "a +70:00", "a +75:00"], subscription.Started.Skip(4));
    }

    [Fact]
    public void A_duplicate_does_not_end_a_suspension()
    {
        var subscription = TestSubscription.Suspended();
        Assert.IsType<Duplicate>(subscription.Accept("a"));
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void Other_rejections_do_not_end_a_suspension()
    {
        var subscription = TestSubscription.Suspended();
        Assert.IsType<Rejected>(subscription.Accept("a", "another payload"));
        Assert.IsType<Rejected>(subscription.Accept("b", new byte[Limits.PayloadBytes + 1]));
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void An_event_rejected_for_a_full_queue_ends_a_suspension()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        var rejected = Assert.IsType<Rejected>(subscription.Accept("b"));
        Assert.Equal(RejectReason.OutboxFull, rejected.Reason);
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal(Phase.Delivering, subscription.Phase);
    }

    [Fact]
    public void A_suspension_ended_by_a_rejected_event_stays_ended_after_a_crash()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Accept("b");
        subscription.Restart();
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Theory]
    [InlineData("https://example.com/other", null, null)]
    [InlineData(null, "Bearer new", null)]
    [InlineData(null, null, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    public void Changing_the_URL_header_value_or_secret_ends_a_suspension(string? url, string? authorization, string? secret)
    {
        var subscription = TestSubscription.Suspended();
        subscription.Put(url, authorization, secret: secret);
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void An_unchanged_PUT_or_a_concurrency_change_does_not_end_a_suspension()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Put(maxInFlight: 8);
        subscription.Put(url: TestSubscription.Url, authorization: "");
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void A_resume_ends_a_suspension_and_resets_retries()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Resume();
        subscription.Finish("a", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void An_empty_replay_ends_a_suspension()
    {
        var subscription = TestSubscription.Suspended();
        Assert.Equal(0, Assert.IsType<Replayed>(subscription.Replay()).Queued);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Replaying_a_delivered_event_ends_a_suspension_and_sends_the_oldest_event_first()
    {
        var subscription = TestSubscription.Suspended();
        subscription.ReplayDelivered("x");
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal(["a", "x"], subscription.QueuedIds);
    }

    [Fact]
    public void A_replay_into_a_full_queue_ends_a_suspension()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        Assert.Equal(CommandError.Full, Assert.IsType<CommandRejected>(subscription.ReplayDelivered("x")).Reason);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void An_event_accepted_before_the_last_failure_does_not_end_the_suspension()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Minutes(14);
        subscription.Accept("b");
        subscription.Minutes(60);
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void A_suspension_and_its_reason_survive_a_restart()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Restart();
        AssertStillSuspended(subscription);
        Assert.Equal(new RetryView(3, 3, null, "HTTP 500 Internal Server Error."), subscription.View.Retry);
    }

    [Fact]
    public void Dropping_an_event_does_not_end_a_suspension()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.AcceptAll("a", "b");
        subscription.Minutes(15);
        subscription.Drop("a");
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void New_event_that_waits_for_a_permit_is_sent_before_the_next_suspension()
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.Endpoint = _ => End.Refused;
        subscription.Accept("bad");
        subscription.Minutes(60);
        subscription.NoPermits = true;
        subscription.Accept("good");

        subscription.GivePermit(subscription.Open.First());
        subscription.Finish("bad", End.Refused);
        subscription.GivePermit(Assert.Single(subscription.Open));
        subscription.Finish("good", End.Ok);

        Assert.Equal((1, false), (subscription.Durable.Delivered, subscription.Durable.IsSuspended));
    }

    // old data: 0.9
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void Events_that_an_older_version_kept_retrying_get_one_more_attempt_each(int maxInFlight)
    {
        var subscription = TestSubscription.Active(maxInFlight);
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("a", "b");
        subscription.Journal.AddRange(Enumerable.Repeat(subscription.Recorded<EventRefused>(), 50).SelectMany(round => round));

        subscription.Restart();
        subscription.Minutes(600);

        Assert.Equal(["a +0:00", "b +0:00", "a +5:00", "b +5:00"], subscription.Started);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    [Fact]
    public void The_last_failure_suspends_only_after_a_concurrent_attempt_has_ended()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2, TestSubscription.Standard with { Retries = 0 });
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Broken);
        Assert.Equal(Phase.Delivering, subscription.Phase);
        subscription.Finish("b", End.Broken);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    private static void AssertStillSuspended(TestSubscription subscription)
    {
        Assert.Equal(Phase.Suspended, subscription.Phase);
        Assert.Empty(subscription.Open);
        Assert.Null(subscription.FiresAt);
    }
}
