using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain.Notifications;

/// <summary>
/// The JSON body of an operator notification, in the format that Standard Webhooks recommends. At most about 2 KiB.
/// </summary>
internal sealed record NotificationBody(string Type, DateTime Timestamp, NotificationData Data)
{
    private const int MaxIdLength = 90;
    private const int TruncatedIdLength = 57;

    /// <summary>The body of a test request to the operators' endpoint.</summary>
    public static readonly ReadOnlyMemory<byte> Sample = Render("sample", new OperatorNotification(
        1, NotificationTypes.Suspended, new DateTimeOffset(2015, 4, 28, 14, 36, 24, TimeSpan.Zero), "example.com", 1, 0)
    {
        EventId = "sample",
        Status = 500,
        Reason = "HTTP 500 Internal Server Error.",
        Attempts = 4,
    });

    /// <summary>
    /// Creates the event for the operators' subscription. The result is deterministic, so a resend is deduplicated.
    /// </summary>
    public static AcceptEvent CreateEvent(string subscriptionId, OperatorNotification notification) =>
        new(Ids.Operations, CreateEventId(subscriptionId, notification), Render(subscriptionId, notification))
        {
            HappenedAt = notification.At,
        };

    private static ReadOnlyMemory<byte> Render(string subscriptionId, OperatorNotification a) =>
        JsonSerializer.SerializeToUtf8Bytes(
            new NotificationBody(
                a.Type,
                a.At.UtcDateTime,
                new NotificationData(
                    subscriptionId, a.Host, a.EventId, a.Status, a.Reason, a.Attempts, a.Outage?.Since.UtcDateTime,
                    a.Outage?.Suspensions, a.Undelivered, a.Parked, a.Limit, a.Bytes,
                    a.Bytes is null ? null : DeliveryPolicy.MaxBytes, a.NextDueAt?.UtcDateTime, NextStep(a))),
            NotificationJson.Default.NotificationBody);

    private static string? NextStep(OperatorNotification notification) =>
        notification.Type switch
        {
            NotificationTypes.Suspended when notification.NextDueAt is not null =>
                "Queued events are kept, and retried at growing intervals. A new event, a settings change, a resume or a replay "
                + "restarts delivery sooner.",
            NotificationTypes.Suspended =>
                "Queued events are kept. Delivery restarts on a new event, a settings change, a resume or a replay.",
            NotificationTypes.Recovered => "Queued events are being delivered, oldest first.",
            NotificationTypes.NearlyFull =>
                "When the queue is full, new events are rejected as OutboxFull and can be lost. Fix the endpoint, or drop some "
                + "events.",
            NotificationTypes.Parked => "The event is kept but not retried. Replay or drop it.",
            _ => null,
        };

    /// <summary>
    /// Builds the event id, which allows no dots and at most 128 characters. A long subscription id is truncated and made unique
    /// with its hash.
    /// </summary>
    private static string CreateEventId(string subscriptionId, OperatorNotification notification)
    {
        var id = subscriptionId.Replace('.', ':');
        if (id.Length > MaxIdLength)
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes(subscriptionId)).AsSpan(0, 16);
            id = $"{id[..TruncatedIdLength]}:{Convert.ToHexStringLower(hash)}";
        }

        var kind = notification.Type[(notification.Type.IndexOf('.', StringComparison.Ordinal) + 1)..];
        return string.Create(CultureInfo.InvariantCulture, $"{id}:{notification.Sequence}:{kind}");
    }
}

/// <summary>The <c>data</c> object of a notification. Null fields are omitted.</summary>
internal sealed record NotificationData(
    string Subscription,
    string Host,
    string? Event,
    int? Status,
    string? Reason,
    int? Attempts,
    DateTime? SuspendedSince,
    int? Suspensions,
    int Undelivered,
    int Parked,
    int? EventsLimit,
    long? Bytes,
    long? BytesLimit,
    DateTime? NextDueAt,
    string? Next);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(NotificationBody))]
internal sealed partial class NotificationJson : JsonSerializerContext;
