using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Tests.Delivery.Transformations;

public class ExpressionAdviceTests
{
    [Theory]
    [InlineData("lesson.id = '1000'", "lesson.id == '1000'")]
    [InlineData("lesson.id === '1000'", "lesson.id == '1000'")]
    [InlineData("lesson.id <> '1000'", "lesson.id != '1000'")]
    [InlineData("lesson.id !== '1'", "lesson.id != '1'")]
    [InlineData("lesson.id = 1000 AND score_percent => 80%", "lesson.id == '1000' && score_percent >= `80`")]
    [InlineData("score_percent ≥ 87.5", "score_percent >= `87.5`")]
    [InlineData("lesson.title == 'Health and Safety' or score_percent<50", "lesson.title == 'Health and Safety' || score_percent<`50`")]
    [InlineData("lesson.id == '1' & user.id == '2'", "lesson.id == '1' && user.id == '2'")]
    [InlineData("lesson.id == ‘1000’", "lesson.id == '1000'")]
    [InlineData("lesson.title == “Safety”", "lesson.title == 'Safety'")]
    [InlineData("user.custom_fields.“Cost Center” == ‘A’", "user.custom_fields.\"Cost Center\" == 'A'")]
    [InlineData("user.custom_fields.Cost Center == 'A'", "user.custom_fields.\"Cost Center\" == 'A'")]
    [InlineData("user.custom_fields['Cost Center'] == 'A'", "user.custom_fields.\"Cost Center\" == 'A'")]
    [InlineData("user.custom_fields.'Cost Center' == 'A'", "user.custom_fields.\"Cost Center\" == 'A'")]
    [InlineData("user.custom_fields.Département == 'A'", "user.custom_fields.\"Département\" == 'A'")]
    [InlineData("user.custom_fields.部署 == '営業'", "user.custom_fields.\"部署\" == '営業'")]
    [InlineData("user.custom_fields.cost-center == '4711'", "user.custom_fields.\"cost-center\" == '4711'")]
    [InlineData("user.custom_fields.level-2 == 'A'", "user.custom_fields.\"level-2\" == 'A'")]
    [InlineData("user.custom_fields.2fa == `true`", "user.custom_fields.\"2fa\" == `true`")]
    [InlineData("user.custom_fields.active and score > `0.5`", "user.custom_fields.active && score > `0.5`")]
    [InlineData("lesson.id in (1000, 1001)", "contains(['1000', '1001'], lesson.id)")]
    [InlineData("lesson.id not in ['1', '2']", "!contains(['1', '2'], lesson.id)")]
    [InlineData("contains([1000, 1001], lesson.id)", "contains(['1000', '1001'], lesson.id)")]
    [InlineData("not contains(lesson.title, 'Test')", "!contains(lesson.title, 'Test')")]
    [InlineData("not(lesson.id == '1')", "!(lesson.id == '1')")]
    [InlineData("via_path_id is not null", "via_path_id != `null`")]
    [InlineData("lesson.title == `Safety`", "lesson.title == 'Safety'")]
    [InlineData("lesson.title == Fire Safety", "lesson.title == 'Fire Safety'")]
    [InlineData("user.email == ann@example.com", "user.email == 'ann@example.com'")]
    [InlineData("user.custom_fields.City == München", "user.custom_fields.City == 'München'")]
    [InlineData("completed_at >= 2026-01-01", "completed_at >= '2026-01-01'")]
    [InlineData("lesson.id\u00a0== '1'", "lesson.id == '1'")]
    [InlineData("user.custom_fields.tags[0] = 'a'", "user.custom_fields.tags[0] == 'a'")]
    [InlineData("(score_percent || 0) >= 80", "(score_percent || `0`) >= `80`")]
    public void Syntax_error_comes_with_the_corrected_filter(string typed, string corrected) =>
        Assert.EndsWith($" Try: {corrected}", ExpressionAdvice.For(typed, isFilter: true), StringComparison.Ordinal);

