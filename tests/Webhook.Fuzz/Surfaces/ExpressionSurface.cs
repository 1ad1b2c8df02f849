using System.Text;
using Webhook.Cluster.Subscriptions;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Fuzz.Surfaces;

/// <summary>An expression as a filter and as a transformation: the checks on saving, the linter and the preview.</summary>
internal sealed class ExpressionSurface : Surface
{
    private const long Budget = WorkMeter.TransformationBudget;

    private static readonly DeliveryPolicy Policy =
        new(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), AllowHttp: false);

    /// <summary>Work that grows faster than its input only shows on long values.</summary>
    private static readonly byte[] LongPayload = Encoding.UTF8.GetBytes($$"""
        {
          "user": { "id": "1", "name": "{{new string('a', 20_000)}}😀", "custom_fields": { "Code": "AB-1234" } },
          "lesson": { "id": "1", "title": "{{string.Join(' ', Enumerable.Range(0, 1_000))}}" },
          "completed_at": "2026-03-01T09:30:00Z"
        }
        """);

    public override void Try(byte[] input)
    {
        var expression = InvisibleCharacters.Trim(Encoding.UTF8.GetString(input));
        if (expression.Length is 0 or > SettingsRules.MaxTransformationLength)
        {
            return;
        }

        Save(SettingsChange.None with { Filter = expression });
        Save(SettingsChange.None with { Transformation = expression });

        var filtered = PayloadFilter.Evaluate(expression, LongPayload);
        Promise(filtered.Error is null || !filtered.LeavesOut, "A filter that fails leaves no event out.");
        var preview = TransformationPreview.Apply(Budget, "customer-1", expression, LongPayload, "event-1");
        Promise(preview.Result is not null || preview.Error is { Length: > 0 }, "A preview has a result or an error.");
    }

    private static void Save(SettingsChange change)
    {
        var (filter, transformation) = (change.Filter.Value, change.Transformation.Value);
        var rejection = ExpressionChecks.CheckFilter(filter, label: null)
            ?? ExpressionChecks.CheckTransformation(Budget, transformation, label: null);
        var message = rejection?.Detail ?? string.Concat(filter is null
            ? ExpressionWarnings.ForTransformation(Policy, Budget, transformation!, label: null)
            : ExpressionWarnings.ForFilter(Policy, filter, label: null));
        Promise(message.Length <= 64 * 1024, "Errors and warnings are no larger than an event.");
    }
}
