using System.Collections.Immutable;

namespace Webhook.Domain;

/// <summary>Tells a queue's live events from its replayed events, so that neither has to be found by a scan.</summary>
/// <param name="Live">The positions of the queued events that were not replayed.</param>
/// <param name="Replayed">The queued replays, except for those without a learner.</param>
internal sealed record ReplayIndex(ImmutableSortedSet<long> Live, ImmutableSortedSet<(ulong Learner, long Position)> Replayed)
{
    public static ReplayIndex Create(ImmutableSortedDictionary<long, QueuedEvent> queued) => new(
        [.. queued.Values.Where(e => !e.IsReplayed).Select(e => e.Position)],
        [.. queued.Values.Where(e => e.IsReplayed).Select(KeyOf).OfType<(ulong, long)>()]);

    public ReplayIndex Add(QueuedEvent held)
    {
        if (!held.IsReplayed)
        {
            return this with { Live = Live.Add(held.Position) };
        }

        return KeyOf(held) is { } key ? this with { Replayed = Replayed.Add(key) } : this;
    }

    public ReplayIndex Remove(QueuedEvent held)
    {
        if (!held.IsReplayed)
        {
            return this with { Live = Live.Remove(held.Position) };
        }

        return KeyOf(held) is { } key ? this with { Replayed = Replayed.Remove(key) } : this;
    }

    /// <summary>The positions of a learner's replayed events that are ahead of <paramref name="position"/>, in order.</summary>
    public IEnumerable<long> ReplayedBefore(ulong learner, long position)
    {
        var end = IndexFor(learner, position);
        for (var i = IndexFor(learner, long.MinValue); i < end; i++)
        {
            yield return Replayed[i].Position;
        }
    }

    public int CountReplayedBefore(ulong learner, long position) =>
        IndexFor(learner, position) - IndexFor(learner, long.MinValue);

    /// <summary>The index that a key would have. The position is never a replay's, so the key is not in the set.</summary>
    private int IndexFor(ulong learner, long position) => ~Replayed.IndexOf((learner, position));

    private static (ulong Learner, long Position)? KeyOf(QueuedEvent replayed) =>
        PayloadIds.HashLearner(replayed.Payload) is { } learner ? (learner, replayed.Position) : null;
}
