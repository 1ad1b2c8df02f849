using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Large backlogs that do not all fit into one node's memory.</summary>
public sealed class BacklogTurnTests
{
    private const int Limit = 1_000_000;

    private readonly MemoryBudget _memory = new(Limit);
    private readonly MemoryBudget.Share _others;

    public BacklogTurnTests() => _others = new MemoryBudget.Share(_memory);

    [Theory]
    [InlineData("event")]
    [InlineData("resume")]
    [InlineData("settings")]
    public void A_backlog_without_room_ends_its_suspension_but_sends_only_in_its_turn(string cause)
    {
        var backlog = LoadSuspendedBacklog(othersPercent: 75);
        _ = cause switch
        {
            "event" => backlog.Accept("new"),
            "resume" => backlog.Resume(),
            _ => backlog.Put(url: "https://example.com/other"),
        };
        backlog.Minutes(60);
        Assert.Empty(backlog.Posts);
        Assert.Equal((Phase.Delivering, null, false), (backlog.Phase, backlog.Durable.Retry, backlog.MayPassivate));
        Assert.Equal((true, TimeSpan.Zero), backlog.Unloading);

        Fill(percent: 74);
        backlog.Confirm();
        Assert.Equal(["a", "b"], backlog.Posts.Select(post => post.EventId));
    }

    [Fact]
    public void A_late_retry_keeps_no_backlog_in_memory_and_waits_for_its_turn()
    {
        var policy = TestSubscription.Standard with { RetrySuspendedFor = TimeSpan.FromDays(3) };
        var backlog = LoadSuspendedBacklog(othersPercent: 75, policy);
        Assert.Equal((true, null), backlog.Unloading);

        backlog.JumpClock(TimeSpan.FromHours(2));
        backlog.Restart();
        Assert.Empty(backlog.Posts);
        Assert.Equal((true, TimeSpan.Zero), backlog.Unloading);

        Fill(percent: 74);
        backlog.Confirm();
        Assert.Equal(["a", "b"], backlog.Posts.Select(post => post.EventId));
    }

    [Fact]
    public void A_backlog_that_has_started_keeps_sending_when_memory_fills_up()
    {
        var backlog = LoadSuspendedBacklog(othersPercent: 70);
        backlog.Endpoint = _ => null;
        backlog.Resume();
        Fill(percent: 90);
        backlog.Finish("a", End.Ok);
        Assert.Equal(["b"], backlog.OpenIds);
    }

    [Theory]
    [InlineData(429, 0, true)]
    [InlineData(503, 0, true)]
    [InlineData(429, 15, true)]
    [InlineData(429, 16, false)]
    [InlineData(503, 60, false)]
    public void A_backlog_keeps_its_turn_only_during_a_short_wait(int status, int retryAfter, bool keepsTurn)
    {
        var backlog = StartDraining(_memory);
        Fill(percent: 75);
        backlog.Finish("b", End.Busy(TimeSpan.FromSeconds(retryAfter), status));
        Assert.Equal((Phase.Waiting, keepsTurn), (backlog.Phase, !backlog.Unloading.IsUnloaded));
    }

    [Fact]
    public void Short_waits_without_a_delivery_do_not_keep_the_turn_forever()
    {
        var backlog = StartDraining(_memory);
        Fill(percent: 75);
        var busy = End.Busy(TimeSpan.FromSeconds(6));
        backlog.Endpoint = _ => busy;
        backlog.Finish("b", busy);
        backlog.Seconds(6);
        Assert.False(backlog.Unloading.IsUnloaded);

        backlog.Seconds(6);
        Assert.True(backlog.Unloading.IsUnloaded);
    }

    [Fact]
    public void A_clock_that_is_set_back_does_not_make_a_long_wait_keep_the_turn()
    {
        var backlog = StartDraining(_memory);
        Fill(percent: 75);
        backlog.JumpClock(TimeSpan.FromHours(-1));
        backlog.Finish("b", End.Busy(TimeSpan.FromMinutes(1)));
        Assert.True(backlog.Unloading.IsUnloaded);
    }

