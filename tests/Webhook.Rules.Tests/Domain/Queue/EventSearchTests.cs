using System.Text;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>Searching queued and parked events.</summary>
public sealed class EventSearchTests
{
    private static readonly DateTimeOffset At = TestSubscription.Epoch;

    [Theory]
    [InlineData("ann", "event-1 event-3")]
    [InlineData("ANN@EXAMPLE", "event-1")]
    [InlineData("Özil", "event-2")]
    [InlineData("EVENT-2", "event-2")]
    [InlineData("custom", "")]
    public void Search_matches_id_name_and_email_address_case_insensitively(string text, string found) =>
        Assert.Equal(
            found,
            string.Join(
                ' ',
                Find(new GetHeldEvents(TestSubscription.Id, Parked: false, 0, 10) { Search = text })
                    .Events.Select(e => e.EventId)));

    [Theory]
    [InlineData("u-4711", true)]
    [InlineData("EMP-0042", true)]
    [InlineData("L-900", true)]
    [InlineData("securite incendie", true)]
    [InlineData("#17", true)]
    [InlineData("#1", false)]
    [InlineData("Finance", false)]
    public void Search_matches_learner_ids_the_lesson_and_the_sequence_number(string text, bool matches)
    {
        var fields = EventFields.FromPayload(
            """{"user":{"ext_uid":"emp-0042","id":"u-4711","name":"","custom_fields":{"id":"Finance"}},"lesson":{"id":"L-900","title":"S\u00e9curit\u00e9 incendie #1"}}"""u8
                .ToArray());
        Assert.Equal(matches, new SearchQuery(text).Matches("event", 17, fields));
    }

    [Theory]
    [InlineData("Chloe", "Chloé")]
    [InlineData("Chloé", "CHLOE")]
    [InlineData("Chloé", "Chloe\u0301")]
    [InlineData("muller", "MÜLLER")]
    [InlineData("strauss", "Strauß")]
    [InlineData("lukasz sorensen", "Łukasz\u00a0Sørensen")]
    [InlineData("nguyen dang", "Nguyễn Đặng")]
    [InlineData("ilkay yildiz", "İlkay Yıldız")]
    [InlineData("o'brien", "O’Brien")]
    [InlineData("ΝΙΚΟΣ", "Νίκος")]
    [InlineData("петр", "ПЁТР")]
    [InlineData("山田", "山田 太郎")]
    [InlineData("山田太郎", "山田\u3000太郎")]
    [InlineData("山田太郎", "太郎 山田")]
    [InlineData("山田\u3000太郎", "山田太郎")]
    [InlineData("ＡＮＮ", "Ann")]
    [InlineData("\u200fاحمد\u200e", "أَحْمَـد")]
    [InlineData("فاطمه", "فاطمة")]
    [InlineData("مصطفي", "مصطفى")]
    [InlineData("کریم", "كريم")]
    [InlineData("عبدالله", "محمد عبد الله")]
    public void Search_ignores_case_accents_spacing_and_letter_variants(string text, string name) =>
        Assert.Single(Find(new GetHeldEvents(TestSubscription.Id, Parked: false, 0, 10) { Search = text }, Holding([(name, ""), ("Zoë", "")])).Events);

    [Theory]
    [InlineData("Okafor, Ines", true)]
    [InlineData("okafor,ines", true)]
    [InlineData("Ines Fire Safety", true)]
    [InlineData("“Fire Safety” – Ines Okafor?", true)]
    [InlineData("\"Okafor, Ines\" <I.Okafor@example.com>;", true)]
    [InlineData("Ines (mailto:i.okafor@example.com).", true)]
    [InlineData("InesOkafor", true)]
    [InlineData("Ines O'Neil-Okafor", true)]
    [InlineData("ONeil", true)]
    [InlineData("Okafor\tevent-12\r\n", true)]
    [InlineData("ines C++", true)]
    [InlineData("ines C#", false)]
    [InlineData("Ines Conduct", false)]
    [InlineData("ines@example.com", false)]
    [InlineData("event-7", false)]
    [InlineData("soka", false)]
    [InlineData("InesInes", false)]
    [InlineData("?", false)]
    public void Each_word_may_match_any_field_but_ids_and_addresses_stay_whole(string text, bool matches)
    {
        var fields = new EventFields(new Learner("Ines Okafor O’Neil", "i.okafor@example.com"), "7", "", new LessonSummary("1", "Fire Safety for C++ Teams"));
        Assert.Equal(matches, new SearchQuery(text).Matches("event-12", 12, fields));
    }

