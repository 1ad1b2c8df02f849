using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

public class DeliveryOffTests
{
    private static readonly DeliveryPolicy Off = TestSubscription.Standard with { IsDeliveryEnabled = false };

    [Fact]
    public void Events_stay_queued_and_the_subscription_stays_remembered_however_long_delivery_is_off()
    {
        var subscription = TestSubscription.Active(policy: Off);
        Assert.True(subscription.MayPassivate);
        subscription.AcceptAll("a", "b");
        var records = subscription.Journal.Count;
        subscription.Pass(TimeSpan.FromDays(3));
        Assert.Empty(subscription.Posts);
        Assert.Equal(["a", "b"], subscription.QueuedIds);
        Assert.Equal(records, subscription.Journal.Count);
        Assert.False(subscription.MayPassivate);
    }

    [Fact]
    public void A_test_is_rejected_with_the_reason()
    {
        var rejected = Assert.IsType<CommandRejected>(TestSubscription.Active(policy: Off).Do(new SendTest(TestSubscription.Id)));
        Assert.Equal(new CommandRejected(CommandError.Conflict, null, DeliveryPolicy.DeliveryIsOff), rejected);
    }
}
