using System.Text.Json;
using Webhook.Domain.Events;

namespace Webhook.Tests.Subscriptions.History;

public sealed class EventListTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private static readonly string[] States = ["delivered", "filtered", "parked", "undelivered"];

    private readonly ApiNode _node = shared.Node;

    [Theory]
    [InlineData("", "delivered filtered parked undelivered")]
    [InlineData("%231", "delivered")]
    [InlineData("%232", "filtered")]
    [InlineData("%233", "parked")]
    [InlineData("%234", "undelivered")]
    [InlineData("parked", "parked")]
    [InlineData("filtered", "filtered")]
    public async Task A_search_finds_only_matching_events_and_each_only_in_its_own_state(string search, string matches)
    {
        var stored = await EventsInEveryState.StoreAsync(_node);

        foreach (var state in States)
        {
            var page = await _node.GetAsync($"{stored.Path}/events?state={state}&search={search}");
            Assert.Equal(matches.Split(' ').Where(eventId => eventId == state), EventIds(page));
        }
    }

    [Theory]
    [InlineData(1, "undelivered", "parked", "filtered", "delivered")]
    [InlineData(2, "undelivered parked", "filtered delivered")]
    [InlineData(3, "undelivered parked filtered", "delivered")]
    public async Task A_page_stops_at_its_limit_and_the_next_page_continues_in_the_next_state(int limit, params string[] pages)
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var after = "";

        foreach (var expected in pages)
        {
            var page = await _node.GetAsync($"{stored.Path}/events?state=all&limit={limit}{after}");
            Assert.Equal(expected.Split(' '), EventIds(page));
            after = $"&after={page.GetProperty("next")}";
        }
    }

    [Fact]
    public async Task A_delivery_whose_acceptance_time_is_unknown_is_listed_without_a_delay()
    {
        var stored = await EventsInEveryState.StoreAsync(_node, journal =>
        {
            // Version 0.3.0 did not store the acceptance time of a replayed event.
            journal.Write(new DeliveredEventReplayed("old", journal.Now, "{}"u8.ToArray()));
            journal.Deliver(journal.State.Held.Find("old")!);
        });

        var page = await _node.GetAsync($"{stored.Path}/events?state=delivered&search=old");

        var listed = Assert.Single(page.GetProperty("events").EnumerateArray());
        Assert.False(listed.TryGetProperty("delay", out var delay) && delay.ValueKind != JsonValueKind.Null, $"{listed}");
    }

    [Fact]
    public async Task A_sequence_number_shows_its_own_event_while_a_newer_event_with_that_id_is_queued()
    {
        var stored = await EventsInEveryState.StoreAsync(_node, journal => journal.Write(
            new EventAccepted("delivered", journal.Now.AddMinutes(20), """{"lesson":{"id":"newer"}}"""u8.ToArray())
            {
                Number = 5,
            }));

        Assert.Equal(("delivered", "delivered"), await ShowAsync(1));
        Assert.Equal(("undelivered", "newer"), await ShowAsync(5));

        async Task<(string State, string Lesson)> ShowAsync(int number)
        {
            var shown = await _node.GetAsync($"{stored.Path}/events/%23{number}");
            return ($"{shown.GetProperty("state")}", $"{shown.GetProperty("payload").GetProperty("lesson").GetProperty("id")}");
        }
    }

    private static IEnumerable<string> EventIds(JsonElement page) =>
        page.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString()!);
}
