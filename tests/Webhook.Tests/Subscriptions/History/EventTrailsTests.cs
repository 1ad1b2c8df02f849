using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Subscriptions.History;

public sealed class EventTrailsTests
{
    private static readonly DateTimeOffset At = SimulatedJournal.Start;
    private static readonly byte[] Payload = "{}"u8.ToArray();
    private static readonly EventDropped Dropped = new("x", At.AddDays(1));

    [Fact]
    public void Events_that_reuse_an_id_keep_their_own_outcomes() =>
        Assert.Equal(["#1 delivered", "#2 dropped", "#3 Queue"], Fold(Accepted(1), Delivered(1, 1), Accepted(2), Dropped, Accepted(3)));

    [Fact]
    public void A_drop_does_not_remove_an_earlier_event_with_that_id() =>
        Assert.False(Assert.Single(Trails(Accepted(1), Delivered(1, 1), Dropped)).IsRemoved);

    [Fact]
    public void An_erasure_removes_only_the_event_that_was_accepted_at_its_time()
    {
        var erased = new EventsErased([], At.AddDays(1)) { Events = [new("x", Accepted(1).At)] };
        Assert.Equal([true, false], Trails(Accepted(1), Delivered(1, 1), Accepted(2), erased).Select(trail => trail.IsRemoved));
    }

    [Fact]
    public void A_replay_without_a_sequence_number_continues_the_parked_event()
    {
        var parked = new EventRefused(Attempt(2, 3, Outcome.Refused), Deferral: null, ResetsRetries: false, At);
        SubscriptionEvent[] records = [Accepted(1), Delivered(1, 1), Accepted(2), parked, new ParkedEventReplayed("x", At.AddDays(1), Payload)];
        Assert.Equal(["#1 delivered", "#2 Parked"], Fold(records[..^1]));
        Assert.Equal(["#1 delivered", "#2 Queue"], Fold(records));
    }

    [Fact]
    public void An_event_of_an_older_version_gets_its_sequence_number_from_a_later_record() =>
        Assert.Equal(["#7 delivered"], Fold(Accepted(0), Delivered(7, 1)));

    [Fact]
    public void An_attempt_in_flight_during_a_drop_does_not_deliver_the_next_event_with_that_id() =>
        Assert.Equal(["#0 dropped", "#0 Queue"], Fold(Accepted(0), Dropped, Accepted(0) with { At = At.AddDays(2) }, Delivered(0, 1)));

    [Fact]
    public void A_summarized_acceptance_is_completed_by_its_delivery()
    {
        var summary = new EventsSummarized([new EventSummary(1, "x").Accepted(At, Payload)], At);
        Assert.Equal(["#1 delivered"], Fold(summary, Delivered(1, 1)));
    }

    [Fact]
    public void An_event_waits_only_for_the_part_of_an_outage_that_it_spends_in_the_queue()
    {
        var outage = new PastOutage(At.AddHours(10), At.AddHours(20), Suspended: true, "HTTP 401 Unauthorized.");
        var parked = new EventRefused(Attempt(1, 1, Outcome.Refused), Deferral: null, ResetsRetries: false, At.AddHours(2));
        var filtered = Accepted(1) with { IsFiltered = true };

        Assert.Matches("waited 10 hours .*interrupted .*401", Wait(Accepted(1), DeliveredAt(30)));
        Assert.Matches("10 hours", Wait(Accepted(1)));
        Assert.Null(Wait(DeliveredAt(30)));
        Assert.Matches(" 5 hours", Wait(Accepted(15)));
        Assert.Matches(" 3 hours", Wait(filtered, ReplayedAt(17), DeliveredAt(20)));
        Assert.Matches(" 3 hours", Wait(ReplayedAt(17), DeliveredAt(20)));
        Assert.Null(Wait(Accepted(20)));
        Assert.Null(Wait(filtered));
        Assert.Null(Wait(filtered, ReplayedAt(25), DeliveredAt(25)));
        Assert.Null(Wait(Accepted(1), parked));
        Assert.Null(Wait(Accepted(1), parked, new ParkedEventReplayed("x", At.AddHours(25), Payload), DeliveredAt(25)));
        Assert.Null(Wait(Accepted(1), DeliveredAt(2), ReplayedAt(25), DeliveredAt(25)));

        string? Wait(params SubscriptionEvent[] records) =>
            DelayRules.Describe(Timeline(records), [outage], TimeSpan.FromMinutes(5))?.Explanation!.Split(". ")
                .SingleOrDefault(sentence => sentence.Contains("interrupted", StringComparison.Ordinal));
    }

