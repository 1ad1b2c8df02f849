using Webhook.Cluster.Actors;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>Keeps the rejections of unselected types from being stored.</summary>
public interface IRejectionScreen
{
    /// <summary>Returns the pairs whose subscription has replied that it does not select the type. Null is a lesson.</summary>
    Task<HashSet<(string Subscription, string? Type)>> FindUnselectedAsync(
        IEnumerable<(string Subscription, string? Type)> pairs, CancellationToken cancellationToken);

    /// <summary>Reports a rejection that concerns its subscription.</summary>
    void Passed(string subscriptionId, RejectedEvent rejected);
}

/// <summary>
/// Asks the subscriptions, because gateways, senders and relays reject an event without knowing the list. One malformed event,
/// sent to everyone, would otherwise turn every customer red.
/// </summary>
/// <param name="services">Resolves on use, because the client and the log depend on the writer that uses this class.</param>
internal sealed class RejectionScreen(IServiceProvider services) : IRejectionScreen
{
    public async Task<HashSet<(string Subscription, string? Type)>> FindUnselectedAsync(
        IEnumerable<(string Subscription, string? Type)> pairs, CancellationToken cancellationToken)
    {
        var client = services.GetRequiredService<SubscriptionClient>();
        var unselected = await Task.WhenAll(pairs.Distinct().GroupBy(pair => pair.Subscription).Select(async subscription =>
        {
            var reply = await client.AskAsync(new GetSubscription(subscription.Key), cancellationToken);
            if (reply.Value is not { } view)
            {
                return [];
            }

            return subscription.Where(pair => !view.Selection.Concerns(pair.Type));
        }));
        return [.. unselected.SelectMany(found => found)];
    }

    public void Passed(string subscriptionId, RejectedEvent rejected) =>
        services.GetRequiredService<RejectionLog>().LogIfTyped(subscriptionId, rejected);
}
