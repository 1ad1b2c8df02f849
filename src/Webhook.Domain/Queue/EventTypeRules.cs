using System.Text;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Decides which types a subscription accepts, and in which form expressions and the endpoint see an event.</summary>
internal static class EventTypeRules
{
    private static readonly byte[] LessonLabel = Encoding.UTF8.GetBytes($"{{\"{EventType.Field}\":\"{EventType.Lesson}\",");

    /// <summary>The list does not apply to an event that was once accepted, and whose records a failover has lost.</summary>
    public static bool Admits(SubscriptionState state, AcceptEvent e) =>
        EventTypeList.Selects(state.Settings!.EventTypes, e.Type)
        || e.IsResend
        || state.Deduplication.Find(e.EventId) is { IsLost: true };

    public static Rejected Unselected(AcceptEvent e) => new(
        e.SubscriptionId, e.EventId, RejectReason.NoSubscription, EventType.Field,
        $"The subscription has not selected the type {e.Type ?? EventType.Lesson}.");

    /// <summary>
    /// The payload as expressions and the endpoint see it: while there is a list, a lesson names its type too. The stored payload
    /// never does, or a resend after a change of the list would be a conflict.
    /// </summary>
    public static ReadOnlyMemory<byte> Label(ReadOnlyMemory<byte> payload, bool hasList)
    {
        if (!hasList || payload.IsEmpty || !EventType.NameIn(payload.Span).IsEmpty)
        {
            return payload;
        }

        return (byte[])[.. LessonLabel, .. payload.Span[1..]];
    }

    /// <summary>The type that tests and checks send unless they name one: null if lessons are selected.</summary>
    public static string? DefaultType(string? list) => EventTypeList.Selects(list, null) ? null : EventTypeList.Parse(list)![0];

    /// <summary>The catalog's example of a type, or else a built-in sample. Null for a lesson.</summary>
    public static byte[]? ExampleOf(DeliveryPolicy policy, string? type) =>
        type is null or EventType.Lesson ? null : policy.FindExample(type) ?? SampleEvent.Create(type);

    /// <summary>The example of any type, as expressions see it. <paramref name="type"/> can be null for a lesson.</summary>
    public static ReadOnlyMemory<byte> SampleOf(DeliveryPolicy policy, string? type, bool hasList) =>
        Label(ExampleOf(policy, type) is { } example ? example : SampleLesson.Payload, hasList);
}
