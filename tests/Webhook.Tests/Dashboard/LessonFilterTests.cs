using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Tests.Dashboard;

public sealed class LessonFilterTests
{
    [Theory]
    [InlineData("score_percent >= `90`")]
    [InlineData("score_percent >= `80` && lesson.id == '1000' || via_path_id == '7'")]
    [InlineData("lesson | id == '7'")]
    [InlineData("lesson | id == '1000'")]
    public void The_corrected_filter_selects_the_same_lessons_and_sends_other_types(string filter)
    {
        var corrected = LessonFilter.AddGuard(filter)!;
        var expected = PayloadFilter.Evaluate(filter, SampleLesson.Payload);

        Assert.Equal(expected, PayloadFilter.Evaluate(corrected, EventTypeRules.Label(SampleLesson.Payload, hasList: true)));
        Assert.True(PayloadFilter.Evaluate(corrected, SampleEvent.Create("course.completed")).Value);
        Assert.Equal(expected, PayloadFilter.Evaluate(LessonFilter.RemoveGuard(corrected)!, SampleLesson.Payload));
    }

    [Theory]
    [InlineData("user.custom_fields.Team == 'A' && score > `0.5`")]
    [InlineData("score > `0.5` && (@ | \"user\".id) == '1'")]
    [InlineData("contains(*.id, '1')")]
    [InlineData("contains(to_string(@), 'Sales')")]
    [InlineData("values(@)[0].id == '1'")]
    public void No_correction_takes_other_types_past_a_condition_on_the_user(string filter) =>
        Assert.Null(LessonFilter.AddGuard(filter));

    [Theory]
    [InlineData("type != 'lesson.completed' || type == 'lesson.completed'")]
    [InlineData("type != 'lesson.completed' || lesson | id == '1'")]
    [InlineData("type == 'lesson.completed'")]
    public void Only_the_plain_test_of_the_type_is_removed(string filter) => Assert.Null(LessonFilter.RemoveGuard(filter));
}
