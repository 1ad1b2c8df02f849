using Webhook.Domain;
using Webhook.Domain.Commands;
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
        Assert.Equal((true, TimeSpan.Zero), backlog.Eviction);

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

    private TestSubscription LoadSuspendedBacklog(int othersPercent)
    {
        var backlog = TestSubscription.Active(memory: _memory);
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