    [Fact]
    public void Every_word_of_a_long_search_must_match()
    {
        var title = string.Join(' ', Enumerable.Range(0, 200).Select(i => $"w{i}"));
        var fields = EventFields.None with { Lesson = new LessonSummary("1", title) };
        Assert.True(new SearchQuery(title).Matches("event", 1, fields));
        Assert.False(new SearchQuery($"{title} missing").Matches("event", 1, fields));
    }

    [Fact]
    public void Search_can_filter_by_deferral_and_time_range()
    {
        Assert.Equal("event-2", Assert.Single(Find(new GetHeldEvents(TestSubscription.Id, Parked: false, 0, 10) { Deferred = true }).Events).EventId);
        var between = Find(new GetHeldEvents(TestSubscription.Id, Parked: false, 0, 10) { Since = At.AddSeconds(1), Until = At.AddSeconds(2) });
        Assert.Equal(("event-1", new Learner("Ann Ander", "ann@example.com")), (Assert.Single(between.Events).EventId, between.Events[0].Learner));
    }

    [Fact]
    public void A_long_search_stops_at_its_limit_and_continues_on_the_next_page()
    {
        var large = new string('x', 60_000);
        var state = Holding(Enumerable.Range(1, 50).Select(i => (i == 40 ? "Ann" : "Ben", large)));
        var (pages, found, after) = (0, new List<string>(), (long?)0);
        while (after is { } cursor)
        {
            var page = Find(new GetHeldEvents(TestSubscription.Id, Parked: false, cursor, 10) { Search = "ann" }, state);
            (pages, after) = (pages + 1, page.Next);
            found.AddRange(page.Events.Select(e => e.EventId));
        }

        Assert.Equal(("event-40", true), (Assert.Single(found), pages is > 1 and < 10));
    }

    [Theory]
    [InlineData("")]
    [InlineData("1")]
    [InlineData("{\"type\":\"subscription.suspended\",\"data\":{\"user\":{\"name\":\"x\"}}}")]
    [InlineData("{\"user\":{\"name\":\"\\ud800\"}}")]
    [InlineData("{\"user\":7}")]
    public void A_payload_without_a_learner_can_still_be_listed(string payload) =>
        Assert.Null(EventFields.FromPayload(Encoding.UTF8.GetBytes(payload)).Learner);

    private static EventList Find(GetHeldEvents query, SubscriptionState? state = null) => (EventList)SubscriptionViews.Query(
        query, TestSubscription.Standard,
        state ?? Holding([("Ann Ander", "ann@example.com"), ("Mesut Özil", ""), ("Hannah", "h@example.com")]), "node:4053", 0,
        At);

    /// <summary>Queues events 1, 2, … for these learners, one second apart. The second event is deferred.</summary>
    private static SubscriptionState Holding(IEnumerable<(string Name, string Email)> learners)
    {
        var held = EventQueue.None;
        foreach (var (i, (name, email)) in learners.Index())
        {
            var payload = Encoding.UTF8.GetBytes(
                $$$$"""{"user":{"id":"7","name":"{{{{name}}}}","email":"{{{{email}}}}","custom_fields":{"a":{"name":"custom"}}},"lesson":{"title":"lesson"}}""");
            held = held.Enqueue(new QueuedEvent(i + 1, i + 1, $"event-{i + 1}", default, At.AddSeconds(i + 1), payload, 0, null));
        }

        return TestSubscription.Active().Durable with { Held = held.Refuse("event-2", new Backoff(At, At.AddMinutes(5)), 0) };
    }
}
