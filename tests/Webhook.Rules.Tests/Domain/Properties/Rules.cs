using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain.Properties;

/// <summary>
/// An independent restatement of the delivery rules. It checks POSTs, replies and records, and avoids the machine's state where
/// possible.
/// </summary>
internal sealed partial class Rules(TestSubscription subscription)
{
    /// <summary>The longest <c>Retry-After</c> that the test endpoint sends.</summary>
    private static readonly TimeSpan LongestWait = RandomLife.BusyFor;

    private long _completeUntil;
    private (int Records, string Text) _replayed = (-1, "");
    private ((long RetryEpoch, int RandomLife) Wait, TimeSpan At)? _waiting;

    /// <summary>The number of crashes so far.</summary>
    public int Lives { get; set; }

    /// <summary>Set after a clock jump, from when on due times are checked only as bounds.</summary>
    public bool ClockJumped { get; set; }

    /// <summary>Set once concurrency was enabled, which relaxes ordering.</summary>
    public bool WasWide { get; set; }

    /// <summary>The events that got a 2xx response, by creation record and event id.</summary>
    public HashSet<(long CreationRecord, string EventId)> Answered { get; } = [];

    /// <summary>
    /// The positions that got a 2xx response in each incarnation. Only a replay, which has a new position, may be sent again.
    /// </summary>
    public HashSet<(int Life, long CreationRecord, long Position)> Delivered { get; } = [];

    /// <summary>Runs before each POST.</summary>
    public void OnStarting(Post post)
    {
        var state = subscription.Ahead;
        Assert.True(
            subscription.Open.All(p => p.EventId != post.EventId || p.Attempt.CreationRecord != post.Attempt.CreationRecord),
            "An event is POSTed beside itself.");
        Assert.DoesNotContain((Lives, post.Attempt.CreationRecord, post.Attempt.Position), Delivered);
        Assert.True(subscription.Open.Count() < state.Settings!.MaxInFlight, "More are in flight than allowed.");
        Assert.True(MaySend(subscription.Durable) && MaySend(state), "A POST starts while nothing may be sent.");
        if (state.IsSuspended)
        {
            CheckLateRetry(post);
        }

        Assert.True(
            subscription.Unconfirmed.All(e => e is EventAccepted or EventsDelivered or EventsAccepted or OperatorsNotified),
            "A POST starts before a record that it rests on.");
        Assert.True(
            subscription.Waiting
                + subscription.Unconfirmed.SelectMany(e => e.Parts).OfType<EventsDelivered>().Sum(e => e.Deliveries.Count) < 64,
            "Too many successes are unrecorded.");
        Assert.True(subscription.Durable.Held.Queued.ContainsKey(post.Attempt.Position), "An event is POSTed that is not durable.");
        var aside = state.Held.Queued[post.Attempt.Position].Deferral;
        Assert.True(ClockJumped || aside is null || subscription.Now >= aside.Until, "A refused event comes back early.");
        if (state.Retry is { } retry)
        {
            Assert.True(subscription.Open.All(p => p.Attempt.RetryEpoch != state.RetryEpoch), "A retry is not a single probe.");
            Assert.True(ClockJumped || subscription.Now >= retry.Wait.Until, "A retry starts early.");
        }

        CheckOrder(post);
    }

    /// <summary>Runs after each step.</summary>
    public void Check()
    {
        CheckNothingIsLost();
        CheckNumbers();
        CheckBudget();
        CheckProbes();
        CheckLateRecords();
        CheckDueTimes();
        CheckNothingIsStuck();
        CheckNoWaitIsTooLong();
        Assert.True(subscription.Unanswered == 0 || subscription.Unconfirmed.Any(), "A command is never answered.");
        Assert.True(
            subscription.CoalescesUntil is null
                || subscription.CoalescesUntil - subscription.Elapsed <= TimeSpan.FromMilliseconds(80),
            "A success waits too long for its record.");
        Assert.True(subscription.Waiting == 0 || subscription.CoalescesUntil is not null || subscription.Unconfirmed.Any(), "A success is never recorded.");
        CheckReplay();
        Assert.True(subscription.Durable.Held.Count <= subscription.Policy.EventLimit, "More is held than allowed.");
        Assert.Equal(subscription.Durable.Held.Count, subscription.Durable.Held.Queued.Count + subscription.Durable.Held.Parked.Count);
    }

    /// <summary>
    /// Replaying the journal gives the live state. The journal only grows, so the result is cached by its length.
    /// </summary>
    private void CheckReplay()
    {
        if (_replayed.Records != subscription.Journal.Count)
        {
            _replayed = (subscription.Journal.Count, Dump.Of(TestSubscription.Replayed(subscription.Journal)));
        }

        Assert.Equal(_replayed.Text, Dump.Of(subscription.Durable));
        Assert.Equal(
            subscription.Unconfirmed.Any()
                ? Dump.Of(TestSubscription.Replayed(subscription.Journal.Concat(subscription.Unconfirmed)))
                : _replayed.Text,
            Dump.Of(subscription.Ahead));
    }

    private void CheckNothingIsStuck()
    {
        if (subscription.Unconfirmed.Any() || subscription.HoldsRecords)
        {
            return;
        }

        if (!ClockJumped)
        {
            // Everything due has started and the timer is set for the next wait, so every retry starts exactly on time.
            var plan = DeliveryPlanner.Next(subscription.Durable, subscription.Ahead, subscription.InFlight, subscription.Now);
            Assert.Empty(plan.Start);
            Assert.Equal(plan.NextRetry is { } wake ? wake.Until - TestSubscription.Epoch : null, subscription.FiresAt);
        }

        if (MaySend(subscription.Durable) && !subscription.Durable.Held.Queued.IsEmpty)
        {
            Assert.True(subscription.Open.Any() || subscription.FiresAt is not null || subscription.CoalescesUntil is not null, "Events are stuck.");
        }
    }

    /// <summary>Measured on the monotonic clock, within one incarnation.</summary>
    private void CheckNoWaitIsTooLong()
    {
        var longest = subscription.Ahead.LateRetries is null ? LongestWait : LongestLateWait;
        Assert.True(
            subscription.FiresAt is null || subscription.FiresAt - subscription.Elapsed <= longest,
            "A timer is set for longer than any wait.");
        var held = subscription.Durable.Held;
        var waits = subscription.Durable is { IsStopped: false, Retry: not null } && held.Queued.Count > held.Deferred.Count
            && !subscription.Unconfirmed.Any() && !subscription.Open.Any();
        var wait = (subscription.Durable.RetryEpoch, Lives);
        if (!waits)
        {
            _waiting = null;
        }
        else if (_waiting is not { } since || since.Wait != wait)
        {
            _waiting = (wait, subscription.Elapsed);
        }
        else
        {
            Assert.True(subscription.Elapsed - since.At <= LongestWait, "A wait is longer than it was meant to be.");
        }
    }
}
