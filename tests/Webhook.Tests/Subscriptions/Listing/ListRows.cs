using Webhook.Domain;

namespace Webhook.Tests.Subscriptions.Listing;

internal static class ListRows
{
    public static SubscriptionListRow Row(string id, int generation, long sequenceNumber, string phase) =>
        new(id, "example.com", phase, 1, 0, null, generation, sequenceNumber);
}
