using System.Globalization;
using System.Text.RegularExpressions;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

public class DiscardedEventsTests
{
    [Fact]
    public void A_short_list_has_numbers_and_ids()
    {
        Assert.Equal("old, #4 a, #5, #9 b", DiscardedEvents.Describe([new(9, "b"), new(4, "a"), new(5, null), new(0, "old")]));
        Assert.Null(DiscardedEvents.Describe([]));
    }

    [Fact]
    public void A_long_list_has_ranges_and_says_that_ids_are_omitted() => Assert.Equal(
        "#1-#6, #8, #10-#10000 (ids omitted)",
        DiscardedEvents.Describe(Enumerable.Range(1, 10_000).Where(n => n is not (7 or 9)).Select(n => new DiscardedEvent(n, $"event-{n}"))));

    [Fact]
    public void A_list_that_is_cut_says_how_many_events_it_leaves_out()
    {
        var text = DiscardedEvents.Describe(Enumerable.Range(1, 10_000).Select(n => new DiscardedEvent(2 * n, $"event-{n}")))!;
        Assert.InRange(text.Length, DiscardedEvents.MaxLength / 2, DiscardedEvents.MaxLength);
        var omitted = int.Parse(Regex.Match(text, @"truncated: (\d+)").Groups[1].Value, CultureInfo.InvariantCulture);
        Assert.Equal(10_000, text.Count(c => c == '#') + omitted);
    }

    [Theory]
    [InlineData(true, "#1 a, #2 b")]
    [InlineData(false, null)]
    public void Recreating_reports_what_it_discards(bool discard, string? reported)
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Cancel();
        Assert.Equal(reported, Assert.IsType<SubscriptionStored>(subscription.Put(url: TestSubscription.Url, discard: discard)).Discarded);
    }

    [Fact]
    public void A_long_list_names_unnumbered_events_by_id()
    {
        var numbered = Enumerable.Range(1, 1_000).Select(n => new DiscardedEvent(n, $"event-{n}"));
        Assert.StartsWith("old, #1-#1000 ", DiscardedEvents.Describe([new(0, "old"), .. numbered]), StringComparison.Ordinal);
    }

    [Fact]
    public void A_list_of_the_longest_ids_stays_within_the_limit()
    {
        var events = Enumerable.Range(1, 100).Select(n => new DiscardedEvent(0, $"event-{n}".PadRight(128, 'x')));
        Assert.InRange(DiscardedEvents.Describe(events)!.Length, DiscardedEvents.MaxLength / 2, DiscardedEvents.MaxLength);
    }
}
