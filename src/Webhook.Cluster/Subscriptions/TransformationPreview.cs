using System.Text.Json;
using System.Text.Json.Serialization;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Previews a payload transformation before it is saved. Used by the API and the dashboard.</summary>
internal static class TransformationPreview
{
    /// <summary>
    /// Tries the expression as the transformation of the payload's type. A new expression that saving would reject gets that
    /// error instead of a result. <paramref name="eventId"/> is null for a type's example.
    /// </summary>
    public static async Task<Preview> PreviewAsync(
        this TransformationScheduler scheduler, DeliveryPolicy policy, SubscriptionView stored, string? expression,
        ReadOnlyMemory<byte> payload, string? eventId, CancellationToken cancellation)
    {
        var selected = stored.Selection.Prepare(stored.Id, payload);
        var label = stored.Selection.LabelOf(selected.Type);
        var text = new TypeExpressions(null, expression).Trim().Transformation;
        if (eventId is null && !EventTypeRules.HasExample(policy, selected.Type)
            && (text is null || TransformationExpression.TryParse(text) is not null))
        {
            return new Preview(null, ExpressionWarnings.DescribeUntried(TypeExpressions.TransformationField), null)
            {
                NoExample = true,
            };
        }

        var preview = await RunAsync(budget => Apply(budget, stored.Id, text, selected.Label(), eventId, label));
        if (text is null || text == selected.Transformation)
        {
            return preview;
        }

        // An expression that reads a missing type often fails too, and that error would not say how to write it.
        var rejection = label is null
            ? SelectionRules.CheckWithoutList(policy, stored.Id, TypeExpressions.TransformationField, text)
            : null;
        if (rejection is null && preview.Error is null)
        {
            rejection = await RunAsync(budget => ExpressionChecks.CheckTransformation(budget, text, label)
                ?? ExpressionChecks.CheckNew(budget, TypeExpressions.TransformationField, text, label));
        }

        return rejection is null ? preview : new Preview(null, rejection.Detail, null);

        Task<T> RunAsync<T>(Func<long, T> evaluate) =>
            scheduler.RunAsync(stored.Id, EvaluationKind.Interactive, evaluate, cancellation);
    }

    /// <summary>
    /// Applies <paramref name="expression"/> to <paramref name="payload"/>; a blank expression returns the payload unchanged.
    /// <paramref name="id"/> is the subscription id, and <paramref name="eventId"/> is null for the sample.
    /// </summary>
    public static Preview Apply(
        long budget, string id, string? expression, ReadOnlyMemory<byte> payload, string? eventId, string? label = null)
    {
        if (string.IsNullOrWhiteSpace(expression))
        {
            return new Preview(ParseJson(payload), null, null);
        }

        expression = InvisibleCharacters.Trim(expression);
        var transformed = PayloadTransformer.TransformWithin(budget, expression, payload, eventId, subscriptionId: id);
        if (transformed.PreviewError is not { } error)
        {
            return new Preview(ParseJson(transformed.Body), null, null);
        }

        var advice = ExpressionAdvice.For(expression, isFilter: false, label);
        return new Preview(null, $"{error} {advice}".TrimEnd(), transformed.Position);
    }

    public static JsonElement ParseJson(ReadOnlyMemory<byte> json) =>
        JsonElement.Parse(json.Span, new JsonDocumentOptions { MaxDepth = SettingsRules.MaxTransformedDepth });
}

/// <summary>The result of applying a transformation to an event.</summary>
/// <param name="Result">The body that would be sent, or null if there is an error.</param>
/// <param name="Error">Why the transformation failed or cannot be saved, or null on success.</param>
/// <param name="Position">The 1-based character position of the error in the expression, or null if unknown.</param>
public sealed record Preview(JsonElement? Result, string? Error, int? Position)
{
    /// <summary>True if the type has no example, so that the expression was not tried. Omitted otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NoExample { get; init; }
}
