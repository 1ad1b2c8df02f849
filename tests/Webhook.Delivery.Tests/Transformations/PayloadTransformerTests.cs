using System.Text;
using System.Text.Json.Nodes;
using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Tests.Delivery.Transformations;

// The greedy expressions must not run while AbusiveEndpointTests measures the allocations of the whole process.
[Collection("Allocations")]
public class PayloadTransformerTests
{
    /// <summary>Values that a detour over floating point numbers, dates or escapes would change.</summary>
    private const string Exact =
        """{"a":{"price":2.50,"big":12345678901234567890.10,"tiny":1e-7,"at":"2015-04-28T14:36:22.1234567Z","name":"Zoë \"Z\" <b>","none":null,"yes":true},"scores":[3,85.0,10],"people":[{"n":"x","age":30},{"n":"y","age":5}]}""";

    [Theory]
    [InlineData("{id: user.id, points: score_percent, at: completed_at}", """{"id":"1","points":87.5,"at":"2015-04-28T14:36:24.839Z"}""")]
    [InlineData("{field: user.custom_fields.\"Custom Field Name\"}", """{"field":"Custom Field Value é"}""")]
    [InlineData("[user.name, lesson.title]", """["Sample Sampleson","A Sample Lesson"]""")]
    [InlineData("user.missing || user.email", "\"sample@example.com\"")]
    [InlineData("[event_id(), is_test()]", """["test-1",true]""")]
    [InlineData("{passed: score_percent >= `50`, kind: 'lesson', version: `2`}", """{"passed":true,"kind":"lesson","version":2}""")]
    public void It_selects_and_renames(string expression, string expected) =>
        Assert.Equal(expected, TextOf(PayloadTransformer.Transform(expression, SampleLesson.Payload)));

    [Fact]
    public void The_guide_for_receivers_shows_an_expression_with_its_result()
    {
        var example = GuideText.Section("Transform the payload").Code;
        Assert.Equal(example[1].Trim(), TextOf(PayloadTransformer.Transform(example[0].Trim(), SampleLesson.Payload)));
    }

    /// <summary>Slack reads no markup in a <c>plain_text</c> object, and Teams reads none in a <c>TextRun</c>.</summary>
    [Theory]
    [InlineData(0, "plain_text", "$.blocks[0].text")]
    [InlineData(1, "TextRun", "$.attachments[0].content.body[0].inlines[0]")]
    public void The_chat_recipes_put_names_and_titles_only_into_plain_text(int recipe, string type, string path)
    {
        var expression = GuideText.Section("Post a chat message").Code[recipe].Trim();

        var message = JsonNode.Parse(TextOf(PayloadTransformer.Transform(expression, SampleLesson.Payload)));

        var text = Assert.Single(ValuesIn(message), value => value.ToString().Contains("Sample", StringComparison.Ordinal));
        Assert.Equal("Sample Sampleson completed A Sample Lesson", (string?)text);
        Assert.Equal((type, path), ((string?)text.Parent!["type"], text.Parent.GetPath()));

        static IEnumerable<JsonNode> ValuesIn(JsonNode? node) => node switch
        {
            JsonObject fields => fields.SelectMany(field => ValuesIn(field.Value)),
            JsonArray items => items.SelectMany(ValuesIn),
            null => [],
            _ => [node],
        };
    }

    [Theory]
    [InlineData("@", Exact)]
    [InlineData("{p: a.price, b: a.big, t: a.tiny}", """{"p":2.50,"b":12345678901234567890.10,"t":1e-7}""")]
    [InlineData("{at: a.at, name: a.name, none: a.none}", """{"at":"2015-04-28T14:36:22.1234567Z","name":"Zoë \"Z\" <b>","none":null}""")]
    [InlineData("{text: to_string(a.price), number: to_number('1.50')}", """{"text":"2.50","number":1.50}""")]
    [InlineData(
        "{sorted: sort(scores), top: max(scores), all: people[?age > `10`].n, equal: scores[?@ == `85`]}",
        """{"sorted":[3,10,85.0],"top":85.0,"all":["x"],"equal":[85.0]}""")]
    [InlineData(
        "[people[*].age, people[*].none, people[].{n: n}, [a][*].none, people[-1].n, scores[::-1], keys(people[0])]",
        """[[30,5],[],[{"n":"x"},{"n":"y"}],[],"y",[10,85.0,3],["n","age"]]""")]
    [InlineData(
        "[sort([`3`, `2.50`, `12345678901`]), [min([`3`, `2.50`]), max(people[].n)], sort_by(people, &age)[].n, [max_by(people, &age).n, min_by(people, &n).n], max(`[]`)]",
        """[[2.50,3,12345678901],[2.50,"y"],["y","x"],["x","x"],null]""")]
    [InlineData("merge(a, {price: `3.10`}).price", "3.10")]
    [InlineData("{x: a, y: {price: `1`}, z: `{}`}.*.price", "[2.50,1]")]
    public void Numbers_dates_and_texts_stay_as_they_were_written(string expression, string expected) =>
        Assert.Equal(expected, TextOf(PayloadTransformer.Transform(expression, Encoding.UTF8.GetBytes(Exact))));

