using Akka.Actor;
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
/// <param name="Meter">Counts receipts, attempts and journal failures.</param>
/// <param name="Outcomes">Logs the outcomes of attempts.</param>
/// <param name="WriteFailures">Subscriptions whose last write failed.</param>
/// <param name="Region">The shard region, for rerouting messages.</param>
/// <param name="NotifyOperators">Sends a notification to the operators' subscription. Returns a rejection if that subscription
/// does not exist or does not reply.</param>
/// <param name="DeletePayloads">Deletes payloads from the journal.</param>
/// <param name="UpdateList">Writes a row of the subscription list.</param>
/// <param name="Memory">The memory budget for queued events.</param>
/// <param name="RestoreLostRecords">Stores a state if the database lacks its latest records. Returns how many it lacked.</param>
public sealed record SubscriptionServices(
    DeliveryPolicy Policy,
    TimeSpan PassivateAfter,
    string Node,
    IPostQueue Posts,
    SecretVault Secrets,
    SemaphoreSlim Admission,
    WebhookMeter Meter,
    DeliveryLog Outcomes,
    WriteFailures WriteFailures,
    Func<IActorRef> Region,
    Func<AcceptEvent, Task<Receipt>> NotifyOperators,
    Func<PayloadDeletion, Task> DeletePayloads,
    Action<SubscriptionListRow> UpdateList,
    MemoryBudget Memory,
    Func<string, SubscriptionSnapshot, Task<long>> RestoreLostRecords);
