using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>What the subscription itself refuses an application, whatever the node has read before.</summary>
public sealed class ApplicationRulesTests
{
    private const string Id = TestSubscription.Id;

    private static readonly SettingsChange Claim =
        SettingsChange.None with { CallbackUrl = "https://other.example.com/", Customer = "acme" };

    public static TheoryData<ManagementCommand, CommandError> Commands => new()
    {
        { new CancelSubscription(Id), CommandError.NotFound },
        { new ResumeSubscription(Id), CommandError.NotFound },
        { new BeginCustomerPause(Id), CommandError.NotFound },
        { new EndCustomerPause(Id), CommandError.NotFound },
        { new SendTest(Id) { Type = "course.completed" }, CommandError.NotFound },
        { new PutSubscription(Id, Claim with { Customer = default }, null), CommandError.Invalid },
        { new PutSubscription(Id, Claim, null), CommandError.Conflict },
        { new CreateSubscription(Id, Claim, null), CommandError.Exists },
    };

    [Theory]
    [MemberData(nameof(Commands))]
    public void Without_a_customer_a_command_gets_the_same_rejection_in_every_state(ManagementCommand command, CommandError error)
    {
        var subscription = TestSubscription.Active();
        var rejection = Reject(subscription, command);
        Assert.Equal(error, rejection.Reason);

        SubscriptionCommand[] steps = [new PauseSubscription(Id), new CancelSubscription(Id), new RemoveSubscription(Id)];
        foreach (var step in steps)
        {
            subscription.Do(step);
            Assert.Equal(rejection, Reject(subscription, command));
        }
    }

    [Theory]
    [InlineData(null, CommandError.Conflict)]
    [InlineData(false, CommandError.Forbidden)]
    [InlineData(true, CommandError.Forbidden)]
    public void A_cancelled_subscription_is_never_reactivated(bool? discard, CommandError error)
    {
        var subscription = WithCustomer();
        subscription.Do(new CancelSubscription(Id) { ByApplication = true });

        var change = Claim with { CallbackUrl = subscription.View.CallbackUrl };

        Assert.Equal(error, Reject(subscription, new PutSubscription(Id, change, discard)).Reason);
        Assert.Equal(Phase.Cancelled, subscription.Phase);
    }

    [Theory]
    [InlineData("globex")]
    [InlineData("ACME")]
    [InlineData(null)]
    public void The_customer_can_be_repeated_but_not_changed(string? customer)
    {
        var subscription = WithCustomer();
        var same = new PutSubscription(Id, SettingsChange.None with { Customer = "acme" }, null) { ByApplication = true };

        Assert.IsType<SubscriptionStored>(subscription.Do(same));
        Assert.Equal("customer", Reject(subscription, same with { Change = same.Change with { Customer = customer } }).Field);
    }

    [Fact]
    public void An_operators_pause_and_options_stay_with_operators()
    {
        var subscription = WithCustomer();
        subscription.Do(new PauseSubscription(Id));

        Assert.Equal(CommandRejected.PausedByOperator, Reject(subscription, new ResumeSubscription(Id)));
        var keeping = new PutSubscription(Id, Claim with { KeepCredentials = true }, null);
        Assert.Equal("keep_credentials", Reject(subscription, keeping).Field);
    }

    private static TestSubscription WithCustomer()
    {
        var subscription = TestSubscription.Active();
        subscription.Do(new PutSubscription(Id, SettingsChange.None with { Customer = "acme" }, null));
        return subscription;
    }

    private static CommandRejected Reject(TestSubscription subscription, ManagementCommand command)
    {
        var before = subscription.Journal.Count;
        var rejection = Assert.IsType<CommandRejected>(subscription.Do(command with { ByApplication = true }));
        Assert.Equal(before, subscription.Journal.Count);
        return rejection;
    }
}
