using Newtonsoft.Json;
using Webhook.Messages.Serialization;

namespace Webhook.Messages;

/// <summary>Several receipts for batched events in a single message, in no particular order.</summary>
/// <param name="Receipts">The receipts that were issued since the previous batch.</param>
public sealed record ReceiptBatch(
    // Akka's default serializer would store the list's type, and cannot create the type of a collection expression.
    [property: JsonProperty(TypeNameHandling = TypeNameHandling.None)] IReadOnlyList<Receipt> Receipts)
{
    internal static ReceiptLists Split(ReceiptBatch batch) => new(
        [.. batch.Receipts.OfType<Accepted>().Select(ToBatched)],
        [.. batch.Receipts.OfType<Duplicate>().Select(ToBatched)],
        [
            .. batch.Receipts.OfType<Rejected>().Select(static rejected => new BatchedRejection
            {
                SubscriptionId = rejected.SubscriptionId,
                EventId = rejected.EventId,
                Reason = rejected.Reason,
                Field = rejected.Field,
                Detail = rejected.Detail,
                RetryAfter = rejected.RetryAfter,
            }),
        ]);

    internal static ReceiptBatch Join(ReceiptLists lists) => new(
        [
            .. lists.Accepted.Select(static accepted => new Accepted(accepted.SubscriptionId, accepted.EventId)),
            .. lists.Duplicate.Select(static duplicate => new Duplicate(duplicate.SubscriptionId, duplicate.EventId)),
            .. lists.Rejected.Select(static rejected =>
                new Rejected(rejected.SubscriptionId, rejected.EventId, rejected.Reason, rejected.Field, rejected.Detail)
                {
                    RetryAfter = rejected.RetryAfter,
                }),
        ]);

    private static BatchedReceipt ToBatched(Receipt receipt) =>
        new() { SubscriptionId = receipt.SubscriptionId, EventId = receipt.EventId };
}