    [Theory]
    [InlineData("[a.none >= a.none, a.none <= missing, a.name > missing, missing < a.name, a.price > missing]", "[null,null,null,null,null]")]
    [InlineData("[a.price > `2`, a.at < '2016', a.none == missing, people[*].age > `1`, people[?missing >= missing]]", "[true,true,true,null,[]]")]
    public void Ordering_null_gives_null(string expression, string expected) =>
        Assert.Equal(expected, TextOf(PayloadTransformer.Transform(expression, Encoding.UTF8.GetBytes(Exact))));

    [Theory]
    [InlineData("merge(@, {scores: scores}).scores", "[3,85.0,10]")]
    [InlineData("merge({x: {list: scores}}, {x: {list: [a.price]}})", """{"x":{"list":[2.50]}}""")]
    [InlineData("merge({x: {id: `1`, email: 'e'}}, {x: {id: `2`}})", """{"x":{"id":2,"email":"e"}}""")]
    [InlineData("merge({email: 'e'}, {email: `null`})", """{"email":"e"}""")]
    [InlineData("[merge(@, {scores: `[]`}).scores, scores]", "[[],[3,85.0,10]]")]
    public void Merge_replaces_arrays_and_merges_nested_objects(string expression, string expected) =>
        Assert.Equal(expected, TextOf(PayloadTransformer.Transform(expression, Encoding.UTF8.GetBytes(Exact))));

    [Theory]
    [InlineData("score_percent >= lesson.retake_score && @ || null", true)]
    [InlineData("lesson.id != '7' && @ || `null` | {id: user.id}", true)]
    [InlineData("(score_percent > `50` && {id: user.id})", true)]
    [InlineData("[@][?score_percent > `50`] | [0]", true)]
    [InlineData("score_percent > `50`", true)]
    [InlineData("score_percent > `50` && {passed: user.id} || {failed: user.id}", false)]
    [InlineData("{id: user.id, passed: score_percent > `50` && 'yes' || null}", false)]
    [InlineData("merge(@, {passed: score_percent > `50`})", false)]
    [InlineData("score_percent >", false)]
    [InlineData("items(lesson)[?[1] != `null`] | from_items(@)", false)]
    [InlineData("items(lesson) | [?[1] != `null`] | [*][0] | {names: @}", false)]
    [InlineData("[@][?score_percent > `50`] | [0] | {id: user.id}", true)]
    [InlineData("score_percent > `50` && @ | merge(@, {passed: `true`})", true)]
    public void A_transformation_that_acts_as_a_filter_is_recognized(string expression, bool expected) =>
        Assert.Equal(expected, PayloadTransformer.ActsAsFilter(expression));

    [Fact]
    public void The_recipe_in_the_guide_leaves_out_personal_data()
    {
        var body = TextOf(PayloadTransformer.Transform(GuideText.Section("Leave out personal data").Code[0].Trim(), SampleLesson.Payload));
        Assert.DoesNotMatch("Sampleson|sample@|Custom Field|report_card", body);
        Assert.Contains("87.5", body, StringComparison.Ordinal);
    }

    [Fact]
    public void Receivers_that_see_no_headers_get_the_id_and_whether_it_is_a_test()
    {
        const string expression = "{id: event_id(), learner: user.id, test: is_test()}";
        Assert.Equal("""{"id":"event-7","learner":"1","test":false}""", TextOf(PayloadTransformer.Transform(expression, SampleLesson.Payload, "event-7")));
        Assert.Equal(
            """{"id":"test-8","learner":"1","test":true}""",
            TextOf(PayloadTransformer.Transform(expression, SampleLesson.Payload, "test-8", isTest: true)));
    }

    [Fact]
    public void Each_event_has_a_UUID_that_others_can_compute()
    {
        // By Python: uuid.uuid5(uuid.UUID("e1686c14-e60e-41ee-bc11-9567f314c9c4"), "customer-1/event-7")
        Assert.Equal(
            "\"c5c5c7df-fe15-5de8-b3a6-cbb8909fa29b\"",
            TextOf(PayloadTransformer.Transform("event_uuid()", SampleLesson.Payload, "event-7", subscriptionId: "customer-1")));
        Assert.NotEqual(EventUuid.Create("customer-1", "event-7"), EventUuid.Create("customer-2", "event-7"));
    }

    [Fact]
    public void Group_by_collects_the_items_of_each_text_key_in_order_and_skips_items_without_a_key() => Assert.Equal(
        """{"b":[{"k":"b","n":1},{"k":"b","n":4}],"a":[{"k":"a","n":2}]}""",
        TextOf(PayloadTransformer.Transform(
            "group_by(items, &k)", """{"items":[{"k":"b","n":1},{"k":"a","n":2},{"n":3},{"k":"b","n":4}]}"""u8.ToArray())));

