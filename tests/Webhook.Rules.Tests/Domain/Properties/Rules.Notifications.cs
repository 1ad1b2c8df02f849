using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain.Properties;

/// <summary>Checks operator notifications against the journal.</summary>
internal sealed partial class Rules
{
    private readonly Dictionary<string, AcceptEvent> _told = new(StringComparer.Ordinal);

    /// <summary>Accepts a notification as the operators' subscription would. A resend must be byte-identical.</summary>
    public void Tell(AcceptEvent notification)
    {
        if (!_told.TryAdd(notification.EventId, notification))
        {
            Assert.Equal(_told[notification.EventId].Payload.ToArray(), notification.Payload.ToArray());
        }
    }

    /// <summary>Every notification in the journal was sent, and no others.</summary>
    public void CheckAllIsTold()
    {
        Assert.Equal(ToTell().Order(StringComparer.Ordinal), _told.Keys.Order(StringComparer.Ordinal));
        Assert.Empty(subscription.Durable.Notifications.Waiting);
    }

    private IEnumerable<string> ToTell()
    {
        var isOut = false;
        var isFull = false;
        var toldAt = DateTimeOffset.MinValue;
        var state = SubscriptionState.Initial;
        foreach (var happened in subscription.Journal)
        {
            var before = state;
            state = SubscriptionRules.Apply(before, happened);
            (isOut, isFull) = happened is SubscriptionCreated or SubscriptionRecreated { HasExpired: true }
                ? (false, false)
                : (isOut, isFull);
            isFull &= happened.Parts is not [EventsDelivered first, ..] || happened.Parts.Count == 1 || IsStillFull(SubscriptionRules.Apply(before, first));
            string? kind = null;
            if (state.IsSuspended && !before.IsSuspended)
            {
                if (!isOut || happened.At - toldAt >= TimeSpan.FromDays(1))
                {
                    (kind, toldAt) = ("suspended", happened.At);
                }

                isOut = true;
            }
            else if (isOut && happened is EventsDelivered delivered && delivered.Deliveries.Any(d => d.ResetsRetries))
            {
                (kind, isOut) = ("recovered", false);
            }
            else if (happened is (EventRefused or TransformationFailed) && state.Held.Parked.Count > before.Held.Parked.Count)
            {
                kind = "parked";
            }
            else if (!isFull
                && happened is (EventAccepted or EventsAccepted or DeliveredEventReplayed)
                && state.Held.Count * 5 >= subscription.Policy.EventLimit * 4)
            {
                (kind, isFull) = ("nearly_full", true);
            }

            isFull &= happened is not (EventsDelivered or EventDropped) || IsStillFull(state);
            if (kind is not null)
            {
                yield return $"{TestSubscription.Id}:{state.LastRecord}:{kind}";
            }
        }
    }

    private bool IsStillFull(SubscriptionState state) => state.Held.Count * 2 >= subscription.Policy.EventLimit;
}
