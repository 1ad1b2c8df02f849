using System.Globalization;
using Webhook.Domain;

namespace Webhook.Tests.Domain.Properties;

/// <summary>Checks <see cref="Liveness"/> on every small queue, and on a sample of larger ones.</summary>
[HasSystemTests]
public abstract class LivenessTests(bool hasQuickRetries)
{
    private static readonly int[] Responses = [200, 404, 500, 429, Timeline.Unreached];
    private static readonly int[] Errors = [422, 500];
    private static readonly int[] SampledResponses = [200, 404, 404, 422, 500, 503, 429, Timeline.Unreached, Timeline.Silence];
    private static readonly int[] Gaps = [0, 70, 300];
    private static readonly int[] Concurrency = [1, 4];

    private readonly DeliveryPolicy _policy = TestSubscription.Standard with { HasQuickRetries = hasQuickRetries };

    [Fact]
    public void Sending_ends_for_every_queue_of_up_to_two_events() => AssertNoViolation(180, RunQueues(maxLength: 2));

    [Fact]
    [SystemTest]
    public void Sending_ends_for_every_queue_of_up_to_four_events() => AssertNoViolation(4_680, RunQueues(maxLength: 4));

    [Fact]
    public void Good_event_is_delivered_behind_every_queue_of_up_to_four_bad_events() =>
        AssertNoViolation(180, RunGoodEvents(maxLength: 4));

    [Fact]
    [SystemTest]
    public void Good_event_is_delivered_behind_every_queue_of_up_to_seven_bad_events() =>
        AssertNoViolation(1_524, RunGoodEvents(maxLength: 7));

    [Fact]
    [SystemTest]
    public void Sending_ends_and_the_newest_event_is_tried_in_random_timelines() =>
        AssertNoViolation(
            1_000, Enumerable.Range(0, 1_000).Select(number => (Generators.DescribeCase(number), RunRandom(number))));

    [Fact]
    public void Replayed_events_do_not_keep_the_newest_event_from_being_tried() => AssertNoViolation(
        14,
        from replayed in Enumerable.Range(1, 7)
        from maxInFlight in Concurrency
        select ($"{replayed} replayed, {maxInFlight} in flight", RunReplay(replayed, maxInFlight)));

    [Fact]
    public void Sending_ends_and_the_newest_event_is_tried_for_every_mix_of_live_and_replayed_events() => AssertNoViolation(
        372,
        from areReplayed in Sequences([0, 1], 5)
        from end in new[] { End.Broken, End.Refused, End.Timeout }
        from maxInFlight in Concurrency
        select ($"{string.Join(' ', areReplayed)}, {end}, {maxInFlight} in flight", RunMix(areReplayed, end, maxInFlight)));

    private string? RunMix(int[] areReplayed, End end, int maxInFlight)
    {
        var subscription = TestSubscription.Active(maxInFlight, _policy);
        var events = areReplayed.Select((isReplayed, i) => (Id: $"e{i}", IsReplayed: isReplayed == 1, Learner: i % 2)).ToList();
        subscription.Endpoint = _ => End.Ok;
        events.FindAll(e => e.IsReplayed).ForEach(e => subscription.Accept(e.Id, Timeline.Payload(e.Learner, e.Id)));
        subscription.Pause();
        foreach (var (id, isReplayed, learner) in events)
        {
            _ = isReplayed ? subscription.ReplayDelivered(id) : subscription.Accept(id, Timeline.Payload(learner, id));
        }

        var since = subscription.Elapsed;
        subscription.Endpoint = _ => end;
        subscription.Resume();
        subscription.Minutes(240);
        return Liveness.CheckSilence(subscription)
            ?? Liveness.CheckNewestEvent(subscription)
            ?? Liveness.CheckDeadline(subscription, since, requestTime: TimeSpan.Zero);
    }

    private IEnumerable<(string, string?)> RunQueues(int maxLength) =>
        from responses in Sequences(Responses, maxLength)
        from gap in Gaps
        from maxInFlight in Concurrency
        select ($"{string.Join(' ', responses)}, {gap} s apart, {maxInFlight} in flight", RunQueue(responses, gap, maxInFlight));

    private IEnumerable<(string, string?)> RunGoodEvents(int maxLength) =>
        from responses in Sequences(Errors, maxLength)
        from gap in Gaps[..2]
        from learner in new[] { 0, responses.Length - 1, responses.Length }
        select ($"{string.Join(' ', responses)}, {gap} s apart, learner {learner}", RunGoodEvent(responses, gap, learner));

    private string? RunReplay(int replayed, int maxInFlight)
    {
        var subscription = TestSubscription.Active(maxInFlight, _policy);
        var old = Arrivals(replayed, 0).ConvertAll(e => e.EventId);
        subscription.Endpoint = _ => End.Ok;
        subscription.AcceptAll([.. old]);
        subscription.Minutes(60);

        subscription.Endpoint = _ => End.Broken;
        subscription.AcceptAll("failing", "newest");
        old.ForEach(id => subscription.ReplayDelivered(id));
        subscription.Minutes(60);
        return Liveness.CheckSilence(subscription) ?? Liveness.CheckNewestEvent(subscription);
    }

    private string? RunQueue(int[] responses, int gap, int maxInFlight)
    {
        var events = Arrivals(responses.Length, gap);
        var timeline = new Timeline(events, (id, _) => responses[Index(id)]) { MaxInFlight = maxInFlight, Policy = _policy };
        var subscription = timeline.LiveUntil(TimeSpan.FromHours(4));
        var isUniform = responses.Distinct().Count() == 1;
        return Liveness.CheckSilence(subscription)
            ?? Liveness.CheckNewestEvent(subscription)
            ?? (isUniform ? Liveness.CheckDeadline(subscription, events[^1].At, timeline.AnswerTime) : null);
    }