    [Theory]
    [InlineData("lesson_id == '1000'", "lesson.id?")]
    [InlineData("lessonId == '1000'", "lesson.id?")]
    [InlineData("Lesson.id == '1000'", "lesson?")]
    [InlineData("lesson.ID == '1'", "lesson.id?")]
    [InlineData("lesson.titel == 'A'", "lesson.title?")]
    [InlineData("leson.id == '1'", "lesson?")]
    [InlineData("email == 'a@example.com'", "user.email?")]
    [InlineData("user.mail == 'a'", "user.email?")]
    [InlineData("custom_fields.Department == 'Sales'", "user.custom_fields?")]
    [InlineData("user.customFields.Department == 'Sales'", "user.custom_fields?")]
    [InlineData("user.Department == 'Sales'", "user.custom_fields")]
    [InlineData("Department == 'Sales'", "user.custom_fields")]
    [InlineData("score-percent >= `80`", "score_percent?")]
    [InlineData("score_percentage >= `80`", "score_percent?")]
    [InlineData("score_percent >= retake_score", "lesson.retake_score?")]
    [InlineData("lesson.score >= `0.8`", "score?")]
    [InlineData("\"lesson.id\" == '1000'", "lesson.id?")]
    [InlineData("\"lesson.id == '1'\"", "Remove those")]
    [InlineData("lesson.name == 'A'", "title")]
    [InlineData("payload.lesson.id == '1'", "no field payload")]
    [InlineData("lesson.title.length > `3`", "is text")]
    [InlineData("starts_with(user.mail, 'a')", "user.email?")]
    [InlineData("user.custom_fields.Department == Sales", "'Sales'")]
    [InlineData("Sales == user.custom_fields.Department", "'Sales'")]
    [InlineData("lesson.title == Fire-Safety", "'Fire-Safety'")]
    [InlineData("lesson.id == \"1000\"", "Double quotes")]
    [InlineData("contains([\"1000\", \"1001\"], lesson.id)", "'1000'")]
    [InlineData("contains(lesson.title, Safety)", "'Safety'")]
    [InlineData("user.custom_fields.active == true", "`true`")]
    [InlineData("user.custom_fields.active != False", "`false`")]
    [InlineData("lesson.id == `1000`", "'1000'")]
    [InlineData("`1000` == lesson.id", "'1000'")]
    [InlineData("contains(`[1000, 1001]`, lesson.id)", "'1000'")]
    [InlineData("score_percent == '100'", "`100`")]
    [InlineData("score_percent >= '75%'", "`75`")]
    [InlineData("(score_percent || `0`) >= '75'", "`75`")]
    [InlineData("lesson == '1000'", "lesson.id")]
    [InlineData("user.custom_fields == 'Sales'", "its fields")]
    [InlineData("lesson.id == ['1', '2']", "contains(")]
    [InlineData("contains(lesson.id, ['1', '2'])", "contains(")]
    [InlineData("via_path_id == `true`", "!= `null`")]
    [InlineData("completed_at > `2026`", "date")]
    [InlineData("is_test() == 'false'", "`false`")]
    [InlineData("length(user.name) == '3'", "`3`")]
    [InlineData("lesson.id == '1000' | lesson.id == '1001'", "||")]
    [InlineData("!lesson.id == '2000'", "!=")]
    [InlineData("`50` < score_percent < `80`", "&&")]
    [InlineData("'lesson.id' == '1000'", "without quotes: lesson.id")]
    [InlineData("contains('lesson.title', 'Safety')", "without quotes")]
    [InlineData("contains('Safety', lesson.title)", "contains(lesson.title, 'Safety')")]
    [InlineData("lesson.id == '1000' || '1001'", "contains(")]
    [InlineData("lesson.id == ('1000' || '1001')", "contains(")]
    [InlineData("lesson.id == '1' && score > `0.5` && lesson.id == '2'", "never true")]
    [InlineData("lesson.id != '1' || lesson.id != '2'", "always true")]
    [InlineData("score >= `80`", "score_percent")]
    [InlineData("(score || `0`) >= `80`", "score_percent")]
    [InlineData("score >= lesson.retake_score", "score_percent")]
    [InlineData("lesson.retake_score <= score", "score_percent")]
    [InlineData("completed_at >= '01/31/2026'", "timestamp")]
    [InlineData("completed_at == '2026-01-31'", "starts_with")]
    [InlineData("user.email == '*@example.com'", "wildcards")]
    [InlineData("[?score_percent > `80`]", "not a list")]
    [InlineData("user.custom_fields[0] == 'A'", "not a list")]
    [InlineData("lesson.title contains 'Safety'", "contains(lesson.title")]
    [InlineData("lesson.title.startsWith('A')", "starts_with")]
    [InlineData("lesson.title LIKE '%A%'", "contains(")]
    [InlineData("not lesson.id == '1'", "!(")]
    [InlineData("lesson.id == '1000", "closing quote")]
    [InlineData("user.name == 'O'Brien'", "apostrophe")]
    [InlineData("lesson_id = '1'", "lesson.id?")]
    public void Filter_that_cannot_mean_what_it_says_gets_a_correction(string typed, string correction) =>
        Assert.Contains(correction, ExpressionAdvice.For(typed, isFilter: true), StringComparison.Ordinal);

