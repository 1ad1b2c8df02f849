using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Chaos.Endpoints;

/// <summary>Checks a request's payload, <c>Authorization</c> value and signature, independently of the product's code.</summary>
internal static class PostIntegrityCheck
{
    /// <summary>The type that subscriptions with a list select besides lessons.</summary>
    public const string SelectedType = "course.completed";

    /// <summary>A type that no subscription selects, so that its arrival counts as a wrong payload.</summary>
    public const string UnselectedType = "course.assigned";

    public static readonly string[] EventTypes = [SelectedType, "lesson.completed"];

    public static string AuthorizationOf(string subscription) => $"Bearer key of {subscription}";

    public static string SecretOf(string subscription) => $"whsec_{Convert.ToBase64String(KeyOf(subscription))}";

    /// <summary>Creates an event whose payload contains its subscription id and event id.</summary>
    public static LessonCompleted CreateLesson(string subscription, string eventId, DateTimeOffset completedAt) =>
        new(subscription, eventId, new User("1", "Sample Sampleson", "sample@example.com"), new Lesson(eventId, subscription), completedAt);

    /// <inheritdoc cref="CreateLesson"/>
    public static RenderedEvent CreateTyped(string subscription, string eventId, string type, DateTimeOffset at) =>
        TypedEvent.Create(subscription, eventId, type, at, data: new { Id = eventId, Title = subscription });

    /// <summary>Describes what is wrong with a request; null if it is intact.</summary>
    /// <param name="subscription">The subscription whose endpoint received the request.</param>
    /// <param name="header">Returns a header's value, or an empty string.</param>
    /// <param name="body">The request body.</param>
    public static string? FindCorruption(string subscription, Func<string, string> header, byte[] body)
    {
        var eventId = header("webhook-id");
        return header("Authorization") != AuthorizationOf(subscription) ? "wrong Authorization"
            : !HasPayload(body, subscription, eventId) ? "wrong payload"
            : header("webhook-signature") != SignatureOf(subscription, eventId, header("webhook-timestamp"), body) ? "wrong signature"
            : null;
    }

    /// <summary>Computes a Standard Webhooks 1.0 signature.</summary>
    public static string SignatureOf(string subscription, string eventId, string timestamp, byte[] body)
    {
        var signed = Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{eventId}.{timestamp}."));
        byte[] all = [.. signed, .. body];
        return $"v1,{Convert.ToBase64String(HMACSHA256.HashData(KeyOf(subscription), all))}";
    }

    private static byte[] KeyOf(string subscription) => SHA256.HashData(Encoding.UTF8.GetBytes(subscription));

    private static bool HasPayload(byte[] body, string subscription, string eventId)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            var isTyped = document.RootElement.TryGetProperty("type", out var type) && type.ValueEquals(SelectedType);
            var lesson = document.RootElement.GetProperty(isTyped ? "data" : "lesson");
            return lesson.GetProperty("id").GetString() == eventId && lesson.GetProperty("title").GetString() == subscription;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return false;
        }
    }
}
