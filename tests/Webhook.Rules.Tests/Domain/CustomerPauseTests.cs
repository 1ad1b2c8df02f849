using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Domain.Notifications;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public sealed class CustomerPauseTests
{
    private const string Id = TestSubscription.Id;

    private static readonly BeginCustomerPause Begin = new(Id);
    private static readonly EndCustomerPause Finish = new(Id);

    [Fact]
    public void A_customers_pause_queues_events_and_survives_restarts_and_a_restore_from_memory()
    {
        var subscription = Paused(TestSubscription.Active());
        subscription.AcceptAll("a", "b");
        subscription.Restart();
        subscription.Restore(highest: 1);
        subscription.Minutes(60);

        Assert.Empty(subscription.Posts);
        Assert.Equal((Phase.Paused, TestSubscription.Epoch), (subscription.Phase, subscription.View.CustomerPausedAt));
        subscription.Do(Finish);
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Null(subscription.View.PausedBy);
        Assert.Equal(2, subscription.Journal.Count(e => e is CustomerPauseBegan or CustomerPauseEnded && e.IsUserChange));
    }

    [Fact]
    public void Only_a_subscription_with_a_customer_can_have_a_customers_pause()
    {
        var rejected = Assert.IsType<CommandRejected>(TestSubscription.Active().Do(Begin));

        Assert.Equal((CommandError.Conflict, "customer"), (rejected.Reason, rejected.Field));
    }

    [Fact]
    public void In_every_order_of_actions_each_pause_ends_only_by_its_own_action()
    {
        var pausingPut = new PutSubscription(Id, SettingsChange.None with { Pause = true }, Discard: null);
        ISubscriptionMessage[] actions = [Begin, Finish, new PauseSubscription(Id), new ResumeSubscription(Id), pausingPut];
        foreach (var order in from a in actions from b in actions from c in actions select new[] { a, b, c })
        {
            var subscription = Paused(TestSubscription.Active());
            subscription.Accept("a");
            var (byOperator, byCustomer, hasSent) = (false, true, false);
            foreach (var action in order)
            {
                subscription.Do(action);
                byOperator = action is PauseSubscription or PutSubscription || (byOperator && action is not ResumeSubscription);
                byCustomer = action is BeginCustomerPause || (byCustomer && action is not EndCustomerPause);
                hasSent |= !byOperator && !byCustomer;

                var view = subscription.View;
                Assert.Equal(byOperator, view.IsPausedBy(PauseOwner.Operator));
                Assert.Equal(byCustomer, view.IsPausedBy(PauseOwner.Customer));
                Assert.Equal(byOperator || byCustomer, view.Phase == Phase.Paused);
                Assert.Equal(view.PausedBy, subscription.ListRows[^1].PausedBy);
                Assert.Equal(hasSent, subscription.Posts.Count > 0);
            }
        }
    }

    [Fact]
    public void No_retry_replay_new_event_or_changed_setting_ends_a_customers_pause()
    {
        var subscription = Paused(TestSubscription.Suspended());
        var posts = subscription.Posts.Count;

        Assert.Equal(CommandRejected.PausedByCustomer, subscription.Do(new ResumeSubscription(Id) { ByCustomer = true }));
        Assert.True(Assert.IsType<SubscriptionView>(subscription.Resume()).Unchanged);
        subscription.Replay();
        subscription.ReplayDelivered("delivered");
        subscription.Accept("new");
        subscription.Put(url: $"{TestSubscription.Url}/new");
        subscription.Minutes(600);

        Assert.Equal([PauseOwner.Customer], subscription.View.PausedBy);
        Assert.Equal(posts, subscription.Posts.Count);
        Assert.Null(subscription.View.OutageSince);
        subscription.Do(Finish);
        Assert.Equal(posts + 1, subscription.Posts.Count);
    }

    [Fact]
    public void A_reactivation_ends_both_pauses()
    {
        var subscription = Paused(TestSubscription.Active());
        subscription.Pause();
        subscription.Accept("a");

        subscription.Cancel();
        Assert.Equal((null, null), (subscription.View.PausedBy, subscription.ListRows[^1].CustomerPausedAt));
        subscription.Put(TestSubscription.Url);

        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_full_queue_names_the_customers_pause_and_gives_no_retry_time()
    {
        var subscription = Paused(TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1 }));
        subscription.Accept("a");

        var rejected = Assert.IsType<Rejected>(subscription.Accept("b"));

        Assert.Equal((RejectReason.OutboxFull, null), (rejected.Reason, rejected.RetryAfter));
        Assert.Contains("customer", rejected.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_queued_event_says_whose_pause_holds_it()
    {
        var subscription = Paused(TestSubscription.Active());
        Assert.Matches("^(?!.*operator).*customer", Next());

        subscription.Pause();
        Assert.Matches("customer.*operator", Next());

        string Next() => EventReasons.Next(EventFilter.Undelivered, subscription.View, subscription.Policy)!;
    }

    [Theory]
    [InlineData(0, new[] { 24, 168, 324, 468 })]
    [InlineData(200, new[] { 200, 324, 468 })]
    [InlineData(1_000, new int[0])]
    public void While_events_are_queued_each_pause_gets_a_reminder_after_a_day_and_a_week(int queuedFrom, int[] expected)
    {
        var sent = default(SentNotices);
        List<int> reminders = [];
        for (var hour = 0; hour < 700; hour++)
        {
            var now = TestSubscription.Epoch.AddHours(hour);
            var facts = new StatusFacts(Phase.Paused, null, Queued: hour < queuedFrom ? 0 : 1, Parked: 0)
            {
                CustomerPausedAt = TestSubscription.Epoch.AddHours(hour < 300 ? 0 : 300),
            };
            if (CustomerNotices.NextForProblems(sent, facts, now, TestSubscription.Standard) is { } notice)
            {
                Assert.Equal(CustomerNotice.PauseReminder, notice);
                sent = CustomerNotices.After(sent, notice, facts, now);
                reminders.Add(hour);
            }
        }

        Assert.Equal(expected, reminders);
    }

    private static TestSubscription Paused(TestSubscription subscription)
    {
        subscription.Do(new PutSubscription(Id, SettingsChange.None with { Customer = "acme" }, Discard: null));
        Assert.IsType<SubscriptionView>(subscription.Do(Begin));
        return subscription;
    }
}
