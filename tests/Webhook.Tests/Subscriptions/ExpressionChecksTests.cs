using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Subscriptions;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Tests.Delivery.Transformations;

namespace Webhook.Tests.Subscriptions;

[HasSystemTests]
public sealed class ExpressionChecksTests
{
    private const long Budget = WorkMeter.TransformationBudget;

    private static readonly DeliveryPolicy Policy =
        new(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), AllowHttp: false);

    [Fact]
    public Task Any_expression_is_evaluated_previewed_and_checked_with_bounded_work() => CheckAsync(Enumerable.Range(0, 40));

    [Fact]
    [SystemTest]
    public Task Any_of_many_more_expressions_takes_bounded_work() => CheckAsync(Enumerable.Range(40, 600));

    [Fact]
    public async Task Merging_a_large_object_many_times_is_analyzed_with_bounded_work()
    {
        var fields = string.Join(',', Enumerable.Range(0, 280).Select(number => $"k{number}:@"));
        var expression = $"{{{fields}}} | merge({string.Join(',', Enumerable.Repeat('@', 1_000))}).k7.type";

        Assert.True(await BoundedWork.RunAsync("merge", maxMegabytes: 30, () => TypeFieldAnalysis.ReadsType(expression)));
    }

    [Theory]
    [InlineData("{text: user.name + ' completed ' + lesson.title}")]
    [InlineData("{text: (user.name + ' completed') || ''}")]
    [InlineData("{text: user.custom_fields.Team + '!'}")]
    public void Text_joined_with_plus_is_saved_with_a_warning_that_names_join(string transformation)
    {
        var change = SettingsChange.None with { Transformation = transformation };
        var warning = Save(change);

        Assert.Null(ExpressionChecks.CheckTransformation(Budget, transformation, label: null));
        Assert.Contains("join(", warning, StringComparison.Ordinal);
        Assert.DoesNotContain("default", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{text: user.custom_fields.First + user.custom_fields.Last}", "join(")]
    [InlineData("{text: join('', ['Score: ', score_percent])}", "to_string(")]
    [InlineData("{text: join(' ', [user.custom_fields.First, user.custom_fields.Last])}", "|| ''")]
    public void Each_mistake_in_building_a_text_gets_its_correction(string transformation, string correction) =>
        Assert.Contains(correction, Save(SettingsChange.None with { Transformation = transformation }), StringComparison.Ordinal);

    private static async Task CheckAsync(IEnumerable<int> cases)
    {
        foreach (var number in cases)
        {
            var generator = new ExpressionGenerator(Generators.CreateRandom(number), isExtreme: true);
            var expression = generator.NextExpression();
            var payload = generator.NextPayload();
            var name = $"{Generators.DescribeCase(number)}: {expression}";
            var filter = SettingsChange.None with { Filter = expression };
            var transformation = SettingsChange.None with { Transformation = expression };

            await BoundedWork.RunAsync(name, maxMegabytes: 12, () => PayloadFilter.Evaluate(expression, payload));
            await BoundedWork.RunAsync(name, maxMegabytes: 12, () => TypeFieldAnalysis.ReadsType(expression));
            await BoundedWork.RunAsync(name, maxMegabytes: 30, () => Save(filter));
            await BoundedWork.RunAsync(name, maxMegabytes: 400, () => Save(transformation));
            await BoundedWork.RunAsync(name, maxMegabytes: 300, () => Preview(expression, payload));
        }
    }

    private static string Save(SettingsChange change)
    {
        var (filter, transformation) = (change.Filter.Value, change.Transformation.Value);
        var rejection = ExpressionChecks.CheckFilter(filter, label: null)
            ?? ExpressionChecks.CheckTransformation(Budget, transformation, label: null);
        return rejection?.Detail ?? string.Concat(filter is null
            ? ExpressionWarnings.ForTransformation(Policy, Budget, transformation!, label: null)
            : ExpressionWarnings.ForFilter(Policy, filter, label: null));
    }

    private static string? Preview(string expression, byte[] payload) =>
        TransformationPreview.Apply(Budget, "", expression, payload, eventId: null).Result is { } json
            ? DisplayText.Format(json)
            : null;
}
