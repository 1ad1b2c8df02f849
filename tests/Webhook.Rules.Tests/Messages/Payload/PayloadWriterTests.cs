using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class PayloadWriterTests
{
    [Fact]
    public void A_full_lesson_is_rendered_with_every_field_of_the_schema_in_canonical_order()
    {
        var lesson = CreateFullLesson();
        Assert.All(
            (object[])[lesson, lesson.User, lesson.Lesson],
            part => Assert.All(part.GetType().GetProperties(), property => Assert.NotNull(property.GetValue(part))));

        using var rendered = JsonDocument.Parse(LessonPayload.Render(lesson));

        AssertFields(PayloadField.Root, rendered.RootElement);
        // Two properties are the ids, which are not in the payload.
        Assert.Equal(typeof(LessonCompleted).GetProperties().Length - 2, PayloadField.Root.Length);
        Assert.Equal(typeof(User).GetProperties().Length, rendered.RootElement.GetProperty("user").GetPropertyCount());
        Assert.Equal(typeof(Lesson).GetProperties().Length, rendered.RootElement.GetProperty("lesson").GetPropertyCount());
    }

    [Fact]
    public void Zero_and_false_are_rendered_like_any_other_value()
    {
        var full = CreateFullLesson();
        var lesson = full with { User = full.User with { }, Lesson = full.Lesson with { } };
        foreach (var part in (object[])[lesson, lesson.User, lesson.Lesson])
        {
            foreach (var property in part.GetType().GetProperties())
            {
                if (Nullable.GetUnderlyingType(property.PropertyType) is { } type && type != typeof(DateTimeOffset))
                {
                    property.SetValue(part, Activator.CreateInstance(type));
                }
            }
        }

        using var rendered = JsonDocument.Parse(LessonPayload.Render(lesson));

        Assert.Equal(0, rendered.RootElement.GetProperty("score").GetDecimal());
        AssertFields(PayloadField.Root, rendered.RootElement);
    }

    /// <summary>A new property must be set here, so that these tests cover it.</summary>
    private static LessonCompleted CreateFullLesson() =>
        Lessons.Sample("customer-1", "event-1") with { Score = 0.875m, ViaPathId = "20" };

    private static void AssertFields(PayloadField[] fields, JsonElement json)
    {
        Assert.Equal(fields.Select(field => field.Name), json.EnumerateObject().Select(property => property.Name));
        foreach (var field in fields.Where(field => field.Fields is not null))
        {
            AssertFields(field.Fields!, json.GetProperty(field.Name));
        }
    }
}
