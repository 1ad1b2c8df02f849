using System.Text;
using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Tests.Delivery.Transformations;

public sealed class ExampleComparisonTests
{
    private const string Current = """{"course":{"id":3,"title":"Safety"},"parts":[{"id":1},{"id":2}],"tags":[7],"due":null}""";

    [Theory]
    [InlineData("data.course.id == `3`", "\"id\":3", "\"id\":\"3\"", "verdict_changed field_type_changed", "left out")]
    [InlineData("data.course.id == `4`", "\"id\":3", "\"id\":\"3\"", "field_type_changed", "id, which changes from a number")]
    [InlineData("abs(data.course.id) > `0`", "\"id\":3", "\"id\":\"3\"", "fails field_type_changed", "would be sent")]
    [InlineData("data.course.id > `5`", "\"id\":3,", "", "verdict_changed field_gone", "null instead of false")]
    [InlineData("`false` && data.course.title == 'A'", "title", "name", "field_gone", "data.course.title")]
    [InlineData("data | {c: course} | c.id == `4`", "\"id\":3,", "", "field_gone", "data.course.id")]
    [InlineData("length(data.parts[?id == `9`]) > `0`", "{\"id\":1}", "{\"id\":\"1\"}", "field_type_changed", "parts[].id")]
    [InlineData("contains(data.tags, `9`)", "[7]", "[\"7\"]", "field_type_changed", "data.tags[]")]
    [InlineData("data.course != null && data.course.title == 'Safety'", "\"id\":3", "\"id\":\"3\"", "", "")]
    [InlineData("data.due == 'never' || contains(data.tags, `9`)", "[7],\"due\":null", "[],\"due\":\"soon\"", "", "")]
    public void A_filter_is_named_for_another_verdict_and_for_the_fields_that_it_reads(
        string filter, string before, string after, string kinds, string words) =>
        AssertFindings(kinds, words, Compare(filter, isFilter: true, before, after));

    [Theory]
    [InlineData("{name: data.course.title}", "title", "name", "value_lost field_gone", "no value for name")]
    [InlineData("[type, data.course.title || '']", "title", "name", "value_lost field_gone", "[1]")]
    [InlineData("{name: upper(data.course.title)}", "title", "name", "fails field_gone", "parked")]
    [InlineData("is_test() && type || {name: data.course.title}", "title", "name", "value_lost field_gone", "name")]
    [InlineData("{c: data.course}", "\"id\":3", "\"id\":\"3\"", "field_type_changed", "data.course.id")]
    [InlineData("{a: data.course.id, b: data.course.title}", "course", "class", "value_lost field_gone", "data.course,")]
    [InlineData("map(&id, data.parts)", "{\"id\":1},{\"id\":2}", "{\"key\":1}", "value_lost field_gone", "parts[].id")]
    [InlineData("{name: data.course.title}", "\"id\":3", "\"id\":\"3\"", "", "")]
    [InlineData("@", "\"id\":3,\"title\":\"Safety\"", "\"id\":4,\"title\":\"Other\",\"new\":1", "", "")]
    [InlineData("data.parts[*].id", ",{\"id\":2}", "", "", "")]
    public void A_transformation_is_named_for_a_failure_a_lost_value_and_the_fields_that_it_reads(
        string transformation, string before, string after, string kinds, string words) =>
        AssertFindings(kinds, words, Compare(transformation, isFilter: false, before, after));

    [Fact]
    public void An_expression_that_doubles_its_result_at_each_step_is_compared_too()
    {
        var expression = string.Join('|', Enumerable.Repeat("{a: @, b: @}", 50));

        AssertFindings("field_gone", "title", Compare(expression, isFilter: false, "title", "name"));
    }

    private static IReadOnlyList<ExampleFinding> Compare(string expression, bool isFilter, string before, string after)
    {
        Assert.Contains(before, Current, StringComparison.Ordinal);
        return ExampleComparison.Compare(
            expression, isFilter, Example(Current), Example(Current.Replace(before, after, StringComparison.Ordinal)));

        static byte[] Example(string data) => Encoding.UTF8.GetBytes($$"""{"type":"a","data":{{data}}}""");
    }

    private static void AssertFindings(string kinds, string words, IReadOnlyList<ExampleFinding> findings)
    {
        Assert.Equal(kinds, string.Join(' ', findings.Select(finding => finding.Kind)));
        Assert.Contains(words, string.Join(' ', findings.Select(finding => finding.Detail)), StringComparison.Ordinal);
    }
}
