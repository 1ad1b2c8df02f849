using System.Text.Json;
using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Previews a payload transformation before it is saved. Used by the API and the dashboard.</summary>
internal static class TransformationPreview
{
    public static Task<Preview> PreviewAsync(
        this TransformationScheduler scheduler, string id, string? expression, ReadOnlyMemory<byte> payload, string? eventId,
        CancellationToken cancellation) =>
        scheduler.RunAsync(
            id, EvaluationKind.Interactive, budget => Apply(budget, id, expression, payload, eventId), cancellation);

    /// <summary>
    /// Applies <paramref name="expression"/> to <paramref name="payload"/>; a blank expression returns the payload unchanged.
    /// <paramref name="id"/> is the subscription id, and <paramref name="eventId"/> is null for the sample.
    /// </summary>
    public static Preview Apply(long budget, string id, string? expression, ReadOnlyMemory<byte> payload, string? eventId)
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

        return new Preview(null, $"{error} {ExpressionAdvice.For(expression, isFilter: false)}".TrimEnd(), transformed.Position);
    }

    public static JsonElement ParseJson(ReadOnlyMemory<byte> json) =>
        JsonElement.Parse(json.Span, new JsonDocumentOptions { MaxDepth = SettingsRules.MaxTransformedDepth });
}

/// <summary>The result of applying a transformation to an event.</summary>
/// <param name="Result">The body that would be sent, or null if the transformation failed.</param>
/// <param name="Error">Why the transformation failed, or null on success.</param>
/// <param name="Position">The 1-based character position of the error in the expression, or null if unknown.</param>
public sealed record Preview(JsonElement? Result, string? Error, int? Position);
