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

    /// <summary>A type's example as it would be stored, or else a built-in sample. A null type means a lesson.</summary>
    public static ReadOnlyMemory<byte> SampleOf(DeliveryPolicy policy, string? type)
    {
        if (TypeSelection.IsLesson(type))
        {
            return SampleLesson.Payload;
        }

        return policy.FindExample(type!) ?? SampleEvent.Create(type!);
    }
}
