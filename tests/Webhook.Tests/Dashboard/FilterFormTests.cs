using System.Text.Json;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Delivery.Transformations;

namespace Webhook.Tests.Dashboard;

public sealed class FilterFormTests
{
    [Theory]
    [InlineData(null, "All")]
    [InlineData("score_percent >= lesson.retake_score", "Passed")]
    [InlineData("score_percent >= `72.5`", "MinimumScore")]
    [InlineData("""contains(`["7","a b"]`, lesson.id)""", "Lessons")]
    [InlineData("""contains(`["a,b"]`, lesson.id)""", "Lessons")]
    [InlineData("""contains(`["a\rb"]`, lesson.id)""", "Expression")]
    [InlineData("contains(`[null]`, lesson.id)", "Expression")]
    [InlineData("contains(`[7]`, lesson.id)", "Expression")]
    [InlineData("score_percent >= `80` && score_percent <= `90`", "Expression")]
    public void Opening_and_saving_never_changes_a_filter(string? expression, string kind)
    {
        var form = FilterForm.Parse(expression);
        Assert.Equal((kind, expression ?? ""), (form.Kind.ToString(), form.Expression));
    }

    [Theory]
    [InlineData("type != 'lesson.completed' || score_percent >= `80`", "lesson.completed", "MinimumScore")]
    [InlineData("type != 'lesson.completed' || score_percent >= `80`", "course.completed", "All")]
    [InlineData("type != 'lesson.completed' || score_percent >= `80`", null, "Expression")]
    [InlineData("type != 'lesson.completed' || score_percent >= `80` && user.id == '7'", "lesson.completed", "Expression")]
    [InlineData("score_percent >= `80`", "course.completed", "Expression")]
    public void A_preset_is_recognized_by_what_it_does_for_the_type(string expression, string? label, string kind) =>
        Assert.Equal(kind, FilterForm.Parse(expression, label).Kind.ToString());

    [Theory]
    [InlineData(" 72,5 %", "score_percent >= `72.5`")]
    [InlineData("080", "score_percent >= `80`")]
    [InlineData("101", "")]
    [InlineData("-1", "")]
    [InlineData("", "")]
    public void A_score_is_read_as_people_type_it(string score, string expression)
    {
        var form = new FilterForm { Kind = FilterKind.MinimumScore, Score = score };
        Assert.Equal((expression, expression.Length == 0), (form.Expression, form.Problem is not null));
    }

    [Theory]
    [InlineData("Safety, part 1")]
    [InlineData("a;b\tc\nd")]
    [InlineData(" padded ")]
    [InlineData("\"quoted\"")]
    [InlineData("\", \"")]
    public void A_ticked_lesson_keeps_its_exact_id(string id)
    {
        var form = new FilterForm { Kind = FilterKind.Lessons, Lessons = $"7, {FilterForm.FormatEntry(id)}, 8" };

        Assert.Equal(["7", id, "8"], form.LessonIds);
        Assert.Equal(form.Lessons, FilterForm.Parse(form.Expression).Lessons);
    }

    [Theory]
    [InlineData("it's")]
    [InlineData("a`b")]
    [InlineData("back\\slash \"é\"")]
    public void A_lesson_id_stays_text(string id)
    {
        var expression = new FilterForm { Kind = FilterKind.Lessons, Lessons = $"7,\r\n {id} ;" }.Expression;
        Assert.True(PayloadFilter.Evaluate(expression, JsonSerializer.SerializeToUtf8Bytes(new { lesson = new { id } })).Value);
        Assert.False(PayloadFilter.Evaluate(expression, """{"lesson":{"id":"77"}}"""u8.ToArray()).Value);
    }
}
