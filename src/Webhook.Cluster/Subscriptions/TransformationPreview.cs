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
        var eventTypes = EventTypeList.Join(stored.EventTypes);
        var labelled = EventTypeRules.Label(payload, hasList: eventTypes is not null);
        var preview = await RunAsync(budget => Apply(budget, stored.Id, expression, labelled, eventId, eventTypes));
        var change = SettingsRules.Trim(SettingsChange.None with { Transformation = expression });
        if (change.Transformation.Value == stored.Transformation)
        {
            return preview;
        }

        // An expression that does not fit the event types often fails too, and that error would not say how to write it.
        var rejection = await RunAsync(budget => preview.Error is null
            ? ExpressionChecks.CheckAll(budget, stored.Id, change, stored)
            : ExpressionRules.Check(FieldUseAnalysis.Analyze, stored.Id, ExpressionSettings.From(stored), change));
        return rejection is null ? preview : new Preview(null, rejection.Detail, null);

        Task<T> RunAsync<T>(Func<long, T> evaluate) =>
            scheduler.RunAsync(stored.Id, EvaluationKind.Interactive, evaluate, cancellation);
    }

    /// <summary>
    /// Applies <paramref name="expression"/> to <paramref name="payload"/>; a blank expression returns the payload unchanged.
    /// <paramref name="id"/> is the subscription id, and <paramref name="eventId"/> is null for the sample.
    /// </summary>
    public static Preview Apply(
        long budget, string id, string? expression, ReadOnlyMemory<byte> payload, string? eventId, string? eventTypes = null)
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

        var advice = ExpressionAdvice.For(expression, isFilter: false, eventTypes);
        return new Preview(null, $"{error} {advice}".TrimEnd(), transformed.Position);
    }

    public static JsonElement ParseJson(ReadOnlyMemory<byte> json) =>
        JsonElement.Parse(json.Span, new JsonDocumentOptions { MaxDepth = SettingsRules.MaxTransformedDepth });
}

/// <summary>The result of applying a transformation to an event.</summary>
/// <param name="Result">The body that would be sent, or null if there is an error.</param>
/// <param name="Error">Why the transformation failed or cannot be saved, or null on success.</param>
/// <param name="Position">The 1-based character position of the error in the expression, or null if unknown.</param>
public sealed record Preview(JsonElement? Result, string? Error, int? Position);
