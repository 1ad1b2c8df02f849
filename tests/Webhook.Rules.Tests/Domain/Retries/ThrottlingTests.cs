using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Throttling of an endpoint that worked recently and may only be busy.</summary>
[HasSystemTests]
[Trait("Category", "Gate")]
public class ThrottlingTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The expected deliveries and number of POSTs for each endpoint behavior. An event is good unless its number is marked as
    /// bad.
    /// </summary>
    private static readonly Dictionary<string, Scenario> Scenarios = new()
    {
        ["30 at once, busy for 0.3 s after each, then 409"] = new(AtOnce(30), Busy(409)) { Wait = 20, Posts = 34 },
        ["the same with 503 and Retry-After"] = new(AtOnce(30), Busy(503)) { RetryAfter = Second, Wait = 20, Posts = 34 },
        ["the same with 409 and an interval of 3 s"] = new(AtOnce(30), Busy(409)) { Interval = 3 * Second, Wait = 20, Posts = 34 },
        ["the same with 409 and a crash after 6 s"] = new(AtOnce(30), Busy(409)) { CrashAt = 6 * Second, Wait = 27, Posts = 35 },
        ["300 at once, the same with 409, a tenth refused for ever"] =
            new(AtOnce(300), Bad(422, IsTenth, Busy(409))) { IsBad = IsTenth, Wait = 240, Posts = 486 },
        ["60 at once, ten a second, else 403"] = new(AtOnce(60), Limit(403, 1, Second / 10)) { Wait = 20, Posts = 63 },
        ["the same, 3 s after an event that is refused for ever"] =
            new(i => i == 0 ? Second : 4 * Second, 61, Bad(422, IsFirst, Limit(403, 1, Second / 10)))
            {
                IsBad = IsFirst,
                Wait = 20,
                Posts = 68
            },
        ["300 at once, eight in flight, ten a second, else 503"] = new(AtOnce(300), Limit(503, 1, Second / 10)) { MaxInFlight = 8, Wait = 101, Posts = 321 },
        ["1,000 at once, 60 a minute, else 403"] = new(AtOnce(1000), Limit(403, 60, Minute)) { Wait = 77 * 60, Posts = 1_176 },
        ["10 a second, a restart of 5 s with 502"] = new(Every(Second / 10, 600), Down(502, 5, 10)) { Wait = 9, Posts = 604 },
        ["10 a second, a restart of 5 s with 404"] = new(Every(Second / 10, 600), Down(404, 5, 10)) { Wait = 11, Posts = 610 },
        ["one a minute, a restart of 5 s with 502"] = new(Every(Minute, 30), Down(502, 599, 604)) { Wait = 6, Posts = 33 },
        ["one a minute, a restart of 5 s with 404"] = new(Every(Minute, 30), Down(404, 599, 604)) { Wait = 300, Posts = 32 },
        ["5 a second, up for 20 s, 503 for 20 s"] =
            new(Every(Second / 5, 3_000), (_, at, _) => at.TotalSeconds % 40 > 20 ? 503 : 200) { Wait = 17 * 60, Posts = 3_034 },
        ["10 a second, one is refused for ever"] = new(Every(Second / 10, 3_000), Bad(422, IsFirst)) { IsBad = IsFirst, Wait = 2, Posts = 3_004 },
        ["10 a second, one in ten is refused for ever"] = new(Every(Second / 10, 12_000), Bad(422, IsTenth)) { IsBad = IsTenth, Wait = 4, Posts = 15_955 },
        ["296 at once, one in ten gets 500 for ever, the newest too"] = new(AtOnce(296), Bad(500, IsTenth)) { IsBad = IsTenth, Wait = 16, Posts = 325 },
        ["1,000 replayed that are refused again, one new a second"] =
            new(i => Second * (Math.Min(i, 10) + Math.Max(0, i - 1009)), 3_000, Bad(422, i => i is >= 10 and < 1010))
            {
                IsBad = i => i is >= 10 and < 1010,
                Wait = 180,
                Posts = 6_364
            },
        ["one delivered, then 400 to all of 100"] = new(AtOnce(100), Bad(400, i => i > 0)) { Delivered = 1, Wait = 0, Posts = 19 },
        ["6,000 at once, 16 in flight, no errors"] =
            new(AtOnce(6_000), (_, _, _) => 200) { MaxInFlight = 16, AnswerTime = Second / 10, Wait = 38, Posts = 6_000 },
        ["the same, every 50th POST gets 502"] = new(AtOnce(6_000), Each(502, 50)) { MaxInFlight = 16, AnswerTime = Second / 10, Wait = 50, Posts = 6_122 },
        ["the same, one POST in 200 gets 502 at random"] =
            new(AtOnce(6_000), Some(502, 0.005)) { MaxInFlight = 16, AnswerTime = Second / 10, Wait = 41, Posts = 6_033 },
        ["the same, one POST in 50 gets 502 at random"] =
            new(AtOnce(6_000), Some(502, 0.02)) { MaxInFlight = 16, AnswerTime = Second / 10, Wait = 120, Posts = 6_126 },
        ["30 at once, one more an hour later, and the endpoint is dead"] =
            new(i => i == 30 ? 60 * Minute : TimeSpan.Zero, 31, Bad(500, i => i == 30)) { Delivered = 30, Wait = 1, Posts = 34 },
        ["one delivered, then dead"] = new(AtOnce(2), Bad(500, i => i > 0)) { Delivered = 1, Wait = 0, Posts = 7 },
        ["the same with an interval of 3 s"] = new(AtOnce(2), Bad(500, i => i > 0)) { Interval = 3 * Second, Delivered = 1, Wait = 0, Posts = 7 },
        ["one event and a dead endpoint"] = new(AtOnce(1), Bad(500, _ => true)) { Delivered = 0, Wait = 0, Posts = 4 },
    };

    public static TheoryData<string> Names => new(Scenarios.Keys);

    /// <summary>Returns the status code for an event's number, the current time and the time since the last delivery.</summary>
    private delegate int Answer(int number, TimeSpan at, TimeSpan sinceDelivery);

    [Theory]
    [SystemTest]
    [MemberData(nameof(Names))]
    public void A_busy_endpoint_gets_all_good_events_quickly_with_few_extra_POSTs(string name)
    {
        var scenario = Scenarios[name];
        Timeline timeline = null!;
        timeline = new Timeline(
            Enumerable.Range(0, scenario.Count).Select(i => ($"{i}", scenario.At(i))),
            (id, at) => scenario.Endpoint(Number(id), at, at - timeline.LastDelivery))
        {
            RetryAfter = scenario.RetryAfter,
            AnswerTime = scenario.AnswerTime,
            MaxInFlight = scenario.MaxInFlight,
            CrashAt = scenario.CrashAt,
            Policy = TestSubscription.Standard with { Interval = scenario.Interval },
        };
        var subscription = timeline.LiveUntil(TimeSpan.FromDays(1));

        var good = Enumerable.Range(0, scenario.Count).Where(i => !scenario.IsBad(i)).ToList();
        var waits = good.Where(i => timeline.Delivered.ContainsKey($"{i}")).Select(i => (timeline.Delivered[$"{i}"] - scenario.At(i)).TotalSeconds).ToList();
        Assert.Equal(scenario.Delivered ?? good.Count, waits.Count);
        Assert.DoesNotContain(subscription.ParkedIds, id => !scenario.IsBad(Number(id)));
        Assert.InRange(subscription.Posts.Count, scenario.Posts - 1 - (scenario.Posts / 40), scenario.Posts + 1 + (scenario.Posts / 40));
        Assert.InRange(waits.DefaultIfEmpty().Max(), 0, scenario.Wait + (scenario.Wait < 120 ? 1.5 : 30 + (scenario.Wait / 20)));
    }

    [Fact]
    public void The_first_error_after_a_delivery_does_not_count_and_is_retried_after_two_seconds()
    {
        var subscription = Delivered("a");
        subscription.AcceptAll("b", "c");
        subscription.Finish("b", End.Refused);
        Assert.Equal((Phase.Waiting, 0), (subscription.Phase, subscription.View.Retry!.Number));
        Assert.Equal(0, subscription.Durable.Held.Find("b")!.Refusals);
        subscription.Seconds(2);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void A_refused_quick_retry_defers_the_event_and_later_refusals_count_immediately()
    {
        var subscription = Delivered("a");
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("b", "c", "d");
        subscription.Seconds(2);
        Assert.Equal([1, 1, 1], subscription.Durable.Held.Queued.Values.Select(e => e.Refusals));
    }

    [Fact]
    public void A_throttled_endpoint_gets_one_POST_at_a_time_with_a_shrinking_pause()
    {
        var subscription = Delivered("a", maxInFlight: 4);
        subscription.Endpoint = _ => subscription.Elapsed < 2 * Second ? End.Busy(null, 503) : End.Ok;
        subscription.AcceptAll("b", "c", "d", "e");
        subscription.Seconds(10);
        Assert.Equal([2.0, 2.5, 2.95, 3.355], subscription.Posts.Skip(2).Select(p => Math.Round(p.StartedAfter.TotalSeconds, 3)));
    }

    [Fact]
    public void Events_that_a_busy_endpoint_refused_are_due_once_it_delivers_again()
    {
        var subscription = Delivered("a");
        subscription.AcceptAll("b", "c", "d");
        subscription.Finish("b", End.Refused);
        subscription.Seconds(2);
        subscription.Finish("b", End.Refused);
        subscription.Finish("c", End.Busy(null));
        subscription.Seconds(1);
        subscription.Finish("c", End.Ok);
        subscription.Seconds(1);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.Equal(0, subscription.Durable.Held.Find("b")!.Refusals);
    }

    [Fact]
    public void After_quick_retries_the_interval_is_measured_from_the_first_failure()
    {
        var subscription = Delivered("a");
        subscription.Endpoint = _ => End.Unreached;
        subscription.Accept("b");
        subscription.Minutes(20);
        Assert.Equal(["b +0:00", "b +0:02", "b +0:06", "b +5:00", "b +10:00", "b +15:00"], subscription.Started.Skip(1));
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    [Fact]
    public void A_429_also_enables_throttling()
    {
        var subscription = Delivered("a");
        subscription.Endpoint = _ => subscription.Elapsed < Second ? End.Busy(null) : End.Ok;
        subscription.AcceptAll("b", "c");
        subscription.Seconds(5);
        Assert.Equal([0, 1, 1.5], subscription.Posts.Skip(1).Select(p => p.StartedAfter.TotalSeconds));
    }

    [Fact]
    public void Changing_the_endpoint_resets_throttling()
    {
        var subscription = Delivered("a");
        subscription.Endpoint = _ => subscription.Elapsed < 2 * Second ? End.Busy(null, 503) : End.Ok;
        subscription.AcceptAll("b");
        subscription.Seconds(2);
        subscription.Endpoint = _ => null;
        subscription.AcceptAll("c", "d");
        Assert.Empty(subscription.Open);
        subscription.Put(url: "https://example.com/other");
        Assert.Equal(["c"], subscription.OpenIds);
    }

    [Fact]
    public void Each_probe_uses_a_different_event()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.Endpoint = _ => End.Broken;
        subscription.Finish("a", End.Broken);
        subscription.Minutes(15);
        Assert.Equal(["a", "d", "a", "c", "a", "b", "a", "d"], subscription.Posts.Select(p => p.EventId));
    }

    [Fact]
    public void An_error_after_a_delivery_that_is_still_buffered_gets_a_quick_retry_instead_of_a_probe()
    {
        var subscription = TestSubscription.Brisk();
        subscription.Accept("c");
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Broken);
        Assert.Empty(subscription.Open);
        subscription.Seconds(2);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void A_new_event_does_not_give_a_throttled_endpoint_a_second_POST()
    {
        var subscription = Throttled(maxInFlight: 4);
        subscription.Seconds(1);
        subscription.AcceptAll("a", "b");
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_throttled_endpoint_gets_its_pause_after_a_refusal_too()
    {
        var subscription = Throttled();
        subscription.Seconds(1);
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Refused);
        subscription.Seconds(2);
        subscription.Finish("a", End.Refused);
        Assert.Empty(subscription.Open);
        subscription.Seconds(0.5);
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Fact]
    public void Throttling_does_not_count_as_lateness()
    {
        var subscription = Throttled();
        subscription.Accept("a");
        subscription.Seconds(0.5);
        Assert.Equal(subscription.Now, Assert.Single(subscription.Open).Attempt.EarliestStart);
    }

    private static TestSubscription Throttled(int maxInFlight = 1)
    {
        var subscription = TestSubscription.Active(maxInFlight);
        subscription.Accept("first");
        subscription.Finish("first", End.Busy(null));
        subscription.Seconds(1);
        subscription.Finish("first", End.Ok);
        return subscription;
    }

    private static TestSubscription Delivered(string eventId, int maxInFlight = 1)
    {
        var subscription = TestSubscription.Active(maxInFlight);
        subscription.Accept(eventId);
        subscription.Finish(eventId, End.Ok);
        return subscription;
    }

    private static int Number(string eventId) => int.Parse(eventId, System.Globalization.CultureInfo.InvariantCulture);

    private static bool IsFirst(int number) => number == 0;

    private static bool IsTenth(int number) => number % 10 == 5;

    private static (Func<int, TimeSpan> At, int Count) AtOnce(int count) => (_ => TimeSpan.Zero, count);

    private static (Func<int, TimeSpan> At, int Count) Every(TimeSpan gap, int count) => (i => gap * i, count);

    private static Answer Busy(int status) => (_, _, sinceDelivery) => sinceDelivery < TimeSpan.FromSeconds(0.3) ? status : 200;

    private static Answer Down(int status, int since, int until) =>
        (_, at, _) => at.TotalSeconds > since && at.TotalSeconds < until ? status : 200;

    private static Answer Bad(int status, Func<int, bool> which, Answer? others = null) =>
        (number, at, sinceDelivery) => which(number) ? status : others?.Invoke(number, at, sinceDelivery) ?? 200;

    private static Answer Each(int status, int nth)
    {
        var posts = 0;
        return (_, _, _) => ++posts % nth == 0 ? status : 200;
    }

    private static Answer Some(int status, double share)
    {
        var random = new Random(2);
        return (_, _, _) => random.NextDouble() < share ? status : 200;
    }

    /// <summary>An endpoint that accepts a fixed number of events in each time window.</summary>
    private static Answer Limit(int status, int most, TimeSpan span)
    {
        var taken = new Dictionary<long, int>();
        return (_, at, _) =>
        {
            var window = at.Ticks / span.Ticks;
            taken[window] = taken.GetValueOrDefault(window) + 1;
            return taken[window] <= most ? 200 : status;
        };
    }

    private sealed record Scenario(Func<int, TimeSpan> At, int Count, Answer Endpoint)
    {
        public Scenario((Func<int, TimeSpan> At, int Count) events, Answer endpoint)
            : this(events.At, events.Count, endpoint)
        {
        }

        public Func<int, bool> IsBad { get; init; } = _ => false;

        public TimeSpan? RetryAfter { get; init; }

        public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(5);

        public TimeSpan AnswerTime { get; init; } = TimeSpan.FromMilliseconds(20);

        public TimeSpan? CrashAt { get; init; }

        public int MaxInFlight { get; init; } = 1;

        /// <summary>The number of good events that are delivered; null for all.</summary>
        public int? Delivered { get; init; }

        /// <summary>The maximum delay of a good event, in seconds.</summary>
        public double Wait { get; init; }

        public int Posts { get; init; }
    }
}