    [Fact]
    public void A_backlog_that_restarts_without_room_during_a_short_wait_has_no_turn_to_keep()
    {
        var backlog = StartDraining(_memory);
        Fill(percent: 75);
        backlog.Finish("b", End.Busy(null));
        backlog.Restart();
        Assert.True(backlog.Unloading.IsUnloaded);
    }

    [Fact]
    public void A_small_subscription_can_be_unloaded_during_a_short_wait()
    {
        var memory = new MemoryBudget(long.MaxValue, windowBudget: Limit);
        var small = StartDraining(memory);
        new MemoryBudget.Share(memory).Hold(EventQueue.None, 0, windowBytes: Limit);
        small.Finish("b", End.Busy(null));
        Assert.Equal((true, TimeSpan.FromSeconds(1)), small.Unloading);
    }

    [Fact]
    public void Many_throttled_backlogs_keep_their_turns_and_leave_room_for_a_healthy_customer()
    {
        var backlogs = Enumerable.Range(0, 20).Select(_ => StartDraining(_memory)).ToList();
        Fill(percent: 50);
        backlogs.ForEach(backlog => backlog.Finish("b", End.Busy(null)));
        var healthy = TestSubscription.Active(memory: _memory);
        healthy.Endpoint = _ => End.Ok;

        foreach (var eventId in new[] { "b", "c" })
        {
            foreach (var backlog in backlogs)
            {
                Assert.Equal(RejectReason.Overloaded, Assert.IsType<Rejected>(backlog.Accept("new")).Reason);
                backlog.Seconds(1);
                backlog.Finish(eventId, End.Ok);
            }

            Assert.IsType<Accepted>(healthy.Accept(eventId));
        }

        Assert.Equal(2, healthy.Durable.Delivered);
        Assert.All(backlogs, backlog => Assert.NotNull(backlog.InFlight.Throttle.CurrentPause));
        Assert.DoesNotContain(backlogs, backlog => backlog.Unloading.IsUnloaded);
    }

    [Fact]
    public void A_backlog_that_is_loaded_only_to_reply_delays_recoveries_but_no_healthy_subscription()
    {
        var healthy = TestSubscription.Active(memory: _memory);
        LoadSuspendedBacklog(othersPercent: 90);

        Assert.False(new MemoryBudget.Share(_memory).TryReserve(() => { }));
        Assert.False(_memory.IsUsedUp);
        Assert.IsType<Accepted>(healthy.Accept("a"));
        healthy.Restart();
        Assert.Equal(["a"], healthy.OpenIds);
    }

    [Fact]
    public void A_backlog_that_waits_long_is_behind_in_its_view_and_in_the_list()
    {
        var backlog = LoadSuspendedBacklog(othersPercent: 75);
        backlog.Minutes(60);
        backlog.Resume();
        AssertProblems(ProblemKind.Failing);

        backlog.Minutes(6);
        AssertProblems(ProblemKind.Failing, ProblemKind.Behind);

        void AssertProblems(params ProblemKind[] expected)
        {
            var view = Assert.IsType<SubscriptionView>(backlog.Do(new GetSubscription(TestSubscription.Id)));
            var problems = StatusRules.AddTo(view, backlog.Policy, backlog.Now).Problems!;
            Assert.Equal(expected, problems.Select(problem => problem.Kind));
            Assert.Equal(expected.Contains(ProblemKind.Behind), view.Behind);
            Assert.Equal(problems, StatusRules.AddTo(backlog.ListRows[^1], backlog.Policy, backlog.Now).Problems);
        }
    }

