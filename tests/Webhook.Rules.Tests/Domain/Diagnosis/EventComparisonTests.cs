using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using CsCheck;
using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Differences between refused and accepted events must be true, significant and not due to chance.</summary>
public sealed class EventComparisonTests
{
    private static readonly string?[] Values = [null, "", "1", "22", "é", "O'Hara", "a long value of several words"];

    /// <summary>Values for the fields a to d; null means that the field is missing.</summary>
    private static readonly Gen<string?[]> Fields = Gen.Int[0, Values.Length - 1].Select(i => Values[i]).Array[4];

    [Theory]
    [InlineData(14, 20, "All 14 refused events have no user.ext_uid.")]
    [InlineData(2, 5, "Both refused events have no user.ext_uid.")]
    [InlineData(1, 3, "The refused event has no user.ext_uid.")]
    public void A_field_that_only_refused_events_lack_is_named(int refused, int accepted, string said) =>
        Assert.Equal([said], Say(Some(refused, e => User(e).Remove("ext_uid")), Some(accepted)));

    [Theory]
    [InlineData(0, 20)]
    [InlineData(14, 0)]
    [InlineData(1, 0)]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    public void Too_few_events_give_no_result(int refused, int accepted) =>
        Assert.Empty(Say(Some(refused, e => User(e).Remove("ext_uid")), Some(accepted)));

    [Fact]
    public void A_field_that_an_accepted_event_also_lacks_is_not_reported() =>
        Assert.Empty(Say(Some(14, e => e.Remove("score_percent")), [.. Some(19), .. Some(1, e => e.Remove("score_percent"))]));

    [Fact]
    public void An_endpoint_may_have_several_reasons_and_the_most_frequent_comes_first() => Assert.Equal(
        ["9 of 14 refused events have no user.ext_uid.", "7 of 14 refused events have characters such as “é” in user.name."],
        Say(
            Some(14, (e, i) =>
            {
                _ = i < 9 && User(e).Remove("ext_uid");
                User(e)["name"] = i < 7 ? "Ann" : $"Zoé {i}";
            }),
            Some(20)));

    [Theory]
    [InlineData("\"\"", "an empty user.custom_fields.Badge")]
    [InlineData("null", "an empty user.custom_fields.Badge")]
    [InlineData("\"  \"", "an empty user.custom_fields.Badge")]
    [InlineData("12", "a number in user.custom_fields.Badge")]
    [InlineData("[\"12\"]", "a list in user.custom_fields.Badge")]
    [InlineData("\"123456789\"", "more than 3 characters in user.custom_fields.Badge")]
    [InlineData("\"12'\"", "“'” in user.custom_fields.Badge")]
    [InlineData("\"1é\"", "characters such as “é” in user.custom_fields.Badge")]
    [InlineData("\"1\\u00a0\"", "characters such as a no-break space in user.custom_fields.Badge")]
    [InlineData("\"1😀\"", "characters such as “😀” in user.custom_fields.Badge")]
    [InlineData("\"777\"", "“777” in user.custom_fields.Badge")]
    public void Custom_fields_are_compared(string badge, string said) => Assert.Equal(
        [$"All 5 refused events have {said}."],
        Say(Some(5, e => Custom(e)["Badge"] = JsonNode.Parse(badge)), Some(20, (e, i) => Custom(e)["Badge"] = $"{i + 100}")));

    [Fact]
    public void Fields_are_named_in_JMESPath_syntax()
    {
        Assert.Equal(
            ["All 5 refused events have a value in user.custom_fields.\"Cost \\\"centre\\\" <b>é\"."],
            Say(Some(5, e => Custom(e)["Cost \"centre\" <b>é"] = "x"), Some(20)));
        Assert.Equal(["All 5 refused events have no user.custom_fields."], Say(Some(5, e => User(e).Remove("custom_fields")), Some(20)));
    }

    [Fact]
    public void A_single_long_value_is_reported_only_if_it_is_much_longer()
    {
        Assert.Empty(Say(Some(1, e => User(e)["name"] = new string('n', 25)), Some(20)));
        Assert.Equal(
            ["The refused event has more than 30 characters in user.name."],
            Say(Some(1, e => User(e)["name"] = new string('n', 60_000)), Some(20, e => User(e)["name"] = "Ann Archer")));
    }

    [Fact]
    public void A_long_value_that_all_refused_events_share_is_shortened() => Assert.Equal(
        [$"All 5 refused events have “{new string('t', 60)}…” in lesson.title."],
        Say(Some(5, e => e["lesson"]!["title"] = new string('t', 999)), Some(20, (e, i) => e["lesson"]!["title"] = new string('u', 999) + (char)('a' + i))));

