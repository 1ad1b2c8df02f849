using Akka.Persistence.TestKit;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Tests.Actors;

namespace Webhook.Tests.Telemetry;

/// <summary>The metrics that a subscription actor records, in virtual time.</summary>
public sealed class WebhookMeterTests : ActorSpec
{
    [Fact]
    public void A_receipt_is_counted_by_its_kind_and_a_rejection_by_its_reason()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        actor.Tell(Event(1), TestActor);
        ExpectMsg<Duplicate>();
        actor.Tell(Event(1, """{"other":1}"""), TestActor);
        ExpectMsg<Rejected>();
        Assert.Equal((1, 1, 1, 1), (
            Measured.Count("webhook.events.accepted"), Measured.Count("webhook.events.duplicate"),
            Measured.Count("webhook.events.rejected"), Measured.Count("webhook.events.rejected", "conflict")));
    }

    [Fact]
    public void Only_rejections_that_senders_do_not_retry_are_final()
    {
        var full = new Rejected("customer-1", "event-1", RejectReason.OutboxFull, null, "");
        Services.Meter.CountReceipt(full with { RetryAfter = TimeSpan.FromSeconds(1) });
        Services.Meter.CountReceipt(full with { Reason = RejectReason.Overloaded });
        Services.Meter.CountReceipt(full with { SubscriptionId = Ids.Operations, Reason = RejectReason.Invalid });
        Assert.Equal(0, Measured.Count("webhook.events.rejected.final"));
        Services.Meter.CountReceipt(full);
        Assert.Equal(1, Measured.Count("webhook.events.rejected.final", "outbox_full"));
    }

    [Fact]
    public void Failures_refusals_and_deliveries_are_counted_with_their_time_from_acceptance_to_2xx()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(500);
        AwaitPhase(actor, Phase.Waiting);
        Time.Advance(Interval);
        Posts.Next().Answer(200);
        AwaitIdle(actor);
        Assert.Equal((1, 1, 0), (
            Measured.Count("webhook.attempts", "failed"), Measured.Count("webhook.attempts", "delivered"), Measured.Count("webhook.attempts", "refused")));
        Assert.Equal([300.0], Measured.Seconds("webhook.delivery.latency"));
        Assert.Equal(2, Measured.Seconds("webhook.attempt.duration").Count);
    }

    [Fact]
    public void Delivery_from_before_the_subscription_was_recreated_is_not_recorded_or_counted()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        var post = Posts.Next();
        actor.Tell(new CancelSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
        actor.Tell(new PutSubscription(Id, SettingsChange.None with { CallbackUrl = "http://endpoint.test/hook" }, Discard: true), TestActor);
        ExpectMsg<SubscriptionStored>();
        post.Answer(200);
        Accept(actor, 2);
        Posts.Next().Answer(200);
        AwaitIdle(actor);
        AwaitAssert(() => Assert.Equal((1, 1), (Measured.Count("webhook.attempts", "delivered"), Measured.Seconds("webhook.delivery.latency").Count)));
    }

    [Fact]
    public void Dead_endpoint_counts_as_a_first_suspension_only_once()
    {
        var actor = StartSubscription();
        for (var time = 1; time <= 2; time++)
        {
            Accept(actor, time);
            for (var retry = 0; retry < Services.Policy.Retries; retry++)
            {
                Posts.Next().Unreached();
                AwaitPhase(actor, Phase.Waiting);
                Time.Advance(Interval);
            }

            Posts.Next().Unreached();
            AwaitPhase(actor, Phase.Suspended);
        }

        Assert.Equal((2, 1), (Measured.Count("webhook.subscriptions.suspended"), Measured.Count("webhook.subscriptions.suspended", "true")));
    }

    [Fact]
    public void Lateness_counts_a_late_start_but_not_retry_waits_or_suspensions()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        for (var retry = 0; retry < Services.Policy.Retries; retry++)
        {
            Posts.Next().Unreached();
            AwaitPhase(actor, Phase.Waiting);
            Time.Advance(Interval);
        }

        Posts.Next().Unreached();
        AwaitPhase(actor, Phase.Suspended);
        Time.Advance(TimeSpan.FromMinutes(1));
        Accept(actor, 2);
        Posts.Next().Unreached();
        AwaitPhase(actor, Phase.Waiting);
        Assert.Equal(1, Measured.Count("webhook.subscriptions.suspended"));
        Assert.Equal([0, 0, 0, 0, 0], Measured.Seconds("webhook.attempt.lateness"));

        Sys.Stop(actor);
        ExpectTerminated(actor);
        Time.Advance(Interval + TimeSpan.FromSeconds(20));
        actor = StartActor();
        Posts.Next().Answer(200);
        AwaitAssert(() => Assert.Equal([0, 0, 0, 0, 0, 20], Measured.Seconds("webhook.attempt.lateness")));
    }

    [Fact]
    public void A_parked_event_is_counted_once()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        for (var refusal = 0; refusal <= Services.Policy.Retries; refusal++)
        {
            Posts.Next().Answer(422);
            AwaitAssert(() => Assert.Equal(refusal + 1, Measured.Count("webhook.attempts", "refused")));
            // The actor counts the attempt before it counts the parked event or sets the retry timer.
            AwaitMailbox(actor);
            Assert.Equal(refusal < Services.Policy.Retries ? 0 : 1, Measured.Count("webhook.events.parked"));
            if (refusal == 0)
            {
                Accept(actor, 2);
                Posts.Next().Answer(200);
                AwaitIdle(actor);
            }

            Time.Advance(Interval);
        }
    }

    [Fact]
    public async Task A_write_that_fails_or_is_rejected_counts_as_a_failure_of_the_journal_and_its_event_as_overloaded()
    {
        var journal = TestJournal.FromRef(Akka.Persistence.Persistence.Instance.Apply(Sys).JournalFor(null));
        var actor = StartSubscription();
        await journal.OnWrite.Fail();
        actor.Tell(Event(1), TestActor);
        FishForMessage(m => m is Rejected { Reason: RejectReason.Overloaded });
        ExpectTerminated(actor);
        await journal.OnWrite.Reject();
        actor = StartActor();
        actor.Tell(Event(1), TestActor);
        FishForMessage(m => m is Rejected { Reason: RejectReason.Overloaded });
        ExpectTerminated(actor);
        Assert.Equal((2, 0, 2), (
            Measured.Count("webhook.journal.failures"), Measured.Count("webhook.events.accepted"), Measured.Count("webhook.events.rejected", "overloaded")));
    }
}
