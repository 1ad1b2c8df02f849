using Webhook.Domain;

namespace Webhook.Tests.Domain;

public sealed class DelayRulesTests
{
    private static readonly DateTimeOffset Friday = new(2026, 1, 2, 14, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void A_punctual_result_has_no_delay_even_if_the_senders_clock_is_ahead()
    {
        Assert.Null(Describe(DeliveredAfter(4 * Minute)));
        Assert.Null(Describe(DeliveredAfter(Minute) with { CompletedAt = Friday + Hour }));
        Assert.Null(DelayRules.Summarize(DeliveredAfter(4 * Minute)));
    }

    [Fact]
    public void A_result_is_late_from_five_minutes()
    {
        Assert.Null(DelayRules.Summarize(DeliveredAfter(TimeSpan.FromSeconds(299))));
        Assert.NotNull(DelayRules.Summarize(DeliveredAfter(TimeSpan.FromSeconds(300))));
    }

    [Fact]
    public void An_outage_that_covers_the_delay_is_its_only_cause()
    {
        var delay = Describe(DeliveredAfter(66 * Hour), Outage(Friday - Hour, 67 * Hour))!;

        Assert.True(delay.Late);
        Assert.Equal("3 days late", delay.Summary);
        Assert.Matches("waited 3 days .*last error: HTTP 401", delay.Explanation);
        Assert.DoesNotMatch("paused|sender", delay.Explanation);
    }

    [Fact]
    public void The_part_of_a_delay_after_an_outage_is_shown_without_a_cause()
    {
        var delay = Describe(DeliveredAfter(72 * Hour), Outage(Friday, 25 * Minute))!;

        Assert.Matches("took 3 days.*most of this delay is unknown.*waited 25 min", delay.Explanation);
    }

    [Fact]
    public void A_result_that_was_old_when_accepted_shows_its_age_but_is_not_called_late()
    {
        var delay = Describe(DeliveredAfter(Minute) with { CompletedAt = Friday - (72 * Hour) })!;

        Assert.False(delay.Late);
        Assert.Equal("3 days after completion", delay.Summary);
        Assert.Matches("sender 3 days after.*may have.*on purpose.*clock or time zone", delay.Explanation);
    }

    [Fact]
    public void An_old_event_of_another_type_is_not_called_a_completion()
    {
        var delay = Describe(DeliveredAfter(Minute) with { CompletedAt = Friday - (72 * Hour), IsTyped = true })!;

        Assert.All([delay.Summary, delay.Explanation], text => Assert.Matches("3 days after it occurred", text));
    }

    [Fact]
    public void A_short_wait_in_the_queue_does_not_hide_a_long_wait_at_the_sender()
    {
        var timeline = DeliveredAfter(10 * Minute) with { CompletedAt = Friday - (72 * Hour) };

        Assert.Matches("10 min late.*3 days", DelayRules.Summarize(timeline)!.Summary);
    }

    [Fact]
    public void Waits_during_several_outages_are_summed()
    {
        PastOutage[] outages = [Outage(Friday + (3 * Hour), Hour), Outage(Friday + Hour, 2 * Hour), Outage(Friday - Hour, Hour)];

        var delay = Describe(DeliveredAfter(4 * Hour), outages)!;

        Assert.Matches("waited 3 hours .* 2 times.*60 min .*unknown", delay.Explanation);
    }

    [Fact]
    public void Outages_that_are_no_longer_recorded_are_a_possible_cause()
    {
        var outages = Enumerable.Range(1, OutageHistory.MaxEnded).Select(i => Outage(Friday + (i * Hour), Minute)).ToArray();

        Assert.Matches("last 10 outages", Describe(DeliveredAfter(20 * Hour), outages)!.Explanation);
        Assert.DoesNotMatch("pause", Describe(DeliveredAfter(20 * Hour), outages)!.Explanation);
        Assert.DoesNotMatch("outages", Describe(DeliveredAfter(20 * Hour), outages[1..])!.Explanation);

        var queued = new EventTimeline(Friday, Friday) { UndeliveredAt = Friday + (20 * Hour) };
        Assert.Matches("last 10 outages", Describe(queued, outages)!.Explanation);

        Assert.Matches("At least 10", OutageText.DescribeRecent(outages, null, Friday + (20 * Hour)));
        Assert.DoesNotMatch("At least", OutageText.DescribeRecent(outages[1..], null, Friday + (20 * Hour)));
    }

    [Fact]
    public void A_refusal_explains_one_retry_interval_unless_an_outage_already_does()
    {
        AttemptRecord[] attempts = [Attempt(Friday, Outcome.Refused), Attempt(Friday + (10 * Hour), Outcome.Delivered)];
        var timeline = DeliveredAfter(10 * Hour) with { Attempts = attempts };

        Assert.Matches("unknown.*5 min for retries", Describe(timeline)!.Explanation);
        Assert.DoesNotMatch("retries|unknown", Describe(timeline, Outage(Friday, 10 * Hour))!.Explanation);
    }

    [Fact]
    public void Time_spent_parked_is_not_blamed_on_an_outage()
    {
        var timeline = DeliveredAfter(30 * Hour) with
        {
            Queued = [new(Friday, Friday + Minute), new(Friday + (30 * Hour), Friday + (30 * Hour))],
        };

        var explanation = Describe(timeline, Outage(Friday + Hour, Hour))!.Explanation;

        Assert.Matches("parked for 30 hours", explanation);
        Assert.DoesNotMatch("interrupted|unknown", explanation);
    }

    [Fact]
    public void A_replay_does_not_make_a_punctual_result_late()
    {
        var delay = Describe(DeliveredAfter(Minute) with { ReplayDeliveredAt = Friday + (48 * Hour) })!;

        Assert.False(delay.Late);
        Assert.Equal("Replayed after 2 days", delay.Summary);
        Assert.Matches("first delivered .*01-02.*replay .*01-04", delay.Explanation);
    }

    [Fact]
    public void A_replay_does_not_change_how_late_a_result_was() =>
        Assert.Equal("3 hours late", Describe(DeliveredAfter(3 * Hour) with { ReplayDeliveredAt = Friday.AddDays(2) })!.Summary);

    [Fact]
    public void A_queued_replay_says_that_the_result_was_already_delivered() =>
        Assert.Matches("first delivered.*replay", Describe(DeliveredAfter(Minute) with { HasPendingReplay = true })!.Explanation);

    [Fact]
    public void An_undelivered_result_shows_its_delay_so_far()
    {
        var delay = Describe(new EventTimeline(Friday, Friday) { UndeliveredAt = Friday + (3 * Hour) })!;

        Assert.True(delay is { Late: true, Summary: null });
        Assert.Matches("undelivered 3 hours", delay.Explanation);
    }

    [Fact]
    public void A_short_outage_does_not_hide_a_longer_one_in_the_same_week()
    {
        PastOutage[] outages = [Outage(Friday + (70 * Hour), 5 * Minute), Outage(Friday, 66 * Hour)];

        Assert.Matches("2 outages.*3 days", OutageText.DescribeRecent(outages, null, Friday + (71 * Hour)));
        Assert.Matches("Last.*5 min", OutageText.DescribeRecent(outages, null, Friday.AddDays(30)));
    }

    [Fact]
    public void An_ongoing_outage_counts()
    {
        PastOutage[] ended = [Outage(Friday - Hour, 10 * Minute)];

        Assert.Matches("2 outages.*3 days so far", OutageText.DescribeRecent(ended, Friday, Friday.AddDays(3)));
    }

    [Fact]
    public void The_details_give_the_cause_without_repeating_the_delay()
    {
        var details = Describe(DeliveredAfter(66 * Hour), Outage(Friday - Hour, 67 * Hour))!.Details;

        Assert.Matches("HTTP 401", details);
        Assert.DoesNotMatch("days|took", details);
    }

    [Theory]
    [InlineData("""{"user":{"completed_at":"2020-01-01T00:00:00Z"},"completed_at":"2026-01-02T14:00:00Z"}""", true)]
    [InlineData("""{"completed_at":"Friday"}""", false)]
    [InlineData("""{"completed_at":7}""", false)]
    [InlineData("""{"type":"subscription.suspended"}""", false)]
    [InlineData("", false)]
    public void The_completion_time_is_the_payloads_own_field(string payload, bool isFound) =>
        Assert.Equal(isFound ? Friday : null, EventFields.ReadCompletedAt(System.Text.Encoding.UTF8.GetBytes(payload)));

    private static EventDelay? Describe(EventTimeline timeline, params PastOutage[] outages) =>
        DelayRules.Describe(timeline, outages, retryInterval: 5 * Minute);

    private static EventTimeline DeliveredAfter(TimeSpan wait) =>
        new(Friday, Friday) { DeliveredAt = Friday + wait, Queued = [new(Friday, Friday + wait)] };

    private static PastOutage Outage(DateTimeOffset start, TimeSpan duration) =>
        new(start, start + duration, Suspended: true, "HTTP 401 Unauthorized.");

    private static AttemptRecord Attempt(DateTimeOffset start, Outcome outcome) =>
        new("x", 1, start, 0, outcome, outcome == Outcome.Delivered ? 200 : 422, null, null, false);
}
