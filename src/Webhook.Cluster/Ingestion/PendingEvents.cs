using Akka.Actor;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Ingestion;

/// <summary>
/// Remembers the events that the gateway has forwarded until their receipts pass by, so that it can retry them. Only events that
/// arrive alone are remembered. Batches carry the load and stay cheap, and a sender retries a lost batch's events individually.
/// </summary>
internal sealed class PendingEvents(TimeProvider clock)
{
    /// <summary>The limit on the memory of all pending events. Further events are retried only by their senders.</summary>
    internal const int MaxBytes = 32 * 1024 * 1024;

    /// <summary>A sender that has not repeated an event for this long has given up, or has moved to another node.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private const int OverheadBytes = 500;

    private readonly Lock _lock = new();
    private readonly Dictionary<(IActorRef Relay, string SubscriptionId, string EventId), Entry> _entries = [];
    private long _added;
    private int _bytes;

    /// <summary>An actor that passes receipts on to <paramref name="sender"/>, and forgets their events.</summary>
    public Props RelayTo(IActorRef sender) => Props.Create<Relay>(this, sender);

    /// <summary>Remembers an event whose receipt goes to <paramref name="relay"/>. A retry keeps the event's position.</summary>
    public void Add(AcceptEvent accept, IActorRef relay)
    {
        lock (_lock)
        {
            var key = (relay, accept.SubscriptionId, accept.EventId);
            if (_entries.TryGetValue(key, out var entry))
            {
                _entries[key] = entry with { SentAt = clock.GetTimestamp() };
            }
            else if (SizeOf(accept) <= MaxBytes - _bytes)
            {
                _entries[key] = new Entry(accept, _added++, clock.GetTimestamp());
                _bytes += SizeOf(accept);
            }
        }
    }

    /// <summary>Returns the events without a receipt, in the order of their arrival.</summary>
    public List<(AcceptEvent Event, IActorRef Relay)> GetAll()
    {
        lock (_lock)
        {
            RemoveExpired();
            return [.. _entries.OrderBy(e => e.Value.Position).Select(e => (e.Value.Event, e.Key.Relay))];
        }
    }

    public void RemoveExpired()
    {
        lock (_lock)
        {
            foreach (var (key, entry) in _entries)
            {
                if (clock.GetElapsedTime(entry.SentAt) >= Lifetime)
                {
                    Remove(key);
                }
            }
        }
    }

    private static int SizeOf(AcceptEvent accept) => accept.Payload.Length + OverheadBytes;

    private void Remove((IActorRef, string, string) key)
    {
        lock (_lock)
        {
            if (_entries.Remove(key, out var entry))
            {
                _bytes -= SizeOf(entry.Event);
            }
        }
    }

    private readonly record struct Entry(AcceptEvent Event, long Position, long SentAt);

    private sealed class Relay(PendingEvents pending, IActorRef sender) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is Receipt receipt)
            {
                pending.Remove((Self, receipt.SubscriptionId, receipt.EventId));
            }

            sender.Forward(message);
        }
    }
}
