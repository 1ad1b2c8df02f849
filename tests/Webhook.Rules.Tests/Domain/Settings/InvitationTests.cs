using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain.Settings;

public sealed class InvitationTests
{
    private static readonly AcceptInvitation Accept = new(TestSubscription.Id, SettingsChange.None with { CallbackUrl = "https://invited.example.com/hook" });

    [Fact]
    public void An_invitation_creates_a_subscription_once_and_survives_an_invalid_URL()
    {
        var subscription = TestSubscription.Missing();
        Assert.Equal(
            "callback_url",
            Assert.IsType<CommandRejected>(
                subscription.Do(Accept with { Change = SettingsChange.None with { CallbackUrl = "example.com" } })).Field);
        Assert.True(Assert.IsType<SubscriptionStored>(subscription.Do(Accept)).Created);
        AssertRejected(subscription);
    }

    [Fact]
    public void An_invitation_is_rejected_for_an_active_cancelled_or_expired_subscription()
    {
        var subscription = TestSubscription.Active();
        AssertRejected(subscription);
        subscription.Cancel();
        AssertRejected(subscription);
        subscription.Pass(subscription.Policy.Retention + TimeSpan.FromDays(1));
        subscription.Do(new DeleteExpired(TestSubscription.Id, subscription.Now));
        subscription.Restart();
        AssertRejected(subscription);
        Assert.Equal((Phase.Cancelled, TestSubscription.Url), (subscription.Phase, subscription.View.CallbackUrl));
    }

    [Fact]
    public void An_invitation_is_rejected_while_another_creation_is_being_written()
    {
        var subscription = TestSubscription.Missing();
        subscription.HoldsRecords = true;
        subscription.Put(url: TestSubscription.Url);
        subscription.Do(Accept);
        subscription.Confirm();
        Assert.Equal(CommandError.Exists, Assert.Single(subscription.Answers.OfType<CommandRejected>()).Reason);
        Assert.Equal(TestSubscription.Url, subscription.View.CallbackUrl);
    }

    private static void AssertRejected(TestSubscription subscription)
    {
        var before = subscription.Durable.LastRecord;
        Assert.Equal(CommandError.Exists, Assert.IsType<CommandRejected>(subscription.Do(Accept)).Reason);
        Assert.Equal(before, subscription.Ahead.LastRecord);
    }
}
