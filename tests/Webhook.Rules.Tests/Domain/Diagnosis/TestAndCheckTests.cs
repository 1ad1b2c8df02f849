using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public sealed class TestAndCheckTests
{
    [Fact]
    public void Tests_and_checks_have_separate_rate_limits()
    {
        var subscription = TestSubscription.Active();
        for (var i = 0; i < TestLimit.Checks.Max; i++)
        {
            Assert.IsType<EndpointChecked>(subscription.Do(new CheckEndpoint(TestSubscription.Id)));
        }

        AssertRejected(CommandError.RateLimited, subscription.Do(new CheckEndpoint(TestSubscription.Id)));
        for (var i = 0; i < TestLimit.Tests.Max; i++)
        {
            Assert.IsType<TestSent>(subscription.Do(new SendTest(TestSubscription.Id)));
        }

        AssertRejected(CommandError.RateLimited, subscription.Do(new SendTest(TestSubscription.Id)));
    }

    [Fact]
    public void A_subscription_can_be_passivated_after_a_test_or_a_check()
    {
        var subscription = TestSubscription.Active();
        subscription.Do(new SendTest(TestSubscription.Id));
        Assert.True(subscription.MayPassivate);
        subscription.Do(new CheckEndpoint(TestSubscription.Id));
        Assert.True(subscription.MayPassivate);
    }

    [Fact]
    public void An_unknown_or_cancelled_subscription_sends_no_test()
    {
        var subscription = TestSubscription.Missing();
        AssertRejected(CommandError.NotFound, subscription.Do(new SendTest(TestSubscription.Id)));
        subscription.Put(url: TestSubscription.Url);
        subscription.Cancel();
        AssertRejected(CommandError.Conflict, subscription.Do(new SendTest(TestSubscription.Id)));
        Assert.Empty(subscription.TestPosts);
    }

    [Fact]
    public void Only_one_test_runs_at_a_time()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsTests = true;
        Assert.Null(subscription.Do(new SendTest(TestSubscription.Id)));
        AssertRejected(CommandError.Conflict, subscription.Do(new SendTest(TestSubscription.Id)));
    }

    [Fact]
    public void A_test_that_was_never_sent_gets_a_temporary_rejection()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsTests = true;
        subscription.Do(new SendTest(TestSubscription.Id));
        subscription.Machine.TestEnded(Assert.Single(subscription.TestPosts).ReplyTo, "test", result: null, subscription.Now);
        AssertRejected(CommandError.Unavailable, subscription.Answers[^1]);
    }

    [Theory]
    [InlineData(TestSubscription.Id)]
    [InlineData(Ids.Operations)]
    public void A_test_sends_a_lesson_to_customers_and_a_notification_to_operators(string id)
    {
        var subscription = TestSubscription.Missing();
        subscription.Do(new PutSubscription(id, SettingsChange.None with { CallbackUrl = TestSubscription.Url }, Discard: null));
        subscription.Do(new SendTest(id));
        var expected = id == Ids.Operations ? NotificationBody.Sample : SampleLesson.Payload;
        Assert.Equal(expected.ToArray(), Assert.Single(subscription.TestPosts).Payload.ToArray());
    }

    private static void AssertRejected(CommandError reason, object? reply) =>
        Assert.Equal(reason, Assert.IsType<CommandRejected>(reply).Reason);
}
