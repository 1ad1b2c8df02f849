using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public class OperatorsSubscriptionTests
{
    private static readonly DateTimeOffset Created = TestSubscription.Epoch;
    private static readonly DeliveryPolicy Policy = TestSubscription.Standard with { Retries = 0, EventLimit = 1 };

    private readonly SubscriptionState _operators = After(SubscriptionState.Initial, Put());

    [Fact]
    public void Notifications_from_before_the_subscription_was_created_are_rejected()
    {
        Assert.IsType<Accepted>(Receipt(OperatorsNotified(Created)));
        var old = Assert.IsType<Rejected>(Receipt(OperatorsNotified(Created.AddSeconds(-1))));
        Assert.Equal(RejectReason.Invalid, old.Reason);
        Assert.Contains("predates", old.Detail, StringComparison.Ordinal);
        var recreated = After(After(_operators, new CancelSubscription(Ids.Operations), Created), Put(), Created.AddHours(1));
        Assert.Equal(Created.AddHours(1), recreated.Notifications.OperatorsSince);
    }

    [Fact]
    public void Lesson_events_are_rejected()
    {
        var rejected = Assert.IsType<Rejected>(Receipt(OperatorsNotified(Created) with { HappenedAt = null }));
        Assert.Equal(RejectReason.Invalid, rejected.Reason);
        Assert.Contains("reserved", rejected.Detail, StringComparison.Ordinal);
        var (_, fault) = EventCheck.Check(new RenderedEvent(Ids.Operations, "event-1", LessonPayload.Render(Lessons.Sample("a", "event-1"))));
        Assert.Equal((RejectReason.Invalid, "subscription_id", rejected.Detail), (fault!.Reason, fault.Field, fault.Detail));
    }

    [Fact]
    public void The_operators_subscription_causes_no_notifications()
    {
        var held = After(_operators, OperatorsNotified(Created));
        var attempt = Attempt.Create(held, held.Held.Queued.Values.Single());
        var suspended = After(held, new AttemptOutcome(Ids.Operations, attempt, End.Broken.Result(Created, TimeSpan.Zero)));
        Assert.True(suspended.IsSuspended);
        Assert.Empty(suspended.Notifications.Waiting);
    }

    [Theory]
    [InlineData("a.b", "a:b:17:suspended")]
    [InlineData("a-b_C", "a-b_C:17:suspended")]
    public void A_notifications_event_id_names_subscription_record_and_kind(string subscription, string expected) =>
        Assert.Equal(expected, OperatorsNotified(Created, subscription).EventId);

    [Fact]
    public void Long_subscription_ids_give_distinct_event_ids_within_128_characters()
    {
        var ids = new[] { new string('a', 128), new string('a', 127) + "b", new string('a', 127) + "." }
            .Select(id => OperatorsNotified(Created, id).EventId)
            .ToList();
        Assert.Equal(3, ids.Distinct(StringComparer.Ordinal).Count());
        Assert.All(ids, id => Assert.Null(Ids.CheckEventId(id)));
    }

    private static AcceptEvent OperatorsNotified(DateTimeOffset at, string subscription = "customer-1") =>
        NotificationBody.CreateEvent(subscription, new OperatorNotification(17, NotificationTypes.Suspended, at, "example.com", 1, 0));

    private static PutSubscription Put() => new(Ids.Operations, SettingsChange.None with { CallbackUrl = "https://operators.example/hook" }, Discard: null);

    private static SubscriptionState After(SubscriptionState state, SubscriptionCommand command, DateTimeOffset? now = null) =>
        SubscriptionRules.Decide(Policy, state, command, now ?? Created).Events.Aggregate(state, SubscriptionRules.Apply);

    private object Receipt(AcceptEvent command) =>
        Assert.IsType<CommandReply.Direct>(SubscriptionRules.Decide(Policy, _operators, command, Created).Reply).Message;
}