    [Theory]
    [InlineData("lesson.id == '2000'")]
    [InlineData("score_percent != null")]
    [InlineData("score_percent == `null`")]
    [InlineData("score_percent >= lesson.retake_score")]
    [InlineData("score >= `0.8`")]
    [InlineData("score * `100` >= lesson.retake_score")]
    [InlineData("score_percent-lesson.retake_score > `5`")]
    [InlineData("score_percent-score > `5`")]
    [InlineData("(score_percent || `101`) == `101`")]
    [InlineData("(score_percent || `-1`) < `0`")]
    [InlineData("score_percent >= `50` && score_percent < `80`")]
    [InlineData("score_percent >= `80` && score_percent <= `80`")]
    [InlineData("score_percent < `50` || score_percent > `90`")]
    [InlineData("lesson.id == '1' || lesson.id == '2'")]
    [InlineData("lesson.id != '1' && lesson.id != '2'")]
    [InlineData("(lesson.id == '1' || lesson.id == '2') && lesson.id != '1'")]
    [InlineData("(lesson.id != '1' && score > `0.5`) || lesson.id != '2'")]
    [InlineData("!(lesson.id == '1') && lesson.id == '2'")]
    [InlineData("!via_path_id")]
    [InlineData("via_path_id && score_percent > `80`")]
    [InlineData("user.custom_fields.active")]
    [InlineData("user.custom_fields.active == `true`")]
    [InlineData("user.custom_fields.a.b[0].c > `3`")]
    [InlineData("user.custom_fields.a-user.custom_fields.b > `0`")]
    [InlineData("user.custom_fields.\"cost-center\" == '4711'")]
    [InlineData("user.custom_fields.Grade == 'A*'")]
    [InlineData("user.custom_fields.Manager == user.email")]
    [InlineData("user.custom_fields == `{}`")]
    [InlineData("\"lesson\".\"id\" == '1'")]
    [InlineData("contains(user.custom_fields.tags || `[]`, 'a')")]
    [InlineData("contains(keys(user.custom_fields || `{}`), 'Team')")]
    [InlineData("contains(user.custom_fields.*, 'Sales')")]
    [InlineData("length(user.custom_fields.roles[?name == 'Admin' && level > `2`]) > `0`")]
    [InlineData("user.custom_fields.roles[*].length(@) == `[1]`")]
    [InlineData("max_by(user.custom_fields.tries, &points).points > `3`")]
    [InlineData("contains(['1000', '1001'], lesson.id)")]
    [InlineData("contains([lesson.id, via_path_id], '20')")]
    [InlineData("contains('1000,1001', lesson.id)")]
    [InlineData("contains(`[80, 100]`, score_percent)")]
    [InlineData("contains(`[]`, lesson.id)")]
    [InlineData("to_number(lesson.id) > `999`")]
    [InlineData("to_string(score_percent) == '100'")]
    [InlineData("lesson.title == 'a = b and user.custom_fields.c-d'")]
    [InlineData("lesson.title == 'It’s 100%'")]
    [InlineData("lesson.title[:4] == 'Fire'")]
    [InlineData("user.email != null && ends_with(lower(user.email), '@example.com')")]
    [InlineData("user.email != ''")]
    [InlineData("starts_with(user.ext_uid || '', 'A')")]
    [InlineData("(assigned_at || '') == ''")]
    [InlineData("completed_at >= '2026-01-01' && completed_at < '2026-02-01T00:00:00Z'")]
    [InlineData("completed_at > assigned_at")]
    [InlineData("lesson | id == '1'")]
    [InlineData("{a: lesson.id} | a == '1'")]
    [InlineData("(score > `0.5`) | !@")]
    [InlineData("type(score) == 'number'")]
    [InlineData("is_test() == `false`")]
    [InlineData("`false`")]
    [InlineData("not_null(score_percent, `0`) >= `80`")]
    public void Correct_filter_gets_no_advice(string filter)
    {
        TransformationExpression.Parse(filter);
        Assert.Null(ExpressionAdvice.For(filter, isFilter: true));
    }

    [Fact]
    public void The_longest_unclosed_text_gets_advice() => Assert.Contains(
        "closing quote", ExpressionAdvice.For("'" + string.Concat(Enumerable.Repeat(@"\'", 2_000)) + "\\", isFilter: true), StringComparison.Ordinal);

    [Fact]
    public void Advice_names_only_the_mistake_that_was_made() => Assert.DoesNotContain(
        "backticks", ExpressionAdvice.For("lesson.id = '1' && score > `0.5`", isFilter: true), StringComparison.Ordinal);

