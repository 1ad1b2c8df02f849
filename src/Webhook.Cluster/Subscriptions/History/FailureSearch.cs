using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Lists the attempts within the retention period that delivered nothing, newest first.</summary>
internal sealed class FailureSearch(SubscriptionClient client, EventHistory history, DeliveryPolicy policy, TimeProvider clock)
{
    public async Task<Result<AttemptList>> PageAsync(string id, long? after, int limit, CancellationToken cancellation)
    {
        var start = await client.AskAsync(new GetGenerationStart(id), cancellation);
        if (start.IsRejected)
        {
            return start.Rejection;
        }

        return await history.FailedAsync(id, start.Value, clock.GetUtcNow() - policy.Retention, after, limit, cancellation);
    }
}
