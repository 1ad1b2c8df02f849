using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Lists the attempts within the retention period that delivered nothing, newest first.</summary>
internal sealed class FailureSearch(
    SubscriptionClient client, JournalReader journal, SearchLimiter limiter, DeliveryPolicy policy, TimeProvider clock)
{
    public async Task<Result<AttemptList>> PageAsync(string id, long? after, int limit, CancellationToken cancellation)
    {
        var start = await client.AskAsync(new GetGenerationStart(id), cancellation);
        if (start.IsRejected)
        {
            return start.Rejection;
        }

        var since = clock.GetUtcNow() - policy.Retention;
        return await limiter.RunAsync(
            id, () => new FailureScan(journal, id, start.Value, limiter.Timeout).ReadAsync(since, after, limit, cancellation),
            cancellation);
    }
}