    [Theory]
    [InlineData("{id: user.id, course: lesson.titel}", "lesson.title?")]
    [InlineData("user.{id: id, mail: e_mail}", "user.email?")]
    [InlineData("{source: \"academy\"}", "'academy'")]
    [InlineData("{passed: true}", "`true`")]
    [InlineData("{code: user.name[:1] + lesson.title[:3]}", "join(")]
    [InlineData("{rest: user.name[3:9999999999]}", "[3:999999999]")]
    [InlineData("{next: lesson.id * `2`}", "to_number(")]
    [InlineData("{duration: completed_at - started_at}", "Dates")]
    [InlineData("{first name: user.name}", "Try: {\"first name\": user.name}")]
    [InlineData("{'id': user.id, größe: 1}", "Try: {\"id\": user.id, \"größe\": `1`}")]
    public void Transformation_gets_the_same_advice(string typed, string correction) =>
        Assert.Contains(correction, ExpressionAdvice.For(typed, isFilter: false), StringComparison.Ordinal);

    [Theory]
    [InlineData("{result: score_percent >= `80` && 'passed' || 'failed', note: null}")]
    [InlineData("merge(@, {source: 'academy'})")]
    [InlineData("{tags: map(&{name: name}, user.custom_fields.tags || `[]`), fields: user.custom_fields.*}")]
    [InlineData("[{id: user.id}][0].id")]
    [InlineData("[user.name[:2147483647], `9999999999`, '9999999999']")]
    public void Correct_transformation_gets_no_advice(string transformation)
    {
        TransformationExpression.Parse(transformation);
        Assert.Null(ExpressionAdvice.For(transformation, isFilter: false));
    }

    [Fact]
    public void The_schema_has_the_type_of_every_field_of_the_sample() => Assert.All(Shape.Event.Descendants, field =>
    {
        var type = field.Kind == ValueKind.Text ? "string" : field.Kind.ToString().ToLowerInvariant();
        Assert.True(PayloadFilter.Evaluate($"type({field.Name}) == '{type}'", SampleLesson.Payload).Value, field.Name);
    });

    [Theory]
    [InlineData("-score < `0`", true)]
    [InlineData("score - -score > `0`", true)]
    [InlineData("{penalty: -score, bonus: +score}", false)]
    public void A_field_with_a_sign_gets_no_advice(string expression, bool isFilter)
    {
        Assert.NotNull(TransformationExpression.Parse(expression));
        Assert.Null(ExpressionAdvice.For(expression, isFilter));
    }

    [Fact]
    public void Any_text_gets_advice_or_none_but_never_an_exception()
    {
        string[] parts =
        [
            "lesson.id", "score", "user", "user.custom_fields.a", "completed_at", "x", "null", "@", "'a'", "''", "`1`", "`1e999`",
            "`[1, null]`", "`{}`", "`true`", "['a', x]", "{a: score}", "lower(x)", "contains(score, `1`)", "*", "[?@]", "7", "é",
            "-score", "+x", "(score)", "[0]", "[1:]", "[]", "[*]", "sort_by(x, &-score)",
        ];
        string[] joints = [" == ", " != ", " < ", " && ", " || ", " | ", ".", "-", " ", "", " == !", " = ", "'", "“", " * "];
        var random = Generators.CreateRandom(1);
        Assert.All(Enumerable.Range(0, 2_000), _ =>
        {
            var text = random.GetItems(parts, random.Next(2, 5)).Aggregate((a, b) => a + random.GetItems(joints, 1)[0] + b);
            Assert.NotEqual("", ExpressionAdvice.For(text, isFilter: true));
        });
    }

    [Theory]
    [InlineData("'a'", "not_null(@,@)", "@", false)]
    [InlineData("user.name", "(@ || @)", "@", false)]
    [InlineData("lesson.id == '1'", "(@ && @)", "@", true)]
    [InlineData("@", "{a:@,b:@}", "x", true)]
    public async Task A_pipe_that_repeats_its_input_is_checked_with_bounded_work(
        string start, string step, string end, bool isIncomplete)
    {
        var filter = string.Join(" | ", [start, .. Enumerable.Repeat(step, 50), end]);

        var advice = await BoundedWork.RunAsync(step, maxMegabytes: 20, () => ExpressionAdvice.For(filter, isFilter: true));

        Assert.Equal(isIncomplete, advice?.Contains("not check everything", StringComparison.Ordinal) == true);
    }

    [Fact]
    public void The_longest_chain_of_alternatives_is_checked_completely() => Assert.Null(ExpressionAdvice.For(
        string.Join(" || ", Enumerable.Range(0, 62).Select(id => $"lesson.id == '{id}'")), isFilter: true));
}
