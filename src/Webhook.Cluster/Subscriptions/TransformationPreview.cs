using System.Text;
using System.Text.Json;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Shows what a transformation makes of an event before it is saved, for HTTP and the dashboard alike.</summary>
public sealed class TransformationPreview(SubscriptionClient client, EventSearch events)
{
    /// <summary>
    /// What <paramref name="expression"/> makes of an event of a subscription, or of the sample where <paramref name="eventId"/>
    /// is null.
    /// </summary>
    /// <returns>A <see cref="Preview"/>, or a <see cref="CommandRejected"/> when there is no such subscription or
    /// event.</returns>
    public async Task<object> ShowAsync(string id, string? expression, string? eventId, CancellationToken cancellation)
    {
        if (SettingsRules.CheckTransformation(expression) is { } tooLong)
        {
            return tooLong;
        }

        var answer = eventId is null
            ? await client.AskAsync(new GetSubscription(id), cancellation)
            : await events.GetAsync(id, eventId, cancellation);
        return answer is CommandRejected
            ? answer
            : Of(
                id,
                expression,
                answer is EventDetail detail ? Encoding.UTF8.GetBytes(detail.Payload.GetRawText()) : SampleLesson.Payload,
                eventId);
    }

    /// <summary>
    /// What <paramref name="expression"/> makes of <paramref name="payload"/>; without an expression, the payload itself.
    /// The event's id is null for the sample. <paramref name="id"/> is that of the subscription.
    /// </summary>
    internal static Preview Of(string id, string? expression, ReadOnlyMemory<byte> payload, string? eventId)
    {
        if (string.IsNullOrWhiteSpace(expression))
        {
            return new Preview(ValueOf(payload), null, null);
        }

        var transformed = PayloadTransformer.Transform(
            InvisibleCharacters.Trim(expression), payload, eventId, subscriptionId: id);
        return new Preview(transformed.Error is null ? ValueOf(transformed.Body) : null, transformed.Error, transformed.Position);
    }

    private static JsonElement ValueOf(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.Clone();
    }
}

/// <summary>What a transformation makes of an event.</summary>
/// <param name="Result">The body that would be sent; null when the transformation failed.</param>
/// <param name="Error">Why it failed, in sentences; null when it worked.</param>
/// <param name="Position">Where in the expression the error is, counted in characters from 1; null when that is not
/// known.</param>
public sealed record Preview(JsonElement? Result, string? Error, int? Position);
