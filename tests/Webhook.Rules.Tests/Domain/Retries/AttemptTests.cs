using Webhook.Domain;

namespace Webhook.Tests.Domain;

public class AttemptTests
{
    [Fact]
    public void Every_status_code_has_its_documented_outcome() => Assert.All(Enumerable.Range(100, 500), status => Assert.Equal(
        (status / 100) switch
        {
            2 => Outcome.Delivered,
            4 when status is not (401 or 407 or 408 or 421 or 425 or 429) => Outcome.Refused,
            _ => Outcome.Failed,
        },
        AttemptRules.Classify(status)));

    [Fact]
    public void A_retry_is_due_after_its_wait_and_is_no_first_attempt() => Assert.All([End.Broken, End.Refused], end =>
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => end;
        subscription.Accept("a");
        subscription.Minutes(5);
        Assert.Equal(
            [(true, TestSubscription.Epoch, TestSubscription.Epoch), (false, subscription.Now, subscription.Now)],
            subscription.Posts.Select(post => (post.Attempt.IsFirst, post.Attempt.DueAt, post.Attempt.EarliestStart)));
    });

    [Fact]
    public void A_probe_never_exceeds_a_lowered_concurrency()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b", "c");
        subscription.Put(maxInFlight: 1);
        subscription.Finish("a", End.Broken);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void The_probe_is_the_newest_event_of_a_long_queue()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll([.. Enumerable.Range(0, 300).Select(i => $"e{i}")]);
        subscription.Finish("e0", End.Broken);
        Assert.Equal(["e299"], subscription.OpenIds);
    }

    [Fact]
    public void Neither_a_pause_nor_a_slow_earlier_POST_counts_as_lateness()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.AcceptAll("a", "b");
        subscription.Minutes(10);
        subscription.Resume();
        subscription.Seconds(10);
        subscription.Finish("a", End.Ok);
        Assert.Equal(
            [TestSubscription.Epoch.AddMinutes(10), subscription.Now],
            subscription.Posts.Select(post => post.Attempt.EarliestStart));
    }
}
