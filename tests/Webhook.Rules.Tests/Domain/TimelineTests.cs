using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>
/// Hours of traffic with a five-minute interval, three retries and 50 ms responses. The endpoint cannot handle events whose ids
/// start with "bad".
/// </summary>
[HasSystemTests]
public class TimelineTests
{
    private static readonly TimeSpan AnswerTime = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan QuickRetryDelays = TimeSpan.FromSeconds(2 + 4);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(500)]
    [InlineData(404)]
    public void One_event_and_a_dead_endpoint_make_four_POSTs(int status)
    {
        var subscription = Live(Every(Minute, 1), (_, _) => status, 24 * Hour);
        Assert.Equal(["e0 +0:00", "e0 +5:00", "e0 +10:00", "e0 +15:00"], subscription.Started);
        Assert.Equal((Phase.Suspended, 1), (subscription.Phase, Suspensions(subscription)));
    }

    [Theory]
    [InlineData(1, 404, 605)]
    [InlineData(1, 500, 611)]
    [InlineData(2, 500, 624)]
    [InlineData(6, 422, 626)]
    [InlineData(100, 422, 1_059)]
    public void Events_that_the_endpoint_cannot_handle_are_parked_and_all_others_arrive_within_five_minutes(int bad, int status, int posts)
    {
        var subscription = Live(Bad(bad).Concat(Every(Minute, 600)), (id, _) => IsBad(id) ? status : 200, 24 * Hour);
        Assert.Equal(600, subscription.Durable.Delivered);
        Assert.Equal(bad, subscription.ParkedIds.Count(IsBad));
        Assert.Equal(0, Suspensions(subscription));
        Assert.InRange(subscription.Posts.Count, posts - 3, posts + 3);
        Assert.All(
            subscription.Posts.Where(p => !IsBad(p.EventId)).GroupBy(p => p.EventId),
            sent => Assert.InRange(
                sent.Max(p => p.StartedAt!.Value) - sent.First().Attempt.Event.AcceptedAt,
                TimeSpan.Zero, TimeSpan.FromMinutes(5) + QuickRetryDelays));
    }

    [Fact]
    public void An_event_refused_overnight_does_not_block_later_events()
    {
        var subscription = Live(Bad(1).Concat(Every(TimeSpan.Zero, 300, from: Hour)), (id, _) => IsBad(id) ? 422 : 200, 24 * Hour);
        Assert.Equal((300, 1, 1), (subscription.Durable.Delivered, subscription.ParkedIds.Count(), Suspensions(subscription)));
        // The bad event gets four POSTs before the suspension, and four more and a quick retry after it.
        Assert.Equal(309, subscription.Posts.Count);
    }

    [Fact]
    public void An_outage_that_looks_like_a_refusal_parks_nothing()
    {
        var subscription = Live(Every(TimeSpan.Zero, 3).Append(("late", Hour)), (_, at) => at < TimeSpan.FromMinutes(25) ? 400 : 200, 24 * Hour);
        Assert.Equal((4, 0, 1), (subscription.Durable.Delivered, subscription.ParkedIds.Count(), Suspensions(subscription)));
        Assert.InRange(subscription.Posts.Count, 13, 19);
    }

    [Fact]
    [SystemTest]
    public void After_an_outage_under_load_everything_arrives()
    {
        var subscription = Live(Every(TimeSpan.FromSeconds(1), 8_000), (_, at) => at < 2 * Hour ? 500 : 200, 3 * Hour);
        Assert.Equal((8_000, 0), (subscription.Durable.Delivered, subscription.Durable.Held.Count));
        Assert.InRange(subscription.Posts.Count, 8_055, 8_067);
    }

    [Fact]
    public void An_unreachable_endpoint_gets_few_POSTs_and_all_events_are_kept()
    {
        var subscription = Live(Every(Minute, 300), (_, _) => Timeline.Unreached, 5 * Hour);
        Assert.Equal(300, subscription.QueuedIds.Count());
        Assert.InRange(subscription.Posts.Count, 72, 78);
    }

    [Fact]
    public void An_endpoint_that_refuses_everything_does_not_get_a_POST_for_every_event()
    {
        var subscription = Live(Every(TimeSpan.FromSeconds(0.1), 3_000), (_, _) => 410, TimeSpan.FromSeconds(299));
        Assert.InRange(subscription.Posts.Count, 5, 8);
        var notYetSent = Every(TimeSpan.FromSeconds(0.1), 3_000).Count(e => e.At > TimeSpan.FromSeconds(299));
        Assert.Equal(3_000, subscription.QueuedIds.Count() + notYetSent);
    }

    private static bool IsBad(string eventId) => eventId.StartsWith("bad", StringComparison.Ordinal);

    private static int Suspensions(TestSubscription subscription) =>
        subscription.Recorded<AttemptFailed>().Count(e => e.Consequence == FailureConsequence.Suspend);

    private static IEnumerable<(string EventId, TimeSpan At)> Bad(int count) => Enumerable.Range(0, count).Select(i => ($"bad{i}", TimeSpan.Zero));

    private static IEnumerable<(string EventId, TimeSpan At)> Every(TimeSpan gap, int count, TimeSpan from = default) =>
        Enumerable.Range(0, count).Select(i => ($"e{i}", from + (i * gap)));

    private static TestSubscription Live(IEnumerable<(string EventId, TimeSpan At)> events, Func<string, TimeSpan, int> answer, TimeSpan end) =>
        new Timeline(events, answer) { AnswerTime = AnswerTime }.LiveUntil(end);
}