    [Fact]
    public void A_parked_event_whose_refusals_have_expired_is_not_blamed_on_a_later_outage()
    {
        var later = new PastOutage(At.AddHours(10), At.AddHours(20), Suspended: true, "HTTP 401 Unauthorized.");
        var summary = new EventsSummarized([new EventSummary(1, "x").Accepted(At, Payload)], At);
        var unparked = new ParkedEventReplayed("x", At.AddHours(25), Payload);
        foreach (var acceptance in new SubscriptionEvent[] { Accepted(1), summary })
        {
            Assert.Matches("parked", Explain(later, acceptance, unparked, DeliveredAt(25)));
            Assert.DoesNotMatch("401|unknown", Explain(later, acceptance, unparked, DeliveredAt(25)));
        }

        // The replay's record has expired too.
        Assert.DoesNotMatch("401|pause|backlog", Explain(later, summary, DeliveredAt(25)));
        Assert.Matches("401", Explain(later with { StartedAt = At.AddSeconds(1) }, summary, DeliveredAt(25)));

        static string? Explain(PastOutage outage, params SubscriptionEvent[] records) =>
            DelayRules.Describe(Timeline(records), [outage], TimeSpan.FromMinutes(5))?.Explanation;
    }

    [Fact]
    public void Only_an_events_first_delivery_can_be_late()
    {
        var parked = new EventRefused(Attempt(1, 1, Outcome.Refused), Deferral: null, ResetsRetries: false, At.AddHours(2));
        var unparked = new ParkedEventReplayed("x", At.AddHours(25), Payload);

        Assert.Equal("24 hours late", Summary(Accepted(1), DeliveredAt(25)));
        Assert.Equal("24 hours late", Summary(Accepted(1), parked, unparked, DeliveredAt(25)));
        Assert.Equal("Replayed after 24 hours", Summary(Accepted(1), DeliveredAt(1), ReplayedAt(25), DeliveredAt(25)));
        Assert.Equal("Replayed after 24 hours", Summary(Accepted(1) with { IsFiltered = true }, ReplayedAt(25), DeliveredAt(25)));
        Assert.Equal("Replayed after 25 hours", Summary(ReplayedAt(25), DeliveredAt(25)));
        Assert.True(Timeline([Accepted(1), DeliveredAt(1), ReplayedAt(25)]) is { UndeliveredAt: null, HasPendingReplay: true });

        static string? Summary(params SubscriptionEvent[] records) => DelayRules.Summarize(Timeline(records))?.Summary;
    }

    private static EventTimeline Timeline(SubscriptionEvent[] records)
    {
        var trail = Assert.Single(Trails(records));
        var state = trail.Place == EventPlace.Queue ? EventFilter.Undelivered : trail.Outcome ?? EventFilter.Parked;
        return trail.GetTimeline(state, completedAt: null, trail.AcceptedAt ?? At, now: At.AddHours(40));
    }

    private static DeliveredEventReplayed ReplayedAt(int hour) => new("x", At.AddHours(hour), Payload) { Number = 1 };

    private static EventsDelivered DeliveredAt(int hour) =>
        new([new(Attempt(1, 1, Outcome.Delivered) with { StartedAt = At.AddHours(hour) }, false)], At.AddHours(hour));

    private static EventAccepted Accepted(long number) => new("x", At.AddHours(number), Payload) { Number = number };

    private static EventsDelivered Delivered(long number, long payloadRecord) => new([new(Attempt(number, payloadRecord, Outcome.Delivered), false)], At);

    private static AttemptRecord Attempt(long number, long payloadRecord, Outcome outcome) =>
        new("x", payloadRecord, At, 0, outcome, outcome == Outcome.Delivered ? 200 : 422, null, null, false) { Number = number };

    private static IEnumerable<string> Fold(params SubscriptionEvent[] records) =>
        Trails(records).Select(trail => $"#{trail.Number} {trail.Outcome ?? trail.Place.ToString()}");

    private static List<EventTrail> Trails(params SubscriptionEvent[] records)
    {
        var trails = new EventTrails();
        return [.. records.SelectMany((record, i) => HistoryEntry.In(record).Select(entry => trails.Add(entry, i + 1))).OfType<EventTrail>().Distinct()];
    }
}
