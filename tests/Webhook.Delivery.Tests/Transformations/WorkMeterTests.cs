using System.Text;
using System.Text.Json;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.MicroBench;

namespace Webhook.Tests.Delivery.Transformations;

// These must not run while AbusiveEndpointTests measures the allocations of the whole process.
[Collection("Allocations")]
public class WorkMeterTests
{
    public static TheoryData<string> CostlyNames => [.. CostlyExpressions.All.Keys];

    [Theory]
    [MemberData(nameof(CostlyNames))]
    public async Task A_costly_filter_is_stopped_within_bounded_allocations(string name)
    {
        var (expression, payload) = CostlyExpressions.All[name];
        TransformationExpression.Parse(expression);

        var result = await BoundedWork.RunAsync(name, maxMegabytes: 12, () => PayloadFilter.Evaluate(expression, payload));

        Assert.Contains("expensive", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("@[3:999999999] == '4711'")]
    [InlineData("@[:2147483647:2] == 'E-71'")]
    [InlineData("@[2::2147483647] == '-'")]
    [InlineData("@[2147483647:-2147483648:-1] == '1174-UE'")]
    [InlineData("@[::-2147483648] == '1'")]
    [InlineData("[@, 'b', 'c'][:2147483647:2] == [@, 'c']")]
    public async Task A_slice_does_not_count_up_to_its_bounds(string filter) => Assert.Equal(
        new FilterResult(true),
        await BoundedWork.RunAsync(filter, maxMegabytes: 2, () => PayloadFilter.Evaluate(filter, "\"EU-4711\""u8.ToArray())));

    [Theory]
    [InlineData("length(@[1:])", 1, "19999")]
    [InlineData("@[:1]", 500, "\"a\"")]
    [InlineData("length(@)", 180, "20000")]
    [InlineData("trim(@, join('', [upper(@), 'a']))", 20, "\"\"")]
    public async Task A_transformation_of_a_long_text_returns_its_value(string item, int count, string value)
    {
        var payload = JsonSerializer.SerializeToUtf8Bytes(new string('a', 20_000));

        var result = await BoundedWork.RunAsync(item, maxMegabytes: 8, () => PayloadTransformer.Transform(ListOf(item), payload));

        Assert.Equal(ListOf(value), Encoding.UTF8.GetString(result.Body.Span));

        string ListOf(string text) => $"[{string.Join(',', Enumerable.Repeat(text, count))}]";
    }

    [Theory]
    [InlineData("@[:3] == 'x'", 60_000)]
    [InlineData("@[-3:] == 'x'", 60_000)]
    [InlineData("length(@) < `5`", 39_900)]
    public void A_filter_on_a_long_text_still_leaves_events_out(string filter, int length) => Assert.True(
        PayloadFilter.Evaluate(filter, JsonSerializer.SerializeToUtf8Bytes($"😀{new string('a', length)}😀")).LeavesOut);

    [Theory]
    [InlineData("[*]", 50, "null")]
    [InlineData("[]", 50, "[]")]
    [InlineData("[?@ % `3e-300` && x]", 1, "1e308")]
    public void Work_is_charged_even_if_its_result_is_empty(string step, int times, string item)
    {
        var filter = $"{string.Join(" || ", Enumerable.Repeat($"@{step}", times))} || `false`";

        Assert.True(Evaluate(items: 10).LeavesOut);
        Assert.Contains("expensive", Evaluate(items: 1_000).Error, StringComparison.Ordinal);

        FilterResult Evaluate(int items) =>
            PayloadFilter.Evaluate(filter, Encoding.UTF8.GetBytes($"[{string.Join(',', Enumerable.Repeat(item, items))}]"));
    }

    [Fact]
    public async Task Copies_of_a_long_number_are_not_written_beyond_the_size_limit()
    {
        var expression = $"`1.{new string('1', 3_000)}`{string.Concat(Enumerable.Repeat("|[@,@]", 12))}";

        var result = await BoundedWork.RunAsync(
            "a long number", maxMegabytes: 8, () => PayloadTransformer.Transform(expression, SampleLesson.Payload));

        Assert.Contains("65536", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void An_expression_has_at_most_4096_characters_even_in_a_preview()
    {
        Assert.Null(PayloadTransformer.Transform("@".PadRight(4_096), SampleLesson.Payload).Error);
        Assert.Contains(
            "4096", PayloadTransformer.Transform("@".PadRight(4_097), SampleLesson.Payload).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user", 0, 0)]
    [InlineData("user)", 50, 0)]
    [InlineData("event_id() != 'event-7' && user || missing", 1, 0)]
    [InlineData("[@,@]|[@,@]|[@,@]|[@,@]|[@,@]|[@,@]|[@,@]|length(@)", 0, 50)]
    public void A_preview_of_many_events_shares_one_budget(string expression, int failed, int notChecked)
    {
        var events = Enumerable.Range(0, 50).Select(i => ($"event-{i}", (ReadOnlyMemory<byte>)SampleLesson.Payload)).ToList();
        var counts = PayloadTransformer.CountFailures(WorkMeter.TransformationBudget, expression, events, "customer-1");
        Assert.Equal((failed, notChecked), counts);
    }

    [Fact]
    public void A_parsed_expression_keeps_no_event_in_memory()
    {
        var expression = TransformationExpression.Parse("not_null(@)");
        var payload = expression.Evaluate(
            SampleLesson.Payload, "", null, isTest: false, WorkMeter.FilterBudget, result => new WeakReference(result));

        GC.Collect();

        Assert.False(payload.IsAlive);
        GC.KeepAlive(expression);
    }

    [Fact]
    public void The_generator_uses_exactly_the_allowed_functions() => Assert.Equal(
        new TransformationFunctions(new WorkMeter(), new TransformedEvent()).Names.Order(StringComparer.Ordinal),
        ExpressionGenerator.Functions.Order(StringComparer.Ordinal));
}
