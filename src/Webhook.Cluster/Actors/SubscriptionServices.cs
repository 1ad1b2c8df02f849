using Akka.Hosting;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Telemetry;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Actors;

/// <summary>The dependencies that all subscription actors on a node share.</summary>
/// <param name="Policy">The retry interval, the number of retries and the limits.</param>
/// <param name="PassivateAfter">How long an idle actor stays in memory.</param>
/// <param name="Node">This node's remoting address (<c>host:port</c>).</param>
/// <param name="Posts">Sends the POSTs.</param>
/// <param name="Secrets">Encrypts header values and signing secrets.</param>
/// <param name="Admission">Limits the events that are waiting for the journal. If the journal's own buffer overflowed, the
/// writes of unrelated subscriptions would fail.</param>
/// <param name="Meter">Counts attempts and journal failures.</param>
/// <param name="Receipts">Counts receipts, and logs and stores rejections.</param>
/// <param name="Outcomes">Logs the outcomes of attempts.</param>
/// <param name="Stopped">The states that earlier incarnations have left for the next.</param>
/// <param name="Backoffs">Delays POSTs after an incarnation has failed to record one.</param>
/// <param name="Region">The shard region, for rerouting messages.</param>
/// <param name="Operators">Sends notifications to the operators' subscription.</param>
/// <param name="Pruner">Deletes payloads from the journal.</param>
/// <param name="List">Writes rows of the subscription list.</param>
/// <param name="Memory">The memory budget for queued events and deduplication windows.</param>
/// <param name="LostRecords">Repairs the journal after a failover.</param>
public sealed record SubscriptionServices(
    DeliveryPolicy Policy,
    TimeSpan PassivateAfter,
    string Node,
    IPostQueue Posts,
    SecretVault Secrets,
    SemaphoreSlim Admission,
    WebhookMeter Meter,
    ReceiptRecorder Receipts,
    DeliveryLog Outcomes,
    StoppedActors Stopped,
    PostBackoffs Backoffs,
    IRequiredActor<SubscriptionActor> Region,
    IOperatorNotifier Operators,
    IJournalPruner Pruner,
    ISubscriptionListWriter List,
    MemoryBudget Memory,
    ILostRecords LostRecords)
{
    public ErasedEvents Erased { get; init; } = new();
}

public interface IOperatorNotifier
{
    /// <summary>Returns a rejection if the operators' subscription does not exist or does not reply.</summary>
    Task<Receipt> NotifyAsync(AcceptEvent notification);
}

public interface IJournalPruner
{
    Task RunAsync(PayloadDeletion deletion);
}

public interface ISubscriptionListWriter
{
    void Update(SubscriptionListRow row);
}

public interface ILostRecords
{
    /// <summary>Compares a state with the database, and stores it on <see cref="RepairAction.Restore"/>.</summary>
    /// <param name="subscriptionId">The subscription.</param>
    /// <param name="known">A state that was already durable.</param>
    /// <param name="lineage">The records that the state was built from.</param>
    /// <param name="otherOwnerAt">The last record of an incarnation that is running without the state; otherwise null.</param>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    Task<RepairDecision> RepairAsync(
        string subscriptionId, SubscriptionSnapshot known, Lineage lineage, long? otherOwnerAt = null);
}
