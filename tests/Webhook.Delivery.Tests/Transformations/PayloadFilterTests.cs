using System.Text.Json;
using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Tests.Delivery.Transformations;

public class PayloadFilterTests
{
    [Theory]
    [InlineData("score_percent >= `90`", true)]
    [InlineData("contains(['7', '8'], lesson.id)", true)]
    [InlineData("event_id() != 'event-1' || is_test()", true)]
    [InlineData("score_percent >= lesson.retake_score", false)]
    [InlineData("user.custom_fields.Level > `3`", false)]
    [InlineData("length(missing) > `0`", false)]
    [InlineData("''", false)]
    [InlineData("`[]`", false)]
    [InlineData("score_percent >=", false)]
    public void Only_false_leaves_an_event_out(string expression, bool leavesOut) =>
        Assert.Equal(leavesOut, PayloadFilter.Evaluate(expression, SampleLesson.Payload, "event-1").LeavesOut);

    [Theory]
    [InlineData("`true`", FilterOutcome.Passed)]
    [InlineData("`false`", FilterOutcome.LeftOut)]
    [InlineData("`null`", FilterOutcome.Undecided)]
    [InlineData("`1`", FilterOutcome.Failed)]
    public void Only_true_is_a_pass(string expression, FilterOutcome outcome) =>
        Assert.Equal(outcome, PayloadFilter.Evaluate(expression, SampleLesson.Payload).Outcome);

    [Fact]
    public void The_guide_for_receivers_shows_conditions_that_work() => Assert.All(
        GuideText.Section("Write a condition").Code.SelectMany(block => block.Split('\n', StringSplitOptions.RemoveEmptyEntries)),
        condition => Assert.NotNull(PayloadFilter.Evaluate(condition, SampleLesson.Payload).Value));

    [Theory]
    [InlineData("avg([`80`, `90`]) == `85`")]
    [InlineData("!(avg([`80`, `90`]) != lesson.retake_score)")]
    [InlineData("contains(`[85]`, avg([`80`, `90`]))")]
    [InlineData("{a: [score * `8`]} == `{\"a\": [7]}`")]
    [InlineData("avg([`80`, `91`]) != `85`")]
    [InlineData("`9007199254740993` != `9007199254740992`")]
    public void Numbers_compare_by_value(string expression) =>
        Assert.True(PayloadFilter.Evaluate(expression, SampleLesson.Payload).Value);

    [Theory]
    [InlineData(19_000, FilterOutcome.LeftOut)]
    [InlineData(21_000, FilterOutcome.Failed)]
    public void A_text_function_exhausts_the_budget_on_a_field_of_about_20_KB(int length, FilterOutcome outcome)
    {
        var payload = System.Text.Encoding.UTF8.GetBytes($$"""{"notes":"{{new string('a', length)}}"}""");
        Assert.Equal(outcome, PayloadFilter.Evaluate("lower(notes) == 'x'", payload).Outcome);
    }

    [Fact]
    public void The_object_wildcard_keeps_nulls() =>
        Assert.True(PayloadFilter.Evaluate("length(*) == `2`", """{"a":null,"b":1}"""u8.ToArray()).Value);

    [Fact]
    public void An_unscored_lesson_is_neither_passed_nor_failed() =>
        Assert.Equal(default, PayloadFilter.Evaluate("score_percent >= lesson.retake_score", SampleLesson.Shortest));

    [Fact]
    public void Too_many_alternatives_are_rejected_with_advice_that_works()
    {
        var ids = Enumerable.Range(1000, 500).Select(id => $"'{id}'").ToList();

        Assert.True(Evaluate(Alternatives(62)).Value);
        Assert.Contains("contains([", Evaluate(Alternatives(63)).Error, StringComparison.Ordinal);
        Assert.Equal(new FilterResult(true), Evaluate($"contains([{string.Join(", ", ids)}], lesson.id)"));

        string Alternatives(int count) => string.Join(" || ", ids.Take(count).Select(id => $"lesson.id == {id}"));

        static FilterResult Evaluate(string filter) => PayloadFilter.Evaluate(filter, SampleLesson.Payload);
    }

    [Fact]
    public void A_filter_may_do_less_work_than_a_transformation()
    {
        var expression = $"{string.Join('|', Enumerable.Repeat("[@,@]", 8))} | length(@) == `0`";
        Assert.Null(PayloadTransformer.Transform(expression, SampleLesson.Payload).Error);
        Assert.Contains("expensive", PayloadFilter.Evaluate(expression, SampleLesson.Payload).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void The_longest_list_of_lessons_works_for_the_largest_event()
    {
        var expression = $"contains(`{JsonSerializer.Serialize(Enumerable.Range(0, 690).Select(id => $"{id}"))}`, lesson.id)";
        Assert.InRange(expression.Length, 4_000, SettingsRules.MaxTransformationLength);
        Assert.Equal(new FilterResult(false), PayloadFilter.Evaluate(expression, SampleLesson.Large));
    }
}
