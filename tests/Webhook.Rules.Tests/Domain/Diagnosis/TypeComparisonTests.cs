using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Types differ in their fields anyway, so those differences explain no refusal.</summary>
public sealed class TypeComparisonTests
{
    private const string Lesson = """{"user":{"id":"1"},"lesson":{"id":"7"}}""";
    private const string Assigned = """{"type":"course.assigned","user":{"id":"1"},"data":{"due":"soon"}}""";
    private const string WithoutDue = """{"type":"course.assigned","user":{"id":"1"},"data":{"id":"3"}}""";

    [Fact]
    public void A_type_that_was_never_delivered_is_named_instead_of_its_fields()
    {
        var difference = Assert.Single(EventComparison.FindByType(Many(5, Assigned), Many(20, Lesson)));

        Assert.Equal(("type", 5), (difference.Field, difference.Events));
        Assert.Contains("course.assigned", difference.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_type_that_is_also_delivered_is_compared_only_with_itself()
    {
        var differences = EventComparison.FindByType(Many(5, WithoutDue), [.. Many(20, Lesson), .. Many(10, Assigned)]);

        Assert.Equal(["data.due", "data.id"], differences.Select(difference => difference.Field));
        Assert.All(differences, difference => Assert.Equal("course.assigned", difference.Type));
    }

    [Fact]
    public void Refused_lessons_are_not_blamed_for_lacking_another_types_fields()
    {
        var difference = Assert.Single(EventComparison.FindByType(Many(5, Lesson), Many(20, Assigned)));

        Assert.Contains("lesson.completed", difference.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void No_type_is_blamed_without_a_delivery_or_while_a_delivered_type_fails_too()
    {
        Assert.Empty(EventComparison.FindByType(Many(5, Assigned), []));
        Assert.Empty(EventComparison.FindByType(Many(5, Assigned), Many(20, Lesson), outage: Many(2, Lesson)));
    }

    [Fact]
    public void Lessons_alone_are_compared_without_a_mention_of_their_type()
    {
        var (refused, delivered) = (Many(5, """{"lesson":{"id":"7"}}"""), Many(20, Lesson));

        Assert.Equal(Assert.Single(EventComparison.Find(refused, delivered)), EventComparison.FindByType(refused, delivered)[0]);
    }

    private static List<JsonElement> Many(int count, string json) => [.. Enumerable.Repeat(JsonElement.Parse(json), count)];
}
