using Webhook.Cluster.Repair;
using Webhook.Domain;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Keeps an actor's state for its next incarnation, whatever stopped the actor. After a database failover, that state may be the
/// only copy of accepted events. The usual unplanned stop is a shard restart: Akka stops all of a shard's actors when its
/// remember-entities write fails.
/// </summary>
/// <param name="rounds">Tracks each state until it is removed.</param>
/// <param name="memory">Charged with the events and the deduplication window of each state.</param>
public sealed class StoppedActors(RepairRounds rounds, MemoryBudget memory)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, KeptState> _states = new(StringComparer.Ordinal);
    private readonly HashSet<KeptState> _superseded = [];
    private readonly Dictionary<KeptState, MemoryBudget.Share> _shares = [];

    /// <summary>The unverified states that no incarnation has taken over yet, and those whose events must be resent.</summary>
    public IReadOnlyList<KeptState> States
    {
        get
        {
            lock (_lock)
            {
                return [.. _superseded, .. _states.Values];
            }
        }
    }

    internal RepairRounds Rounds => rounds;

    internal ChangedStates Changed { get; } = new(memory);

    /// <summary>Keeps a state until the database is known to have it. Such states never expire.</summary>
    public void AddState(
        string id, SubscriptionSnapshot snapshot, Lineage lineage, DateTimeOffset stoppedAt, int checkedRound = 0,
        WriteTimes written = default)
    {
        lock (_lock)
        {
            var state = new KeptState(id, snapshot, lineage, stoppedAt)
            {
                Copy = rounds.TrackState(checkedRound),
                Written = written,
            };
            if (FindState(id) is { } former)
            {
                Remove(former);
            }

            _states[id] = Retain(state);
        }
    }

    /// <summary>The state that the previous incarnation has left for the next; null if there is none.</summary>
    public KeptState? FindState(string id)
    {
        lock (_lock)
        {
            return _states.GetValueOrDefault(id) ?? Changed.Find(id);
        }
    }

    /// <summary>
    /// Replaces a state that cannot be restored with the events that remain to be resent. They are no longer offered to the next
    /// incarnation, and its own state does not replace them.
    /// </summary>
    public void Supersede(KeptState state, SubscriptionState remaining)
    {
        lock (_lock)
        {
            if (remaining.Held.Count > 0)
            {
                _superseded.Add(Retain(new KeptState(state.SubscriptionId, new(remaining, []), state.Lineage, state.StoppedAt)
                {
                    Copy = rounds.TrackState(RepairRounds.Lost),
                }));
            }

            Forget(state, RepairRounds.Lost);
        }
    }

    public bool Contains(KeptState state)
    {
        lock (_lock)
        {
            return FindState(state.SubscriptionId) == state || _superseded.Contains(state);
        }
    }

    /// <summary>Removes a state that an incarnation has taken over.</summary>
    public void Remove(KeptState state)
    {
        lock (_lock)
        {
            state.Copy.Release();
            Changed.Remove(state);
            if (_shares.Remove(state, out var share))
            {
                share.Release();
                if (!_superseded.Remove(state))
                {
                    _states.Remove(state.SubscriptionId);
                }
            }
        }
    }

    /// <summary>Removes a state that this node can no longer repair.</summary>
    /// <param name="state">The state.</param>
    /// <param name="checkedRound">The round in which the database had the state, or <see cref="RepairRounds.Lost"/>.</param>
    public void Forget(KeptState state, int checkedRound)
    {
        state.Copy.SetChecked(checkedRound);
        state.Copy.Forget(state.Written);
        Remove(state);
    }

    private KeptState Retain(KeptState kept)
    {
        var state = kept.Snapshot.State;
        _shares[kept] = new MemoryBudget.Share(memory, isRetained: true);
        _shares[kept].Hold(state.Held, 0, state.Deduplication.Bytes);
        return kept;
    }
}
