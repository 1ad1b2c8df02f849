using Akka.Actor;
using Webhook.Messages;

namespace Webhook.Cluster.Ingestion;

/// <summary>
/// Batches the receipts for senders that send batches of events. Each such sender gets a child actor of the gateway, to which the
/// subscriptions reply. Not thread-safe.
/// </summary>
/// <param name="context">The gateway's context.</param>
/// <param name="maxSenders">The limit on child actors. Further senders get individual receipts.</param>
internal sealed class ReceiptAggregator(IActorContext context, int maxSenders = ReceiptAggregator.MaxSenders)
{
    /// <summary>
    /// How often idle child actors are stopped. Within this time, a sender retries any event for which it has no receipt.
    /// </summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The default limit on child actors. Enough for all direct senders, plus those whose events other nodes forward.
    /// </summary>
    private const int MaxSenders = 10_000;

    private readonly Dictionary<IActorRef, Entry> _bySender = [];

    /// <summary>The actor that collects the receipts for <paramref name="sender"/>.</summary>
    public IActorRef ReceiverFor(IActorRef sender)
    {
        if (!_bySender.TryGetValue(sender, out var entry))
        {
            if (_bySender.Count >= maxSenders)
            {
                return sender;
            }

            _bySender[sender] = entry = new Entry(context.ActorOf(Props.Create(() => new SenderReceipts(sender))));
        }

        entry.IsUsed = true;
        return entry.Child;
    }

    /// <summary>Stops the child actors whose senders have sent no batch since the previous call.</summary>
    public void StopUnused()
    {
        foreach (var (sender, entry) in _bySender)
        {
            if (!entry.IsUsed)
            {
                _bySender.Remove(sender);
                entry.Child.Tell(PoisonPill.Instance);
            }

            entry.IsUsed = false;
        }
    }

    private sealed class Entry(IActorRef child)
    {
        public IActorRef Child => child;

        public bool IsUsed { get; set; }
    }

    /// <summary>Combines receipts for one sender that arrive close together into a single message.</summary>
    private sealed class SenderReceipts : UntypedActor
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

        public SenderReceipts(IActorRef sender) => _batcher = new ActorBatcher<Receipt>(
            MaxReceipts,
            MaxBytes,
            EstimateBytes,
            receipts => sender.Tell(receipts is [var only] ? only : new ReceiptBatch(receipts)),
            TimeProvider.System);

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
}