    [Fact]
    public void Only_the_strongest_differences_are_reported()
    {
        var said = Say(
            Some(5, e =>
            {
                User(e).Remove("ext_uid");
                e.Remove("score_percent");
                e.Remove("started_at");
                e.Remove("report_card_url");
                User(e)["email"] = "";
            }),
            Some(20));
        Assert.Equal(EventComparison.MaxDifferences, said.Count);
        Assert.All(said, sentence => Assert.StartsWith("All 5 refused events have no ", sentence, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("7")]
    [InlineData("[]")]
    [InlineData("{\"user\":7}")]
    public void Payloads_that_are_not_lessons_can_be_compared(string payload) => Assert.NotNull(Say(Some(3, payload), Some(5)));

    [Fact]
    public void Thousands_of_rare_fields_are_compared_in_bounded_memory()
    {
        var many = Enumerable.Range(0, 60).Select(i => Lesson(i, (e, n) =>
        {
            foreach (var field in Enumerable.Range(0, 3_000))
            {
                Custom(e)[$"f{n}-{field}"] = field;
            }
        })).ToList();
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Empty(Say(many[..30], many[30..]));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 250_000_000);
    }

    [Fact]
    public void Every_reported_difference_is_true() => Gen.Select(Fields.Array[0, 8], Fields.Array[0, 12]).Seeded().Sample(
        (refused, accepted) =>
        {
            var found = EventComparison.Find(Of(refused), Of(accepted));
            Assert.True(found.Count <= EventComparison.MaxDifferences);
            foreach (var (kind, name, events, text) in found.Select(d => (d.Kind, d.Field, d.Events, d.Text)))
            {
                var field = name[0] - 'a';
                Assert.True(kind switch
                {
                    DifferenceKind.Missing => Separates(field, value => value is null) || Separates(field, string.IsNullOrEmpty),
                    DifferenceKind.Empty => Separates(field, value => value?.Length == 0) || Separates(field, string.IsNullOrEmpty),
                    DifferenceKind.Additional => Separates(field, value => value?.Length > 0),
                    DifferenceKind.Longer => Separates(
                        field,
                        value => value?.Length
                            > int.Parse(Regex.Match(text, "more than (\\d+)").Groups[1].Value, CultureInfo.InvariantCulture)),
                    _ => true,
                });

                bool Separates(int at, Func<string?, bool> trait) => !accepted.Any(e => trait(e[at])) && refused.Count(e => trait(e[at])) == events;
            }
        },
        iter: 2_000);

    [Fact]
    public void A_missing_field_is_found_among_other_differences() =>
        Gen.Select(Fields.Array[2, 8], Fields.Array[5, 12], Gen.Int[0, 3]).Seeded().Sample(
            (refused, accepted, field) =>
            {
                foreach (var (i, e) in refused.Index())
                {
                    e[field] = null;
                }

                foreach (var e in accepted)
                {
                    e[field] ??= "7";
                }

                return EventComparison.Find(Of(refused), Of(accepted))
                    .Any(d => d.Field == $"{(char)('a' + field)}" && d.Events == refused.Length);
            },
            iter: 2_000);

    private static List<JsonElement> Of(IEnumerable<string?[]> events) =>
    [
        .. events.Select(e => JsonSerializer.SerializeToElement(
            e.Index().Where(f => f.Item is not null).ToDictionary(f => $"{(char)('a' + f.Index)}", f => f.Item)))
    ];

    private static List<string> Say(IReadOnlyCollection<JsonElement> refused, IReadOnlyCollection<JsonElement> accepted) =>
        [.. EventComparison.Find(refused, accepted).Select(difference => difference.Text)];

    private static List<JsonElement> Some(int number, string payload) => [.. Enumerable.Repeat(JsonElement.Parse(payload), number)];

    private static List<JsonElement> Some(int number, Action<JsonObject> change) => Some(number, (e, _) => change(e));

    private static List<JsonElement> Some(int number, Action<JsonObject, int>? change = null) =>
        [.. Enumerable.Range(0, number).Select(i => Lesson(i, change))];

    /// <summary>A complete lesson payload with a unique learner.</summary>
    private static JsonElement Lesson(int number, Action<JsonObject, int>? change)
    {
        var lesson = JsonNode.Parse(SampleLesson.Payload.Span)!.AsObject();
        (User(lesson)["id"], User(lesson)["ext_uid"]) = ($"{number + 100}", $"{number + 1000}");
        change?.Invoke(lesson, number);
        return JsonSerializer.SerializeToElement(lesson);
    }

    private static JsonObject User(JsonObject lesson) => lesson["user"]!.AsObject();

    private static JsonObject Custom(JsonObject lesson) => User(lesson)["custom_fields"]!.AsObject();
}
