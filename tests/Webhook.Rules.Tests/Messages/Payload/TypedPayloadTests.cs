using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Newtonsoft.Json.Linq;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class TypedPayloadTests
{
    private const string Head = """{"type":"course.completed","timestamp":"2026-03-01T09:30:00Z" """;

    private static readonly DateTimeOffset At = new(2026, 3, 1, 10, 30, 0, TimeSpan.FromHours(1));

    private enum Grade
    {
        WithDistinction,
    }

    [Fact]
    public void Fields_are_delivered_in_one_order_and_data_keeps_its_names_and_numbers()
    {
        var loose = """
            { "data": {"Z": 2.50, "a": {"user": 1}}, "user": {"name": "Ann", "id": 7},
              "timestamp": "2026-03-01 10:30:00+0100", "type": "course.completed" }
            """;

        Assert.Equal(
            Head.TrimEnd() + ""","user":{"id":"7","name":"Ann","email":""},"data":{"Z":2.50,"a":{"user":1}}}""", Parse(loose));
    }

    [Theory]
    [InlineData("")]
    [InlineData(""","user":null,"data":null""")]
    [InlineData(""","user":"","data":"" """)]
    public void User_and_data_are_optional(string rest) => Assert.Equal(Head.TrimEnd() + "}", Parse($"{Head}{rest}}}"));

    [Theory]
    [InlineData("""{"type":"lesson.completed","timestamp":"2026-03-01T09:30:00Z"}""", "type", "without a type")]
    [InlineData("""{"type":"course completed","timestamp":"2026-03-01T09:30:00Z"}""", "type", "letters")]
    [InlineData("""{"type":"1st","timestamp":"2026-03-01T09:30:00Z"}""", "type", "letter")]
    [InlineData("""{"type":7,"timestamp":"2026-03-01T09:30:00Z"}""", "type", "letters")]
    [InlineData("""{"type":"course.completed"}""", "timestamp", "missing")]
    [InlineData(Head + ""","data":{"user":{"id":"1"}}}""", "data.user", "top level")]
    [InlineData(Head + ""","data":{"User":{"id":"1"}}}""", "data.user", "top level")]
    [InlineData(Head + ""","data":[1]}""", "data", "array")]
    [InlineData(Head + ""","data":{"score":NaN}}""", "data", "NaN")]
    [InlineData("""{"data":{"é":[{"a":NaN}]},"timestamp":"2026-03-01T09:30:00Z","type":"a"}""", "data", "NaN")]
    [InlineData("""{"event_type":"course.completed","timestamp":"2026-03-01T09:30:00Z"}""", "event_type", "type: The field")]
    [InlineData(Head + ""","course":3}""", "course", "in data")]
    [InlineData(Head + ""","user":{"name":"Ann"}}""", "user.id", "missing")]
    [InlineData(Head + ""","lesson":{"id":"1","title":"T"}}""", "lesson", "in data")]
    [InlineData("""{"Type":"course.completed","Timestamp":"2026-03-01T09:30:00Z"}""", "Type", "Did you mean type")]
    [InlineData("""{"type":"a","user":{"id":"1","name":""},"lesson":{"id":"1","title":"T"}}""", "type", "Unknown")]
    public void A_bad_event_names_its_field(string json, string field, string word)
    {
        var fault = EventCheck.Check(new RenderedEvent("a", "1", Encoding.UTF8.GetBytes(json))).Fault;

        Assert.Equal((RejectReason.Invalid, field), (fault?.Reason, fault?.Field));
        Assert.Contains(word, fault!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_name_has_at_most_64_characters()
    {
        Assert.Null(EventCheck.Check(TypedEvent.Create("a", "1", new string('x', 64), At)).Fault);
        var fault = EventCheck.Check(TypedEvent.Create("a", "1", new string('x', 65), At)).Fault;

        Assert.Equal("type", fault?.Field);
        Assert.Matches("too long.* 65 ", fault!.Detail);
    }

    [Fact]
    public void NaN_is_a_missing_value_outside_data_and_text_inside_a_string()
    {
        const string user = """ "user":{"id":"1","name":"","email":"","custom_fields":{"a":NaN}} """;
        var parsed = Parse($"{Head},{user}" + ""","data":{"a":"NaN"}}""");

        Assert.EndsWith("""{"a":null}},"data":{"a":"NaN"}}""", parsed, StringComparison.Ordinal);
        Assert.Equal(Head.TrimEnd() + "}", Parse(Head + ""","data":NaN}"""));
    }

    [Fact]
    public void An_outbox_does_not_turn_NaN_into_null_in_a_row_with_unknown_fields()
    {
        var row = new RenderedEvent("a", "1", Encoding.UTF8.GetBytes(Head + ""","newer":1,"data":{"score":NaN}}"""));

        Assert.Contains("NaN", EventCheck.CheckOutboxRow(row).Fault?.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_row_with_NaN_that_was_once_accepted_can_be_resent()
    {
        var row = new RenderedEvent("a", "1", Encoding.UTF8.GetBytes(Head + ""","data":{"score":NaN,"b":"NaN"}}"""));

        Assert.EndsWith("""{"score":null,"b":"NaN"}}""", Parse(row.AsOnceAccepted().Payload), StringComparison.Ordinal);
    }

    [Fact]
    public void A_services_NaN_does_not_become_null()
    {
        foreach (var data in new object[] { new { A = double.NaN }, new JObject { ["a"] = double.NaN } })
        {
            var parsed = Parse(TypedEvent.Create("a", "1", "t", At, null, data).Payload);

            Assert.EndsWith("""{"a":"NaN"}}""", parsed, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(10_000, 1, 0, ", most of them in data;")]
    [InlineData(50_000, 1, 0, ", most of them in data;")]
    [InlineData(1, 70_000, 0, ", most of them in data.f0;")]
    [InlineData(1, 40_000, 40_000, " bytes;")]
    public void An_oversized_payload_blames_only_a_field_that_has_most_of_its_bytes(
        int fields, int fieldLength, int nameLength, string expected)
    {
        var data = Enumerable.Range(0, fields).ToDictionary(i => $"f{i}", _ => new string('x', fieldLength));
        var user = new User("1", new string('x', nameLength), "");

        var fault = EventCheck.Check(TypedEvent.Create("a", "1", "t", At, user, data)).Fault;

        Assert.Equal(RejectReason.TooLarge, fault?.Reason);
        Assert.Contains(expected, fault!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void All_wrong_fields_are_listed_at_once()
    {
        var created = TypedEvent.Create("a", "no id", "no type", default, new User("", "", ""), new { User = 1 });

        Assert.Matches("event_id:.* type:.* timestamp:.* user.id:.* data.user:", EventCheck.Check(created).Fault?.Detail);
    }

    [Fact]
    public void A_services_own_object_is_written_in_snake_case_without_its_ignored_properties()
    {
        var created = TypedEvent.Create("a", "1", "course.completed", At, data: new Completion());

        Assert.Equal(
            Head.TrimEnd() + ""","data":{"course_id":3,"grade":"with_distinction","by_name":{"Köln":2.50},"Ref":"r"}}""",
            Encoding.UTF8.GetString(created.Payload.Span));
        Assert.True(CanonicalPayloadScanner.IsCanonical(created.Payload));
    }

    [Fact]
    public void Json_that_a_service_already_has_stays_as_it_is()
    {
        const string json = """{"CourseId":3,"Tags":["a",{"B":true}]}""";
        var fields = new CustomFields().Add("CourseId", 3m).AddJson("Tags", """["a",{"B":true}]""");

        foreach (var data in new object[] { JsonNode.Parse(json)!, JsonElement.Parse(json), JObject.Parse(json), fields })
        {
            Assert.EndsWith($"\"data\":{json}}}", Render(data), StringComparison.Ordinal);
            Assert.EndsWith($"\"data\":{{\"inner\":{json}}}}}", Render(new { Inner = data }), StringComparison.Ordinal);
        }

        static string Render(object data) =>
            Encoding.UTF8.GetString(TypedEvent.Create("a", "1", "t", At, null, data).Payload.Span);
    }

    [Fact]
    public void Half_an_emoji_in_data_is_replaced()
    {
        var created = TypedEvent.Create("a", "1", "t", At, null, new { Title = "a\uD83C" });

        Assert.Equal("a\uFFFD", (string?)JsonNode.Parse(Parse(created.Payload))!["data"]!["title"]);
    }

    [Theory]
    [InlineData("""{"data":{"type":"inner","lesson":1},"type":"a.b"}""", "a.b")]
    [InlineData("""{"Type":"a.b","timestamp": oops""", "a.b")]
    [InlineData("""{"type":"ann@example.com"}""", "(invalid name)")]
    [InlineData("""{"type":""}""", "(invalid name)")]
    [InlineData("""{"type":"lesson.completed"}""", null)]
    [InlineData("""{"type":"a.b","lesson":{}}""", null)]
    [InlineData("""{"lesson":{},"timestamp":"","type":"lesson.started"}""", "lesson.started")]
    [InlineData("""{"type":"a.b","timestamp":"","lesson":{},"completed_at":""}""", null)]
    [InlineData("""{"data":{"text":"cut of""", "(invalid name)")]
    [InlineData("""{"data":{"score":oops},"type":"a.b"}""", "(invalid name)")]
    [InlineData("""{"data":{"user":{},"lesson":{}}}""", null)]
    [InlineData("""{"user":{"name":"cut of""", null)]
    [InlineData("""{"type":null}""", null)]
    [InlineData("not JSON", null)]
    [InlineData("""{"event_type":"a.b","timestamp":"","user":{}}""", "(invalid name)")]
    [InlineData("""{"kind":"a.b","Data":{"course":"lesson"}}""", "(invalid name)")]
    [InlineData("""{"type":null,"timestamp":""}""", "(invalid name)")]
    [InlineData("""{"event_type":"a.b","user":{}}""", null)]
    [InlineData("""{"timestamp":"","user":{},"lesson":{}}""", null)]
    [InlineData("""{"event_type":"a.b","timestamp":"","data":[{"result":{"completedAt":""}}]}""", null)]
    [InlineData("""{"data":"{\"lesson\": {}}"}""", null)]
    [InlineData("""{"data":{"user":{"name":"O"Brien"},"lesson":{}}}""", null)]
    [InlineData("""{"data":{"completed_at":"","a":NaN,"b":-Infinity},"type":"a.b"}""", "a.b")]
    public void A_bad_payload_counts_as_a_lesson_unless_it_looks_typed(string json, string? type)
    {
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode })
        {
            Assert.Equal(type, EventType.Read("a", encoding.GetBytes(json)));
            Assert.Equal(type, TypedEvent.TypeOf(new RenderedEvent("a", "1", encoding.GetBytes(json))));
        }
    }

    [Fact]
    public void The_type_of_an_oversized_payload_is_found_after_its_data() => Assert.Equal(
        "a.b",
        EventType.Read("a", Encoding.UTF8.GetBytes($$"""{"data":{"text":"{{new string('a', 300_000)}}"},"type":"a.b"}""")));

    private static string Parse(string json) => Parse(Encoding.UTF8.GetBytes(json));

    private static string Parse(ReadOnlyMemory<byte> json)
    {
        Assert.Null(LessonPayload.Parse(json, out var canonical));
        return Encoding.UTF8.GetString(canonical!);
    }

    private sealed record Completion
    {
        public int CourseId { get; init; } = 3;

        public Grade Grade { get; init; }

        public Dictionary<string, decimal> ByName { get; init; } = new() { ["Köln"] = 2.50m };

        [Newtonsoft.Json.JsonProperty("Ref")]
        public string Reference { get; init; } = "r";

        [Newtonsoft.Json.JsonIgnore]
        public string Note { get; init; } = "internal";

        [System.Text.Json.Serialization.JsonIgnore]
        public string Cost { get; init; } = "internal";
    }
}
