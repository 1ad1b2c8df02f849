using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Decides which types a subscription accepts, and which example stands for a type.</summary>
internal static class EventTypeRules
{
    /// <summary>The list does not apply to an event that was once accepted, and whose records a failover has lost.</summary>
    public static bool Admits(SubscriptionState state, AcceptEvent e) =>
        state.Settings!.Selection.Selects(e.Type)
        || e.IsResend
        || state.Deduplication.Find(e.EventId) is { IsLost: true };

    public static Rejected Unselected(AcceptEvent e) => new(
        e.SubscriptionId, e.EventId, RejectReason.NoSubscription, EventType.Field,
        $"The subscription has not selected the type {e.Type ?? EventType.Lesson}.");

    /// <summary>Whether <see cref="SampleOf"/> has the fields of real events, so that an expression can be tried on it.</summary>
    public static bool HasExample(DeliveryPolicy policy, string? type) =>
        TypeSelection.IsLesson(type) || policy.FindExample(type!) is not null;

    /// <summary>The catalog's example of a type, or else a built-in sample. Null for a lesson.</summary>
    public static byte[]? ExampleOf(DeliveryPolicy policy, string? type) =>
        type is null or EventType.Lesson ? null : policy.FindExample(type) ?? SampleEvent.Create(type);

    /// <summary>The example of any type, as it would be stored. <paramref name="type"/> can be null for a lesson.</summary>
    public static ReadOnlyMemory<byte> SampleOf(DeliveryPolicy policy, string? type) =>
        ExampleOf(policy, type) is { } example ? example : SampleLesson.Payload;
}
