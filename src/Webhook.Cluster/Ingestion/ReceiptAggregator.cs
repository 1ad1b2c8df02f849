using Akka.Actor;
using Webhook.Messages;

namespace Webhook.Cluster.Ingestion;

/// <summary>Combines receipts for one sender that arrive close together into a single message.</summary>
internal sealed class ReceiptAggregator : UntypedActor
{
    private const int MaxReceipts = 128;

    /// <summary>
    /// The maximum size of a batch of receipts. Remoting drops messages above its frame limit of 256,000 bytes.
    /// </summary>
    private const int MaxBytes = 240_000;

    /// <summary>The size of a receipt's JSON without its strings.</summary>
    private const int OverheadBytes = 200;

    /// <summary>The length of a JSON escape sequence.</summary>
    private const int MaxBytesPerCharacter = 6;

    private readonly ActorBatcher<Receipt> _batcher;

    public ReceiptAggregator(IActorRef sender) => _batcher = new ActorBatcher<Receipt>(
        MaxReceipts,
        MaxBytes,
        EstimateBytes,
        receipts => sender.Tell(receipts is [var only] ? only : new ReceiptBatch(receipts)),
        TimeProvider.System);

    public static Props For(IActorRef sender) => Props.Create<ReceiptAggregator>(sender);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Receipt receipt:
                _batcher.Add(receipt, Self);
                break;
            case Flush:
                _batcher.Send();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void PostStop() => _batcher.Send();

    private static int EstimateBytes(Receipt receipt)
    {
        var characters = receipt.SubscriptionId.Length + receipt.EventId.Length;
        if (receipt is Rejected rejected)
        {
            characters += (rejected.Field?.Length ?? 0) + rejected.Detail.Length;
        }

        return OverheadBytes + (MaxBytesPerCharacter * characters);
    }
}
