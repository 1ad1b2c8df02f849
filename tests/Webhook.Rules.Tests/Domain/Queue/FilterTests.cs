using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public class FilterTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    /// <summary>The queue holds one event, and a filter leaves out the ids that start with its text.</summary>
    private static readonly DeliveryPolicy Policy = new(TimeSpan.FromMinutes(5), 3, 1, TimeSpan.FromDays(3), false)
    {
        EvaluateFilter = (filter, e) => e.EventId.StartsWith(filter, StringComparison.Ordinal) ? FilterOutcome.LeftOut : FilterOutcome.Passed,
    };

    private SubscriptionState _state = SubscriptionState.Initial;

    public FilterTests() => Run(new PutSubscription("a", SettingsChange.None with { CallbackUrl = "https://example.com", Filter = "out" }, null));

    [Fact]
    public void A_filtered_event_is_numbered_deduplicated_and_complete_but_not_queued()
    {
        Assert.IsType<Accepted>(Accept("out-1"));
        Assert.IsType<Duplicate>(Accept("out-1"));
        Assert.Equal((0, 1, 1, 1), (_state.Held.Count, _state.LastNumber, _state.CompleteUntil, _state.Filtered));
        Accept("in-2");
        Accept("out-3");
        Assert.Equal((3, 1), (_state.LastNumber, _state.CompleteUntil));
    }

    [Fact]
    public void A_filtered_event_needs_no_room_and_does_not_end_a_suspension()
    {
        Accept("in-1");
        _state = _state with { IsSuspended = true };
        Assert.IsType<Accepted>(Accept("out-2"));
        Assert.True(_state.IsSuspended);
        Assert.Equal(RejectReason.OutboxFull, Assert.IsType<Rejected>(Accept("in-3")).Reason);
    }

    [Fact]
    public void A_new_filter_affects_neither_queued_events_nor_retries()
    {
        Accept("in-1");
        _state = _state with { IsSuspended = true };
        Run(new PutSubscription("a", SettingsChange.None with { Filter = "in" }, null));
        Assert.Equal((1, true), (_state.Held.Count, _state.IsSuspended));
    }

    [Fact]
    public void A_replay_queues_a_filtered_event_without_lowering_the_watermark()
    {
        Accept("out-1");
        Run(new ReplayDeliveredEvent("a", "out-1", "{}"u8.ToArray()) { Number = 1, AcceptedAt = Now });
        Assert.Equal((1, 1), (_state.Held.Find("out-1")!.Number, _state.CompleteUntil));
    }

    [Fact]
    public void Filtered_and_queued_events_share_a_record()
    {
        var batch = WriteCoalescing.Decide(Policy, _state, [Event("out-1"), Event("in-2"), Event("out-3")], null, Now);
        Assert.Equal([true, false, true], Assert.IsType<EventsAccepted>(Assert.Single(batch.Events)).Accepted.Select(e => e.IsFiltered));
    }

    [Fact]
    public void A_filtered_event_whose_record_was_lost_is_accepted_again_after_the_repair()
    {
        Accept("out-1");
        var highest = _state.LastRecord;
        Accept("out-2");
        Accept("in-3");
        _state = ResendRules.Prepare(new SubscriptionSnapshot(_state, []), highest).State;
        Assert.IsType<Duplicate>(Accept("out-1"));
        Assert.IsType<Accepted>(Accept("out-2"));
        Assert.IsType<Duplicate>(Accept("in-3"));
    }

    [Fact]
    public void A_filtered_event_does_not_report_the_queue_as_nearly_full()
    {
        Accept("out-1");
        Assert.Empty(_state.Notifications.Waiting);
        Accept("in-2");
        Assert.Single(_state.Notifications.Waiting);
    }

    private static AcceptEvent Event(string eventId) => new("a", eventId, "{}"u8.ToArray());

    private object? Accept(string eventId) => Run(Event(eventId));

    private object? Run(SubscriptionCommand command)
    {
        var decision = SubscriptionRules.Decide(Policy, _state, command, Now);
        _state = decision.Events.Aggregate(_state, SubscriptionRules.Apply);
        return (decision.Reply as CommandReply.Direct)?.Message;
    }
}
