using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public sealed class CustomerSettingsTests
{
    private const string Id = TestSubscription.Id;

    private static readonly SettingsChange None = SettingsChange.None;

    private readonly TestSubscription _subscription = TestSubscription.Active();

    [Fact]
    public void An_operator_can_set_and_change_the_customer_but_not_remove_it()
    {
        Assert.IsType<SubscriptionStored>(Put(None with { Customer = null }));
        Put(None with { Customer = "acme" });
        Put(None with { Customer = "globex" });

        AssertRejected(CommandError.Invalid, "customer", Put(None with { Customer = null }));
        AssertRejected(CommandError.Invalid, "customer", Put(None with { Customer = "", Name = "HR" }));
        Assert.Equal(("globex", null), (_subscription.View.Customer, _subscription.View.Name));
    }

    [Fact]
    public void A_customer_can_only_repeat_the_stored_customer()
    {
        AssertRejected(CommandError.Conflict, "customer", Put(None with { Customer = "acme" }, byCustomer: true));
        Put(None with { Customer = "acme" });

        AssertRejected(CommandError.Conflict, "customer", Put(None with { Customer = "globex" }, byCustomer: true));
        Assert.IsType<SubscriptionStored>(Put(None with { Customer = "acme", Name = "HR" }, byCustomer: true));
    }

    [Fact]
    public void The_operators_subscription_takes_a_name_but_no_customer()
    {
        var change = None with { CallbackUrl = TestSubscription.Url, Name = "Alerts" };

        Assert.NotEmpty(Decide(change).Events);
        var reply = Assert.IsType<CommandReply.Direct>(Decide(change with { Customer = "acme" }).Reply);
        AssertRejected(CommandError.Invalid, "customer", reply.Message);

        static Decision Decide(SettingsChange change) => SubscriptionRules.Decide(
            TestSubscription.Standard, SubscriptionState.Initial, new PutSubscription(Ids.Operations, change, null), default);
    }

    [Theory]
    [InlineData("Acme Inc")]
    [InlineData("-acme")]
    [InlineData("münchen")]
    public void A_customer_has_the_syntax_of_an_id(string customer) =>
        AssertRejected(CommandError.Invalid, "customer", Put(None with { Customer = customer }));

    [Theory]
    [InlineData("a", 100, true)]
    [InlineData("a", 101, false)]
    [InlineData("🏭", 100, true)]
    [InlineData("👩\u200d🏫 <b>HR</b>\u00a0人事\u3000部", 1, true)]
    [InlineData("HR\nBcc: eve@example.com", 1, false)]
    [InlineData("HR\0", 2, false)]
    [InlineData("HR \u202etset", 1, false)]
    [InlineData("Syst\ufffdme", 1, false)]
    public void A_name_is_one_line_of_up_to_100_characters(string text, int times, bool isValid)
    {
        var name = string.Concat(Enumerable.Repeat(text, times));

        var reply = Put(None with { Name = name });

        Assert.Equal(isValid ? null : "name", (reply as CommandRejected)?.Field);
        Assert.Equal(isValid ? name : null, _subscription.View.Name);
    }

    [Fact]
    public void A_reactivation_keeps_the_customer_and_the_name_and_a_removal_deletes_them()
    {
        Put(None with { Customer = "acme", Name = "HR" });
        _subscription.Cancel();
        _subscription.Put(TestSubscription.Url);
        Assert.Equal(("acme", "HR"), (_subscription.ListRows[^1].Customer, _subscription.ListRows[^1].Name));

        _subscription.Cancel();
        _subscription.Do(new RemoveSubscription(Id));

        Assert.Equal((null, null), (_subscription.View.Customer, _subscription.View.Name));
        Assert.Equal((null, null), (_subscription.ListRows[^1].Customer, _subscription.ListRows[^1].Name));
    }

    // compat: 0.22
    [Fact]
    public void While_an_older_node_is_a_member_only_nulls_are_accepted()
    {
        var mixed = TestSubscription.Active(policy: TestSubscription.Standard with { HasOlderMember = () => true });
        var records = mixed.Changes.Count;

        AssertRejected(CommandError.Conflict, "customer", mixed.Do(new PutSubscription(Id, None with { Customer = "a" }, null)));
        AssertRejected(CommandError.Conflict, "name", mixed.Do(new PutSubscription(Id, None with { Name = "HR" }, null)));
        Assert.IsType<SubscriptionStored>(mixed.Do(new PutSubscription(Id, None with { Customer = null, Name = null }, null)));
        Assert.Equal(records, mixed.Changes.Count);
    }

    private static void AssertRejected(CommandError reason, string field, object? reply)
    {
        var rejected = Assert.IsType<CommandRejected>(reply);
        Assert.Equal((reason, field), (rejected.Reason, rejected.Field));
    }

    private object? Put(SettingsChange change, bool byCustomer = false) =>
        _subscription.Do(new PutSubscription(Id, change, Discard: null) { ByCustomer = byCustomer });
}
