using System.Collections.Concurrent;
using Webhook.Domain;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Tracks which running actors have yet to check the database, and which writes can no longer be checked. A round begins whenever
/// the node suspects a loss, and a check counts for the round in which it started.
/// </summary>
internal sealed class RepairRounds
{
    /// <summary>Takes the place of a round for a state that the database lacks.</summary>
    public const int Lost = -1;

    private readonly ConcurrentDictionary<object, int> _checked = new();
    private readonly Lock _lock = new();
    private int _current;
    private WriteTimes _forgotten;
    private WriteTimes _unrepairable;

    public int Current => Volatile.Read(ref _current);

    public bool HasUncheckedActors => _checked.Any(actor => actor.Value < Current);

    /// <summary>The latest writes among the states that left memory without passing a check in this round.</summary>
    public WriteTimes Unrepairable
    {
        get
        {
            lock (_lock)
            {
                return _unrepairable;
            }
        }
    }

    public void Begin()
    {
        lock (_lock)
        {
            _unrepairable = _forgotten;
            Interlocked.Increment(ref _current);
        }
    }

    /// <summary>Call this before a state leaves memory, so that it counts either as unchecked or as unrepairable.</summary>
    public void Forget(WriteTimes written, int checkedRound)
    {
        lock (_lock)
        {
            _forgotten = _forgotten.Max(written);
            if (checkedRound < _current)
            {
                _unrepairable = _unrepairable.Max(written);
            }
        }
    }

    public void SetChecked(object actor, int round) => _checked[actor] = round;

    public void Remove(object actor) => _checked.TryRemove(actor, out _);
}