    private string? RunGoodEvent(int[] responses, int gap, int learner)
    {
        const string Good = "good";
        var restart = TimeSpan.FromHours(2);
        var events = Arrivals(responses.Length, gap).Append((Good, restart + TimeSpan.FromMinutes(1)));
        var timeline = new Timeline(events, (id, _) => id == Good ? 200 : responses[Index(id)])
        {
            Policy = _policy,
            CrashAt = restart,
            LearnerOf = id => id == Good ? learner : Index(id),
        };
        var subscription = timeline.LiveUntil(TimeSpan.FromHours(6));
        return timeline.Delivered.ContainsKey(Good) ? Liveness.CheckSilence(subscription) : "the good event is not delivered";
    }

    private string? RunRandom(int caseNumber)
    {
        var random = Generators.CreateRandom(caseNumber);
        var at = TimeSpan.Zero;
        var events = Arrivals(random.Next(1, 14), 0)
            .ConvertAll(e => e with { At = at += TimeSpan.FromSeconds(Pick(0, 0, 0, 0, 1, 70, 299, 300, 900, 3_600)) });
        var learners = events.ConvertAll(_ => random.Next(5));
        var responses = random.GetItems(SampledResponses, Pick(1, 1, 2, 3, 7));
        var isAlternating = Pick(true, false);
        var isFirstDelivered = Pick(true, false);
        var posts = 0;
        var timeline = new Timeline(events, Respond)
        {
            Policy = _policy with
            {
                CoalescingDelay = Pick(TimeSpan.Zero, TestSubscription.Coalescing.CoalescingDelay),
                Retries = Pick(0, 1, 2, 3, 3, 6),
            },
            MaxInFlight = Pick(1, 1, 2, 4, 32),
            AnswerTime = TimeSpan.FromMilliseconds(Pick(20, 20, 5_000)),
            RetryAfter = Sometimes(TimeSpan.FromSeconds(Pick(1, 400))),
            CrashAt = Sometimes(at + TimeSpan.FromSeconds(random.Next(1_000))),
            ResumeAt = Sometimes(at + TimeSpan.FromSeconds(random.Next(2_000))),
            LearnerOf = id => learners[Index(id)],
            LessonOf = _ => Pick("a", "a", "b", "c"),
        };
        var subscription = timeline.LiveUntil(at + TimeSpan.FromDays(1));
        var isUniform = responses.Length == 1 && timeline.RetryAfter is null;
        var requestTime = responses[0] == Timeline.Silence ? TimeSpan.FromSeconds(15) : timeline.AnswerTime;
        return Liveness.CheckSilence(subscription)
            ?? Liveness.CheckNewestEvent(subscription)
            ?? (isUniform ? Liveness.CheckDeadline(subscription, timeline.ResumeAt ?? at, requestTime) : null);

        int Respond(string id, TimeSpan now)
        {
            Assert.True(++posts < 2_000, $"{Generators.DescribeCase(caseNumber)}: sending never ends.");
            return posts == 1 && isFirstDelivered ? 200 : responses[(isAlternating ? posts : Index(id)) % responses.Length];
        }

        T Pick<T>(params T[] values) => values[random.Next(values.Length)];

        TimeSpan? Sometimes(TimeSpan time) => random.Next(4) == 0 ? time : null;
    }

    private static void AssertNoViolation(int count, IEnumerable<(string Case, string? Violation)> runs)
    {
        var all = runs.ToList();
        var failed = all.FindAll(run => run.Violation is not null);
        Assert.Equal(count, all.Count);
        Assert.True(failed.Count == 0, $"{failed.Count} of {count} cases fail, such as:\n{string.Join('\n', failed.Take(10))}");
    }

    /// <summary>Every sequence of one to <paramref name="maxLength"/> values, shortest first.</summary>
    private static IEnumerable<int[]> Sequences(int[] values, int maxLength) =>
        maxLength == 0
            ? []
            : Sequences(values, maxLength - 1).Prepend([]).SelectMany(_ => values, int[] (start, value) => [.. start, value]);

    private static List<(string EventId, TimeSpan At)> Arrivals(int count, int gap) =>
        [.. Enumerable.Range(0, count).Select(i => ($"e{i}", TimeSpan.FromSeconds(i * gap)))];

    private static int Index(string eventId) => int.Parse(eventId.AsSpan(1), CultureInfo.InvariantCulture);

    public sealed class WithoutQuickRetries() : LivenessTests(false);

    public sealed class WithQuickRetries() : LivenessTests(true)
    {
        [Fact]
        public void Throttling_does_not_keep_a_long_queue_of_refused_events_from_falling_silent()
        {
            // Three of four events are refused. The last four are good, but each finds the endpoint busy once.
            var seen = new HashSet<string>();
            var timeline = new Timeline(Arrivals(1_004, 0), Respond);

            var subscription = timeline.LiveUntil(TimeSpan.FromHours(4));

            Assert.NotEqual(TimeSpan.Zero, subscription.InFlight.Throttle.Pause);
            Assert.Null(Liveness.CheckSilence(subscription));
            Assert.Null(Liveness.CheckDeadline(subscription, timeline.LastDelivery, timeline.AnswerTime));

            int Respond(string id, TimeSpan now)
            {
                if (Index(id) >= 1_000)
                {
                    return seen.Add(id) ? 429 : 200;
                }

                return Index(id) % 4 == 0 ? 200 : 404;
            }
        }
    }
}
