using Akka.Actor;

namespace Webhook.Cluster.Ingestion;

/// <summary>Gives each sender a child actor of the gateway, to which the subscriptions reply. Not thread-safe.</summary>
/// <param name="context">The gateway's context.</param>
/// <param name="createChild">Returns the child actor for a sender.</param>
/// <param name="maxSenders">The limit on child actors. Further senders get their receipts directly.</param>
internal sealed class ReplyActors(
    IActorContext context, Func<IActorRef, Props> createChild, int maxSenders = ReplyActors.MaxSenders)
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

            _bySender[sender] = entry = new Entry(context.ActorOf(createChild(sender)));
        }

        entry.IsUsed = true;
        return entry.Child;
    }

    /// <summary>Stops the child actors whose senders have sent nothing since the previous call.</summary>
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
}