    [Fact]
    public void Waiting_in_line_after_one_failure_causes_no_outage_email_even_after_a_resume()
    {
        var backlog = StartDraining(_memory);
        backlog.Finish("b", End.Busy(TimeSpan.FromMinutes(1)));
        Fill(percent: 75);
        backlog.Restart();
        backlog.Minutes(60);
        Assert.Null(NoticeFor(backlog));

        backlog.Resume();
        backlog.Minutes(60);
        Assert.Null(NoticeFor(backlog));

        backlog.Pause();
        backlog.Resume();
        backlog.Minutes(60);
        Assert.Null(NoticeFor(backlog));
    }

    [Fact]
    public void A_backlog_is_shown_as_waiting_for_memory_until_it_gets_its_turn()
    {
        var backlog = LoadSuspendedBacklog(othersPercent: 75);
        Assert.False(backlog.View.WaitingForMemory);
        backlog.Resume();
        Assert.True(backlog.View.WaitingForMemory);
        Fill(percent: 0);
        backlog.Endpoint = _ => null;
        backlog.Confirm();
        Assert.False(backlog.View.WaitingForMemory);
    }

    [Fact]
    public void A_dead_endpoint_gets_its_outage_email_while_it_waits_in_line()
    {
        var backlog = LoadSuspendedBacklog(othersPercent: 75);
        backlog.Accept("new");
        backlog.Minutes(60);
        Assert.Equal((Phase.Delivering, CustomerNotice.Outage), (backlog.Phase, NoticeFor(backlog)));
    }

    [Theory]
    [InlineData(5, 15)]
    [InlineData(24, 3)]
    [InlineData(35, 2)]
    [InlineData(70, 1)]
    public void Backlogs_of_any_size_get_turns_that_stay_below_the_hard_limit(int percent, int expected)
    {
        var granted = new List<int>();
        foreach (var number in Enumerable.Range(0, 20))
        {
            new MemoryBudget.Share(_memory).WaitForTurn(Limit / 100 * percent, TestSubscription.Epoch, () => granted.Add(number));
        }

        Assert.Equal(Enumerable.Range(0, expected), granted);
    }

    [Fact]
    public void A_backlog_does_not_overtake_a_larger_one_that_is_waiting()
    {
        var larger = new MemoryBudget.Share(_memory);
        Fill(percent: 60);
        larger.WaitForTurn(Limit / 4, TestSubscription.Epoch, () => { });
        Assert.True(new MemoryBudget.Share(_memory).MustWaitForRoom(Limit / 20));

        larger.LeaveLine();
        Assert.False(new MemoryBudget.Share(_memory).MustWaitForRoom(Limit / 20));
    }

    private static CustomerNotice? NoticeFor(TestSubscription backlog) =>
        CustomerNotices.Next(null, StatusFacts.From(backlog.View, backlog.Durable.Attempts), backlog.Now, backlog.Policy).Notice;

    /// <summary>A backlog that has just delivered <c>a</c>, and has <c>b</c> in flight.</summary>
    private static TestSubscription StartDraining(MemoryBudget memory)
    {
        var backlog = TestSubscription.Active(memory: memory);
        foreach (var eventId in new[] { "a", "b", "c", "d" })
        {
            backlog.Accept(eventId, new byte[4_000]);
        }

        backlog.Finish("a", End.Ok);
        return backlog;
    }

    private TestSubscription LoadSuspendedBacklog(int othersPercent, DeliveryPolicy? policy = null)
    {
        var backlog = TestSubscription.Active(policy: policy, memory: _memory);
        backlog.Endpoint = _ => End.Broken;
        backlog.Accept("a", new byte[60_000]);
        backlog.Accept("b", new byte[60_000]);
        backlog.Minutes(15);
        Assert.Equal(Phase.Suspended, backlog.Phase);

        Fill(othersPercent);
        backlog.Restart();
        backlog.Posts.Clear();
        backlog.Endpoint = _ => End.Ok;
        return backlog;
    }

    private void Fill(int percent) => _others.Hold(EventQueue.None, Limit / 100 * percent);
}
