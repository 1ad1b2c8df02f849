using System.Collections.Concurrent;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Tracks which running actors have yet to check the database. A round begins whenever the node suspects a loss, and a check
/// counts for the round in which it started.
/// </summary>
internal sealed class RepairRounds
{
    private readonly ConcurrentDictionary<object, int> _checked = new();
    private int _current;

    public int Current => Volatile.Read(ref _current);

    public bool HasUncheckedActors => _checked.Any(actor => actor.Value < Current);

    public void Begin() => Interlocked.Increment(ref _current);

    public int GetChecked(object actor) => _checked.GetValueOrDefault(actor);

    public void SetChecked(object actor, int round) => _checked[actor] = round;

    public void Remove(object actor) => _checked.TryRemove(actor, out _);
}