    [Theory]
    [InlineData("group_by(people, &teacher)")]
    [InlineData("from_items([[email, 'learner'], [email, 'manager']])")]
    public void Only_the_preview_error_can_quote_the_payload(string expression)
    {
        var result = PayloadTransformer.Transform(expression, """{"email":"zora@example.com","people":[{"teacher":{"name":"zora"}}]}"""u8.ToArray());
        Assert.NotNull(result.Error);
        Assert.DoesNotContain("zora", result.Error, StringComparison.Ordinal);
        Assert.Contains("zora", result.PreviewError, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{id: user.id", 13, "Unexpected end")]
    [InlineData("{id user.id}", 5, "Unexpected “")]
    [InlineData("user.id)", 8, "Unexpected “")]
    [InlineData("{a: `{`}", 5, "Unexpected “")]
    [InlineData("{a: uppercase(user.name)}", 5, "Unknown function uppercase")]
    [InlineData("{a: length()}", 5, "argument")]
    [InlineData("length(score_percent)", null, "length")]
    [InlineData("{a: $.user}", 5, "not supported")]
    [InlineData("{a: user.id, a: user.name}", 2, "Duplicate key a")]
    [InlineData("user.identity", null, "selects nothing")]
    [InlineData("", null, "")]
    public void What_is_wrong_is_said_with_its_place(string expression, int? position, string text)
    {
        var result = PayloadTransformer.Transform(expression, SampleLesson.Payload);
        Assert.NotNull(result.Error);
        Assert.Contains(text, result.PreviewError, StringComparison.Ordinal);
        Assert.Equal(position, result.Position);
        Assert.True(result.Body.IsEmpty);
    }

    public static TheoryData<string> Greedy()
    {
        return
        [
            string.Join('|', Enumerable.Repeat("[@,@]", 600)),
            $"{new string('[', 1_000)}@{new string(']', 1_000)}",
            $"{{a: {new string('[', 2_000)}",
            $"{new string('!', 4_000)}@",
            string.Join('|', Enumerable.Repeat("to_string([@,@])", 200)),
            string.Join('|', Enumerable.Repeat("[to_string(@),to_string(@),to_string(@)]|join(to_string(@),@)", 60)),
        ];
    }

    [Theory]
    [MemberData(nameof(Greedy))]
    public void Too_much_work_is_rejected_within_bounded_allocations(string expression)
    {
        Assert.InRange(expression.Length, 0, SettingsRules.MaxTransformationLength);
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.NotNull(PayloadTransformer.Transform(expression, SampleLesson.Payload).Error);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1L << 30);
    }

    [Fact]
    public void A_result_has_at_most_64_KiB()
    {
        var payload = Encoding.UTF8.GetBytes($$"""{"text":"{{new string('x', 40_000)}}"}""");
        Assert.Contains("65536", PayloadTransformer.Transform("[text, text]", payload).Error, StringComparison.Ordinal);
        Assert.Null(PayloadTransformer.Transform("[text]", payload).Error);
    }

    [Fact]
    public async Task Events_that_are_transformed_in_parallel_keep_their_own_ids()
    {
        // The list gives other threads time to interfere before the ids are read.
        var expression = $"[{string.Join(',', Enumerable.Repeat("user", 100))}] && [event_id(), event_uuid()]";
        using var start = new Barrier(4);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(
            thread => Task.Factory.StartNew(() => TransformMany(thread), TaskCreationOptions.LongRunning)));

        void TransformMany(int thread)
        {
            start.SignalAndWait();
            foreach (var id in Enumerable.Range(0, 200).Select(i => $"event-{thread}-{i}"))
            {
                Assert.Equal(
                    $"""["{id}","{EventUuid.Create("", id)}"]""",
                    TextOf(PayloadTransformer.Transform(expression, SampleLesson.Payload, id)));
            }
        }
    }

    [Theory]
    [InlineData("abs(`-3000000000`)", "3000000000")]
    [InlineData("abs(`-2147483648`)", "2147483648")]
    [InlineData("abs(`-9007199254740993`)", "9007199254740993")]
    [InlineData("abs(`-9223372036854775808`)", "9.223372036854776E+18")]
    public void Abs_takes_any_integer(string expression, string expected) =>
        Assert.Equal(expected, TextOf(PayloadTransformer.Transform(expression, SampleLesson.Payload)));

    [Theory]
    [InlineData("'abcdef'[-99::2]", "\"bdf\"")]
    [InlineData("'abcdef'[98::-2]", "\"eca\"")]
    [InlineData("[length('a👩🏽b'), 'a👩🏽b'[2:], reverse('a👩🏽b') == 'b👩a']", """[3,"b",true]""")]
    [InlineData("[(people[*].n)[0], people[*].n | [0]]", """[[],"x"]""")]
    [InlineData("[`9000000000` // `2`, floor(`9000000000` / `2`)]", "[2147483647,4500000000]")]
    public void Stored_expressions_keep_results_that_differ_from_the_specification(string expression, string expected) =>
        Assert.Equal(expected, TextOf(PayloadTransformer.Transform(expression, Encoding.UTF8.GetBytes(Exact))));

    private static string TextOf(TransformedPayload result)
    {
        Assert.True(result.Error is null, $"{result.Position}: {result.Error}");
        return Encoding.UTF8.GetString(result.Body.Span);
    }
}
