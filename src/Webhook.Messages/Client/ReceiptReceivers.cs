using Akka.Actor;

namespace Webhook.Messages;

/// <summary>
/// Chooses the actor to which a node sends a call's receipts. A receipt names only its event's ids, and can arrive long after its
/// call has ended, so no actor serves two calls with the same ids. Not thread-safe.
/// </summary>
/// <remarks>
/// Other calls share an actor, because a batch has one reply address, and the node starts actors of its own for each address.
/// </remarks>
internal sealed class ReceiptReceivers(IActorContext context, PendingReceipts receipts)
{
    internal const int MaxCallsPerReceiver = 16_384;

    /// <summary>Finding the unused receivers reads all pending calls, so it is not done for each new receiver.</summary>
    internal const int StartsPerCleanup = 64;

    /// <summary>Hashes of the ids that the current receiver has served. A collision only replaces the receiver early.</summary>
    private readonly HashSet<int> _usedIds = [];

    private readonly HashSet<IActorRef> _running = [];
    private IActorRef? _current;
    private long _starts;

    /// <summary>Moves the call to the current receiver, so that its event can share a batch with new events.</summary>
    public IActorRef ForBatch(PendingReceipt call)
    {
        if (_current is null || !TryJoinCurrent(call))
        {
            _current = StartReceiver();
            _usedIds.Clear();
            _usedIds.Add(call.Key.GetHashCode());
        }

        call.Receiver = _current;
        return _current;
    }

    /// <summary>Keeps the call's receiver, to which a receipt may be on its way, unless its actor system was replaced.</summary>
    public IActorRef ForRetry(PendingReceipt call) => call.Receiver is { } own && _running.Contains(own) ? own : ForBatch(call);

    private bool TryJoinCurrent(PendingReceipt call) =>
        ReferenceEquals(call.Receiver, _current)
        || (_usedIds.Count < MaxCallsPerReceiver && _usedIds.Add(call.Key.GetHashCode()));

    private IActorRef StartReceiver()
    {
        if (++_starts % StartsPerCleanup == 0)
        {
            foreach (var unused in _running.Except(receipts.Receivers).ToList())
            {
                _running.Remove(unused);
                context.Stop(unused);
            }
        }

        // The name is random, because a restarted sender can have the same address.
        var receiver = context.ActorOf(Props.Create<Receiver>(receipts), $"receipts-{Random.Shared.NextInt64():x}");
        _running.Add(receiver);
        return receiver;
    }

    private sealed class Receiver(PendingReceipts receipts) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            receipts.NoteReceipt();
            switch (message)
            {
                case ReceiptBatch batch:
                    foreach (var one in batch.Receipts)
                    {
                        receipts.Set(one, Self);
                    }

                    break;
                case Receipt receipt:
                    receipts.Set(receipt, Self);
                    break;
                default:
                    Unhandled(message);
                    break;
            }
        }
    }
}
