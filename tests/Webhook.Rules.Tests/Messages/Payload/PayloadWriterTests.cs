using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class PayloadWriterTests
{
    [Fact]
    public void A_full_lesson_is_rendered_with_every_field_of_the_schema_in_canonical_order()
    {
        var lesson = Lessons.Sample("customer-1", "event-1") with { Score = 0.875m, ViaPathId = "20" };
        // A new property must be set here, so that the comparison below covers it.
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

    private static void AssertFields(PayloadField[] fields, JsonElement json)
    {
        Assert.Equal(fields.Select(field => field.Name), json.EnumerateObject().Select(property => property.Name));
        foreach (var field in fields.Where(field => field.Fields is not null))
        {
            AssertFields(field.Fields!, json.GetProperty(field.Name));
        }
    }
}
