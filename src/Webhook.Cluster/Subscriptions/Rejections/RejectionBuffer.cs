using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Holds rejections until they are stored. Final rejections that do not fit are still counted. Of the others, which senders
/// repeat, only the latest are kept. Thread-safe.
/// </summary>
/// <remarks>Typed events get only half of the room, because they may turn out to be unselected, and be discarded.</remarks>
internal sealed class RejectionBuffer(long maxBytes = 32 << 20)
{
    /// <summary>Limits the rejections that are not final, and their kinds.</summary>
    private const int MaxOthers = 1_000;

    /// <summary>Limits the subscriptions with an overflow. Only ids that are not known to exist can be turned away.</summary>
    private const int MaxOverflows = 100_000;

    private readonly Lock _gate = new();
    private readonly Queue<(string Subscription, RejectedEvent Event)> _final = [];
    private readonly Dictionary<(string Subscription, RejectReason Reason), Queue<RejectedEvent>> _others = [];
    private readonly Dictionary<RejectionSource, RejectionTally> _overflow = [];
    private long _bytes;
    private long _typedBytes;
    private int _otherCount;

    /// <summary>The number of rejections, without the overflow.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _final.Count + _otherCount;
            }
        }
    }

    public void Add(string subscriptionId, RejectedEvent rejected, bool isKnown)
    {
        lock (_gate)
        {
            if (!rejected.IsFinal)
            {
                AddOther(subscriptionId, rejected);
            }
            else if (_bytes < maxBytes && (rejected.Type is null || _typedBytes < maxBytes / 2))
            {
                _final.Enqueue((subscriptionId, rejected));
                AddBytes(rejected, SizeOf(rejected));
            }
            else if (isKnown || _overflow.Count < MaxOverflows)
            {
                AddOverflow(subscriptionId, RejectionTally.From(rejected));
            }
        }
    }

    public void AddOverflow(string subscriptionId, RejectionTally tally)
    {
        lock (_gate)
        {
            // Senders choose the types, so beyond the limit, further types count as lessons.
            var key = RejectionSource.From(subscriptionId, tally.Latest);
            if (_overflow.Count >= MaxOverflows && !_overflow.ContainsKey(key))
            {
                key = key with { Type = null };
            }

            _overflow[key] = RejectionTally.Add(_overflow.GetValueOrDefault(key), tally)!;
        }
    }

    /// <summary>Removes up to <paramref name="count"/> rejections, final ones first.</summary>
    public List<(string Subscription, RejectedEvent Event)> Take(int count)
    {
        lock (_gate)
        {
            List<(string Subscription, RejectedEvent Event)> batch = [];
            while (batch.Count < count && _final.TryDequeue(out var next))
            {
                batch.Add(next);
                AddBytes(next.Event, -SizeOf(next.Event));
            }

            foreach (var (kind, events) in _others)
            {
                while (batch.Count < count && events.TryDequeue(out var next))
                {
                    batch.Add((kind.Subscription, next));
                    _otherCount--;
                }

                if (events.Count == 0)
                {
                    _others.Remove(kind);
                }
            }

            return batch;
        }
    }

    /// <summary>Removes the counts of the rejections that did not fit, by subscription and type.</summary>
    public Dictionary<RejectionSource, RejectionTally> TakeOverflow()
    {
        lock (_gate)
        {
            var taken = _overflow.ToDictionary();
            _overflow.Clear();
            return taken;
        }
    }

    /// <summary>An estimate: the objects, plus the texts that a sender controls.</summary>
    private static int SizeOf(RejectedEvent e) =>
        400 + (2 * new[] { e.EventId, e.Type, e.Learner?.Email, e.Learner?.Id, e.Lesson?.Id, e.Lesson?.Title }
            .Sum(text => text?.Length ?? 0));

    private void AddBytes(RejectedEvent rejected, int bytes)
    {
        _bytes += bytes;
        _typedBytes += rejected.Type is null ? 0 : bytes;
    }

    private void AddOther(string subscriptionId, RejectedEvent rejected)
    {
        if (!_others.TryGetValue((subscriptionId, rejected.Reason), out var events))
        {
            if (_others.Count >= MaxOthers)
            {
                return;
            }

            _others[(subscriptionId, rejected.Reason)] = events = new Queue<RejectedEvent>();
        }
        else if (events.Count >= RejectionTable.Kept || _otherCount >= MaxOthers)
        {
            events.Dequeue();
            _otherCount--;
        }

        events.Enqueue(rejected);
        _otherCount++;
    }
}

/// <summary>What decides whether a rejection concerns its subscription.</summary>
/// <param name="Subscription">The subscription id, which may be unknown.</param>
/// <param name="Type">Null for a lesson.</param>
/// <param name="WasAccepted">If true, the rejection concerns the subscription although the type is not selected.</param>
internal readonly record struct RejectionSource(string Subscription, string? Type, bool WasAccepted)
{
    public static RejectionSource From(string subscription, RejectedEvent rejected) =>
        new(subscription, rejected.Type, rejected.IsUnselected);
}
