using System.Text;
using System.Text.Json;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Domain.Notifications;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public class NotificationRulesTests
{
    [Fact]
    public void Operators_are_notified_once_of_an_outage_and_once_of_its_recovery()
    {
        var subscription = Told();
        Suspend(subscription, "a");
        Suspend(subscription, "b");
        subscription.Endpoint = _ => End.Ok;
        subscription.Resume();
        subscription.AcceptAll("c", "d");
        Assert.Equal(
            ["subscription.suspended 1", "subscription.recovered 2"],
            Types(subscription).Zip(Data(subscription), (type, data) => $"{type} {data.GetProperty("suspensions")}"));
        Assert.Equal(2, subscription.Recorded<OperatorsNotified>().Count);
        Assert.Same(OperatorNotifications.None.Outage, subscription.Durable.Notifications.Outage);
    }

    [Fact]
    public void A_suspension_notification_has_host_reason_counts_and_next_step_but_not_the_full_URL()
    {
        var subscription = Told();
        subscription.Put(url: "https://example.com/hook/token-4711?key=4712", authorization: "Bearer 4713");
        Suspend(subscription, "a", "b");
        Assert.Equal(
            """
            {"type":"subscription.suspended","timestamp":"2026-03-01T12:15:00Z","data":{"subscription":"acme","host":"example.com","event":"a","status":500,"reason":"HTTP 500 Internal Server Error.","attempts":4,"suspended_since":"2026-03-01T12:15:00Z","suspensions":1,"undelivered":2,"parked":0,"next":"Queued events are kept. Delivery restarts on a new event, a settings change, a resume or a replay."}}
            """,
            Encoding.UTF8.GetString(subscription.HandedOver.Single().Payload.Span));
    }

    [Fact]
    public void Operators_are_notified_of_a_parked_event()
    {
        var subscription = Told();
        subscription.Endpoint = p => p.EventId == "a" ? End.Refused : End.Ok;
        subscription.AcceptAll("a", "b");
        subscription.Minutes(15);
        Assert.Equal(["event.parked"], Types(subscription));
        var data = Data(subscription).Single();
        Assert.Equal(
            ("a", 422, 4, 1),
            (data.GetProperty("event").GetString(), data.GetProperty("status").GetInt32(),
                data.GetProperty("attempts").GetInt32(), data.GetProperty("parked").GetInt32()));
    }

    [Fact]
    public void Nearly_full_is_reported_at_80_percent_and_not_again_until_the_queue_falls_below_50()
    {
        var subscription = Told(TestSubscription.Standard with { EventLimit = 10 });
        subscription.Pause();
        subscription.AcceptAll("1", "2", "3", "4", "5", "6", "7");
        Assert.Empty(subscription.HandedOver);
        subscription.AcceptAll("8", "9");
        Assert.Equal(["subscription.nearly_full"], Types(subscription));
        foreach (var dropped in new[] { "1", "2", "3", "4" })
        {
            subscription.Drop(dropped);
        }

        subscription.AcceptAll("10", "11", "12");
        Assert.Single(subscription.HandedOver);
        subscription.Endpoint = _ => End.Ok;
        subscription.Resume();
        subscription.Pause();
        subscription.AcceptAll("13", "14", "15", "16", "17", "18", "19", "20");
        Assert.Equal(2, subscription.HandedOver.Count);
        Assert.Equal(10, Data(subscription).First().GetProperty("events_limit").GetInt32());
    }

    [Fact]
    public void Nearly_full_counts_bytes_too()
    {
        var subscription = Told();
        subscription.Pause();
        var payload = new byte[Limits.PayloadBytes];
        for (var i = 1; i <= 204; i++)
        {
            subscription.Accept($"{i}", payload);
        }

        Assert.Empty(subscription.HandedOver);
        subscription.Accept("205", payload);
        Assert.Equal(
            (205L * Limits.PayloadBytes, 16L * 1024 * 1024),
            (Data(subscription).Single().GetProperty("bytes").GetInt64(),
                Data(subscription).Single().GetProperty("bytes_limit").GetInt64()));
    }

    [Fact]
    public void An_unacknowledged_notification_is_resent_with_the_same_id_after_backoff_and_after_a_crash()
    {
        var subscription = Told();
        subscription.Operators = _ => null;
        Suspend(subscription, "a");
        Assert.Single(subscription.HandedOver);
        subscription.Seconds(1);
        Assert.Equal(2, subscription.HandedOver.Count);
        subscription.Seconds(1);
        Assert.Equal(2, subscription.HandedOver.Count);
        subscription.Operators = TestSubscription.Overloaded;
        subscription.Seconds(1);
        Assert.Equal(3, subscription.HandedOver.Count);
        subscription.Operators = TestSubscription.Taken;
        subscription.Restart();
        Assert.Equal(4, subscription.HandedOver.Count);
        Assert.Single(subscription.HandedOver.DistinctBy(h => (h.EventId, Convert.ToHexString(h.Payload.Span))));
        subscription.Restart();
        subscription.Minutes(60);
        Assert.Equal(4, subscription.HandedOver.Count);
    }

    [Theory]
    [InlineData(Outcome.Failed, 503)]
    [InlineData(Outcome.Failed, 429)]
    [InlineData(Outcome.Refused, 404)]
    public void Operators_are_notified_of_an_outage_although_steady_traffic_ends_each_suspension(Outcome outcome, int status)
    {
        var subscription = Told();
        subscription.Endpoint = _ => new End(outcome, status);
        for (var i = 0; i < 180; i++)
        {
            subscription.Accept($"e{i}");
            subscription.Seconds(10);
        }

        Assert.Equal(["subscription.suspended"], Types(subscription));
        Assert.Equal(TestSubscription.Epoch, subscription.View.FailingSince!.Value, TimeSpan.FromMinutes(1));
    }

    [Fact]
    public void Operators_are_reminded_of_a_continuing_outage_after_a_day()
    {
        var subscription = Told();
        subscription.Endpoint = _ => End.Unreached;
        for (var i = 0; i < 50; i++)
        {
            subscription.Accept($"e{i}");
            subscription.Minutes(60);
        }

        Assert.Equal(["subscription.suspended", "subscription.suspended", "subscription.suspended"], Types(subscription));
        Assert.Equal(TestSubscription.Epoch, subscription.View.FailingSince);
        subscription.Endpoint = _ => End.Ok;
        subscription.Resume();
        Assert.Equal("subscription.recovered", Types(subscription).Last());
        Assert.Null(subscription.View.FailingSince);
    }

    [Fact]
    public void Without_an_operators_subscription_notifications_are_skipped()
    {
        var subscription = TestSubscription.Suspended();
        Assert.Single(subscription.HandedOver);
        Assert.Empty(subscription.Recorded<OperatorsNotified>());
        Assert.True(subscription.MayPassivate);
        subscription.Minutes(60);
        Assert.Single(subscription.HandedOver);
    }

    [Fact]
    public void Only_the_newest_64_notifications_are_kept()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.Operators = _ => null;
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        for (var i = 1; i < 70; i++)
        {
            subscription.Pass(TimeSpan.FromDays(1));
            subscription.Resume();
        }

        Assert.Equal(64, subscription.Durable.Notifications.Waiting.Length);
        Assert.Equal(70, subscription.Durable.Notifications.Waiting[^1].Outage!.Suspensions);
    }

    private static TestSubscription Told(DeliveryPolicy? policy = null)
    {
        var subscription = TestSubscription.Active(policy: policy);
        subscription.Operators = TestSubscription.Taken;
        return subscription;
    }

    private static void Suspend(TestSubscription subscription, params string[] eventIds)
    {
        subscription.Endpoint = _ => End.Broken;
        subscription.AcceptAll(eventIds);
        subscription.Minutes(15);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    private static IEnumerable<string> Types(TestSubscription subscription) =>
        subscription.HandedOver.Select(h => Body(h.Payload).GetProperty("type").GetString()!);

    private static IEnumerable<JsonElement> Data(TestSubscription subscription) => subscription.HandedOver.Select(h => Body(h.Payload).GetProperty("data"));

    private static JsonElement Body(ReadOnlyMemory<byte> payload) => JsonSerializer.Deserialize<JsonElement>(payload.Span);
}
