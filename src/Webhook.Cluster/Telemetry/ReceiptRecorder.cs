using Webhook.Messages;

namespace Webhook.Cluster.Telemetry;

/// <summary>Sees every receipt that the node sends. Counts it, and logs and stores it if it is a rejection.</summary>
/// <param name="meter">Counts receipts.</param>
/// <param name="rejections">Logs and stores rejections.</param>
/// <param name="accepting">Notes the subscriptions whose stored rejections an accepted event may have resolved.</param>
public sealed class ReceiptRecorder(WebhookMeter meter, RejectionLog rejections, AcceptingSubscriptions accepting)
{
    /// <summary>A rejected event's payload lets support find the event by its learner.</summary>
    public void Record(Receipt receipt, ReadOnlyMemory<byte> payload = default)
    {
        meter.CountReceipt(receipt);
        if (receipt is Rejected rejected)
        {
            rejections.Record(rejected, payload);
        }
        else
        {
            accepting.Add(receipt.SubscriptionId);
        }
    }

    /// <summary>Takes an outbox's report that an unselected event was once accepted. Its receipt was already counted.</summary>
    public void RecordUnselectedResend(Rejected report) => rejections.RecordAny(report, payload: default);
}
