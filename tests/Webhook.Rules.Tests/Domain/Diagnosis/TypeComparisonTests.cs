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
        var difference = Assert.Single(Compare(Many(5, Assigned), Many(20, Lesson, 0)));

        Assert.Equal(("type", 5), (difference.Field, difference.Events));
        Assert.Contains("course.assigned", difference.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_type_that_is_also_delivered_is_compared_only_with_itself()
    {
        var differences = Compare(Many(5, WithoutDue), [.. Many(20, Lesson, 0), .. Many(10, Assigned, 0)]);

        Assert.Equal(["data.due", "data.id"], differences.Select(difference => difference.Field));
        Assert.All(differences, difference => Assert.Equal("course.assigned", difference.Type));
    }

    [Fact]
    public void Refused_lessons_are_not_blamed_for_lacking_another_types_fields()
    {
        var difference = Assert.Single(Compare(Many(5, Lesson), Many(20, Assigned, 0)));

        Assert.Contains("lesson.completed", difference.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void No_type_is_blamed_without_a_delivery_or_while_a_delivered_type_fails_too()
    {
        Assert.Empty(Compare(Many(5, Assigned), []));
        Assert.Empty(Compare(Many(5, Assigned), Many(20, Lesson, 0), outage: [JsonElement.Parse(Lesson)]));
    }

    [Fact]
    public void Lessons_alone_are_compared_without_a_mention_of_their_type()
    {
        var (refused, delivered) = (Many(5, """{"lesson":{"id":"7"}}"""), Many(20, Lesson, 0));

        var expected = EventComparison.Find([.. refused.Select(e => e.Payload)], [.. delivered.Select(e => e.Payload)]);
        Assert.Equal(Assert.Single(expected), Compare(refused, delivered)[0]);
        Assert.Equal(expected, Compare(Many(5, """{"lesson":{"id":"7"}}""", laterDeliveries: 0), delivered));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_type_that_the_endpoint_has_stopped_accepting_is_named_instead_of_its_fields(int refusedEarlier)
    {
        List<ComparedEvent> refused = [.. Many(5, WithoutDue, laterDeliveries: 10), .. Many(refusedEarlier, Assigned)];

        var difference = Assert.Single(Compare(refused, [.. Many(10, Lesson, 9), .. Many(10, Assigned, 10)]));

        Assert.Equal(("type", 5), (difference.Field, difference.Events));
    }

    [Fact]
    public void Nothing_is_blamed_if_nothing_was_delivered_since_the_first_refusal() =>
        Assert.Empty(Compare(Many(5, WithoutDue, laterDeliveries: 0), [.. Many(10, Lesson, 0), .. Many(10, Assigned, 0)]));

    private static IReadOnlyList<EventDifference> Compare(
        List<ComparedEvent> refused, List<ComparedEvent> accepted, List<JsonElement>? outage = null) =>
        EventComparison.FindByType(refused, accepted, outage: outage).Differences;

    /// <summary>By default, events come before all deliveries.</summary>
    private static List<ComparedEvent> Many(int count, string json, long laterDeliveries = 100) =>
        [.. Enumerable.Repeat(new ComparedEvent(JsonElement.Parse(json), laterDeliveries), count)];
}
