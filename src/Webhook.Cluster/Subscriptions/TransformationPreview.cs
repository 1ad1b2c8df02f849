using System.Text.Json;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Previews a payload transformation before it is saved. Used by the API and the dashboard.</summary>
internal static class TransformationPreview
{
    /// <summary>A new expression that saving would reject gets that error instead of a result.</summary>
    public static async Task<Preview> PreviewAsync(
        this TransformationScheduler scheduler, SubscriptionView stored, string? expression, ReadOnlyMemory<byte> payload,
        string? eventId, CancellationToken cancellation)
    {
        var preview = await RunAsync(budget => Apply(budget, stored.Id, expression, payload, eventId));
        var change = SettingsRules.Trim(SettingsChange.None with { Transformation = expression });
        if (preview.Error is not null || change.Transformation.Value == stored.Transformation)
        {
            return preview;
        }

        // Without an event, the preview itself was the check on the sample.
        var rejection = eventId is null ? null : await RunAsync(budget => ExpressionChecks.Check(budget, change));
        rejection ??= await RunAsync(budget => ExpressionChecks.CheckNew(budget, change, stored));
        return rejection is null ? preview : new Preview(null, rejection.Detail, null);

        Task<T> RunAsync<T>(Func<long, T> evaluate) =>
            scheduler.RunAsync(stored.Id, EvaluationKind.Interactive, evaluate, cancellation);
    }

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
/// <param name="Result">The body that would be sent, or null if there is an error.</param>
/// <param name="Error">Why the transformation failed or cannot be saved, or null on success.</param>
/// <param name="Position">The 1-based character position of the error in the expression, or null if unknown.</param>
public sealed record Preview(JsonElement? Result, string? Error, int? Position);
