using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Cancelling a subscription and creating it again.</summary>
public class GenerationTests
{
    [Fact]
    public void A_cancelled_subscription_sends_and_accepts_nothing_and_keeps_what_it_holds()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Cancel();
        subscription.Finish("a", End.Broken);
        Assert.Equal(RejectReason.NoSubscription, Assert.IsType<Rejected>(subscription.Accept("c")).Reason);
        Assert.Equal(RejectReason.NoSubscription, Assert.IsType<Rejected>(subscription.Accept("a")).Reason);
        subscription.Minutes(60);
        subscription.Restart();
        Assert.Equal(["a +0:00"], subscription.Started);
        Assert.Equal(["a", "b"], subscription.QueuedIds);
        Assert.Equal(Phase.Cancelled, subscription.Phase);
        Assert.Null(subscription.FiresAt);
    }

    [Fact]
    public void A_recreated_subscription_keeps_its_events_and_uses_the_new_settings()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.Put(authorization: "Bearer old");
        subscription.AcceptAll("parked", "done", "taken");
        subscription.Finish("parked", End.Refused);
        subscription.Finish("taken", End.Ok);
        subscription.Finish("done", End.Ok);
        subscription.AcceptAll("a", "b");
        subscription.Cancel();
        subscription.Finish("a", End.Broken);
        subscription.Minutes(60);
        var stored = Assert.IsType<SubscriptionStored>(subscription.Put(url: TestSubscription.Url, maxInFlight: 2));
        Assert.True(stored.Created);
        Assert.Equal(
            (2, 2, 1, 2, true),
            (stored.View.Generation, stored.View.Undelivered, stored.View.Parked, stored.View.Delivered,
                stored.View.AuthorizationSet));
        Assert.Equal(["a", "b"], subscription.OpenIds);
        Assert.All(new[] { "done", "parked", "a" }, id => Assert.IsType<Duplicate>(subscription.Accept(id)));
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        subscription.Restart();
        Assert.Equal((4, Phase.Idle), (subscription.View.Delivered, subscription.Phase));
    }

    [Fact]
    public void A_recreated_subscription_delivers_immediately()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("refused");
        subscription.Finish("refused", End.Refused);
        subscription.Pause();
        subscription.Cancel();
        subscription.Put(url: TestSubscription.Url);
        Assert.Equal(["refused"], subscription.OpenIds);
        subscription.Finish("refused", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(1, 0, 1)]
    [InlineData(1, 365, 0)]
    public void A_cancelled_id_gets_another_URL_only_if_the_same_customer_is_returning(int queued, int days, int kept)
    {
        const string other = "https://example.org/hook";
        var subscription = TestSubscription.Active();
        subscription.AcceptAll([.. Enumerable.Repeat("a", queued)]);
        subscription.Cancel();
        subscription.Pass(TimeSpan.FromDays(days));

        foreach (var discard in new bool?[] { null, true })
        {
            var rejected = Assert.IsType<CommandRejected>(subscription.Put(url: other, discard: discard));
            Assert.Equal((CommandError.Conflict, "discard"), (rejected.Reason, rejected.Field));
            Assert.Contains("new id", rejected.Detail, StringComparison.Ordinal);
            Assert.Equal(Phase.Cancelled, subscription.Phase);
        }

        Assert.Equal(kept, Assert.IsType<SubscriptionStored>(subscription.Put(url: other, discard: false)).View.Undelivered);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(365)]
    public void Reactivating_keeps_the_settings(int days)
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.Put(authorization: "Bearer old");
        var settings = subscription.Durable.Settings;
        subscription.Cancel();
        subscription.Pass(TimeSpan.FromDays(days));

        Assert.IsType<SubscriptionStored>(subscription.Put(url: TestSubscription.Url));

        Assert.Equal(settings, subscription.Durable.Settings);
    }

    [Fact]
    public void Recreating_after_the_retention_period_starts_with_an_empty_queue()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Cancel();
        subscription.Pass(subscription.Policy.Retention - TimeSpan.FromSeconds(1));
        // A second cancellation does not extend the retention period.
        subscription.Cancel();
        Assert.IsType<CommandRejected>(subscription.Put(url: "https://example.org/hook"));
        subscription.Seconds(1);
        Assert.Equal(
            (2, 0),
            (Assert.IsType<SubscriptionStored>(subscription.Put(url: TestSubscription.Url, discard: false)).View.Generation,
                subscription.View.Undelivered));
        Assert.IsType<Accepted>(subscription.Accept("a", "another payload"));
    }

    [Theory]
    [InlineData(2, 1, null)]
    [InlineData(4, 2, "2 queued or parked events have expired")]
    [InlineData(4, 0, null)]
    public void Only_a_late_reactivation_warns_that_queued_events_have_expired(int days, int events, string? warning)
    {
        var subscription = TestSubscription.Active();
        Array.ForEach([.. Enumerable.Range(0, events)], i => subscription.Accept($"e{i}"));
        subscription.Cancel();
        Assert.Equal(subscription.Now + TimeSpan.FromDays(3), subscription.View.KeptUntil);
        subscription.Pass(TimeSpan.FromDays(days));

        var view = Assert.IsType<SubscriptionStored>(subscription.Put(url: TestSubscription.Url)).View;

        Assert.Matches(warning ?? @"\A\z", view.Warning ?? "");
        Assert.Null(view.KeptUntil);
    }

    [Fact]
    public void A_reactivation_warns_even_if_the_sweep_has_deleted_the_events()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Cancel();
        var now = subscription.Now.AddDays(4);
        var swept = RetentionRules.Expire(subscription.Durable, now.AddDays(-3), now);
        var put = new PutSubscription("a", SettingsChange.None with { CallbackUrl = TestSubscription.Url }, Discard: null);

        var reply = SubscriptionRules.Decide(subscription.Policy, swept, put, now).Reply;

        Assert.Contains("expired", Assert.IsType<CommandReply.View>(reply).Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void Reactivating_after_the_retention_period_keeps_the_history_but_not_the_last_failure()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Cancel();
        var (start, outages) = (subscription.Durable.CreationRecord, subscription.View.Outages);
        subscription.Pass(TimeSpan.FromDays(4));

        var stored = Assert.IsType<SubscriptionStored>(subscription.Put(url: TestSubscription.Url));

        Assert.Equal(("#1 a", 0, null), (stored.Discarded, stored.View.Undelivered, stored.View.FailingSince));
        Assert.Equal(Assert.Single(outages!), Assert.Single(stored.View.Outages!));
        Assert.Equal(start, subscription.Durable.CreationRecord);
        Assert.Equal(Dump.Of(subscription.Durable), Dump.Of(TestSubscription.Replayed(subscription.Journal)));
        Assert.IsType<Accepted>(subscription.Accept("a"));
    }

    [Fact]
    public void A_repeated_removal_replies_only_once_the_earlier_records_are_deleted()
    {
        var subscription = TestSubscription.Active();
        subscription.Cancel();
        subscription.HoldsDeletions = true;
        Assert.IsType<SubscriptionStored>(subscription.Do(new RemoveSubscription(TestSubscription.Id)));

        Assert.Null(subscription.Do(new RemoveSubscription(TestSubscription.Id)));
        subscription.EndDeletion();

        Assert.Equal(0, subscription.Unanswered);
        Assert.Single(subscription.Deleted);
    }

    [Fact]
    public void A_delivery_from_before_the_cancellation_counts_after_recreation()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Cancel();
        subscription.Put(url: TestSubscription.Url);
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", End.Ok);
        Assert.Equal((0, 1), (subscription.View.Undelivered, subscription.View.Delivered));
        Assert.Single(subscription.Posts);
    }

    [Fact]
    public void Recreating_requires_a_URL()
    {
        var subscription = TestSubscription.Active();
        subscription.Cancel();
        Assert.Equal("callback_url", Assert.IsType<CommandRejected>(subscription.Put(maxInFlight: 2)).Field);
    }

    [Theory]
    [InlineData("/other-tenant")]
    [InlineData("?tenant=other")]
    public void Held_events_go_to_another_URL_on_the_same_host_only_if_the_request_says_so(string suffix)
    {
        var subscription = TestSubscription.WithParkedEvent();
        subscription.Cancel();
        var rejection = Assert.IsType<CommandRejected>(subscription.Put(url: TestSubscription.Url + suffix));
        Assert.Equal((CommandError.Conflict, "discard"), (rejection.Reason, rejection.Field));
    }

    [Fact]
    public void Recreating_with_discard_resets_everything_but_the_settings()
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.Put(authorization: "Bearer old");
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("a", "b", "c", "d", "e", "f");
        subscription.Cancel();
        subscription.Endpoint = _ => null;
        var view = Assert.IsType<SubscriptionStored>(subscription.Put(url: TestSubscription.Url, discard: true)).View;
        Assert.Equal(
            new SubscriptionView(TestSubscription.Id, 2, TestSubscription.Url, true, false, 4, Phase.Idle, 0, 0, 0, null, null, "node:4053"),
            view with { QueueLimit = 0 });
        Assert.Empty(subscription.Durable.Attempts);
        Assert.Empty(subscription.Durable.ConsecutiveRefusals);
        Assert.IsType<Accepted>(subscription.Accept("a", "another payload"));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(422)]
    [InlineData(500)]
    public void Outcomes_from_a_discarded_generation_are_ignored(int status)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Cancel();
        subscription.Put(url: TestSubscription.Url, discard: true);
        subscription.Accept("a");
        var records = subscription.Journal.Count;
        subscription.Finish("a", status switch { 200 => End.Ok, 422 => End.Refused, _ => End.Broken });
        Assert.Equal(records, subscription.Journal.Count);
        Assert.Equal(0, subscription.View.Delivered);
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal(subscription.Durable.CreationRecord, subscription.Open.Single().Attempt.CreationRecord);
    }

    [Fact]
    public void A_success_that_waits_for_its_record_counts_for_the_old_generation()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b");
        subscription.HoldsRecords = true;
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        subscription.Cancel();
        subscription.Confirm();
        Assert.Empty(subscription.QueuedIds);
        Assert.Equal(2, subscription.View.Delivered);
        Assert.Empty(subscription.InFlight.Unrecorded);
    }

    [Fact]
    public void Cancelling_is_idempotent_and_other_commands_then_conflict()
    {
        var subscription = TestSubscription.Active();
        subscription.Cancel();
        var records = subscription.Changes.Count;
        Assert.IsType<SubscriptionView>(subscription.Cancel());
        Assert.All(
            [subscription.Pause(), subscription.Resume(), subscription.Replay(), subscription.ReplayDelivered("a")],
            answer => Assert.Equal(CommandError.Conflict, Assert.IsType<CommandRejected>(answer).Reason));
        Assert.Equal(records, subscription.Changes.Count);
    }

    [Fact]
    public void An_unknown_subscription_returns_not_found_and_writes_no_record()
    {
        var subscription = TestSubscription.Missing();
        Assert.Equal(RejectReason.NoSubscription, Assert.IsType<Rejected>(subscription.Accept("a")).Reason);
        Assert.All(
            [
                subscription.Pause(), subscription.Resume(), subscription.Cancel(), subscription.Replay(),
                subscription.ReplayDelivered("a"), subscription.Drop("a")
            ],
            answer => Assert.Equal(CommandError.NotFound, Assert.IsType<CommandRejected>(answer).Reason));
        Assert.Empty(subscription.Journal);
    }
}
