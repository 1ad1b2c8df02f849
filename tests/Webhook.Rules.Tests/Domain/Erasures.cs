using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>An erasure reads the payload, so these events each name a learner, whose id is the event's id.</summary>
internal static class Erasures
{
    public static void AcceptLessons(this TestSubscription subscription, params string[] eventIds)
    {
        foreach (var id in eventIds)
        {
            subscription.Accept(id, $$"""{"user":{"id":"{{id}}","name":"Ann","email":""} }""");
        }
    }

    public static object? Erase(this TestSubscription subscription, string eventId)
    {
        var key = new EventKey(eventId, subscription.Durable.Deduplication.Find(eventId)!.AcceptedAt);
        return subscription.Do(new EraseLearnerEvents(TestSubscription.Id, new LearnerKey(null, eventId), [key]));
    }
}
