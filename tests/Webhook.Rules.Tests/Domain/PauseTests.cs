using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Pausing and resuming.</summary>
public class PauseTests
{
    [Fact]
    public void A_paused_subscription_accepts_and_queues_and_resume_sends_oldest_first()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        Assert.IsType<Accepted>(subscription.Accept("a"));
        Assert.IsType<Accepted>(subscription.Accept("b"));
        subscription.Minutes(60);
        Assert.Empty(subscription.Posts);
        Assert.Equal(Phase.Paused, subscription.Phase);
        subscription.Resume();
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_paused_full_subscription_names_the_pause_and_gives_no_retry_time(bool isMemoryScarce)
    {
        var memory = new MemoryBudget(isMemoryScarce ? 1_000 : long.MaxValue);
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1 }, memory: memory);
        subscription.Accept("delivered");
        subscription.Finish("delivered", End.Ok);
        subscription.Pause();
        subscription.Accept("a");
        Assert.Equal(isMemoryScarce, memory.IsScarce);

        var rejected = Assert.IsType<Rejected>(subscription.Accept("b"));
        Assert.Equal((RejectReason.OutboxFull, null), (rejected.Reason, rejected.RetryAfter));
        Assert.Contains("paused", rejected.Detail, StringComparison.Ordinal);

        subscription.Resume();
        Assert.NotNull(Assert.IsType<Rejected>(subscription.Accept("b")).RetryAfter);
    }

    [Fact]
    public void A_customer_can_end_a_suspension_but_nothing_they_do_ends_a_pause()
    {
        var resume = new ResumeSubscription(TestSubscription.Id) { ByCustomer = true };
        var subscription = TestSubscription.Suspended();
        subscription.Do(resume);
        subscription.Finish("a", End.Refused);

        subscription.Pause();
        Assert.Equal(CommandError.Conflict, Assert.IsType<CommandRejected>(subscription.Do(resume)).Reason);
        subscription.Put(url: "https://example.com/other", authorization: "Bearer new");
        subscription.Replay();
        subscription.ReplayDelivered("earlier");
        subscription.Minutes(60);
        Assert.Equal(Phase.Paused, subscription.Phase);
        Assert.Empty(subscription.Open);
    }

    [Fact]
    public void A_pause_survives_a_restart_and_ends_a_retry_wait()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.Pause();
        subscription.Restart();
        subscription.Minutes(60);
        Assert.Equal(["a +0:00"], subscription.Started);
        Assert.Null(subscription.FiresAt);
    }

    [Fact]
    public void A_resume_retries_immediately_and_resets_retries()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Minutes(11);
        subscription.Resume();
        subscription.Minutes(60);
        Assert.Equal(["a +11:00", "a +16:00", "a +21:00", "a +26:00"], subscription.Started.Skip(3));
    }

    [Fact]
    public void A_subscription_that_is_reactivated_as_paused_sends_nothing_until_it_is_resumed()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.Accept("a");
        subscription.Cancel();
        subscription.HoldsRecords = true;
        subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { CallbackUrl = TestSubscription.Url, Pause = true }, null));
        subscription.Confirm(1);
        Assert.Empty(subscription.Posts);

        subscription.HoldsRecords = false;
        subscription.Confirm();
        subscription.Restart();
        subscription.Minutes(60);
        Assert.Equal((Phase.Paused, 0), (subscription.Phase, subscription.Posts.Count));
        subscription.Resume();
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_settings_change_pauses_only_if_it_is_valid_and_only_once()
    {
        var subscription = TestSubscription.Active();
        var put = new PutSubscription(TestSubscription.Id, SettingsChange.None with { Pause = true }, null);
        subscription.Do(put with { Change = put.Change with { MaxInFlight = 0 } });
        Assert.Equal(Phase.Idle, subscription.Phase);

        var records = subscription.Changes.Count;
        subscription.Do(put);
        subscription.Do(put);
        Assert.Equal((Phase.Paused, records + 1), (subscription.Phase, subscription.Changes.Count));
    }

    [Fact]
    public void Pause_and_resume_are_idempotent()
    {
        var subscription = TestSubscription.Active();
        subscription.Resume();
        subscription.Pause();
        var records = subscription.Changes.Count;
        subscription.Pause();
        subscription.Resume();
        subscription.Resume();
        Assert.Equal(records + 1, subscription.Changes.Count);
    }
}
