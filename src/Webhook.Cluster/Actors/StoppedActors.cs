using Webhook.Domain;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Keeps an actor's state and backoff for its next incarnation, whatever stopped the actor. After a database failover, that state
/// may be the only copy of accepted events. The usual unplanned stop is a shard restart: Akka stops all of a shard's actors
/// when its remember-entities write fails.
/// </summary>
public sealed class StoppedActors
{
    /// <summary>Keeps the exponential backoff from overflowing.</summary>
    private const int MaxDoublings = 20;

    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, KeptState> _states = new(StringComparer.Ordinal);
    private readonly HashSet<KeptState> _superseded = [];
    private readonly Dictionary<KeptState, MemoryBudget.Share> _shares = [];
    private readonly Dictionary<string, (int Failures, Backoff Wait)> _backoffs = new(StringComparer.Ordinal);
    private readonly TimeSpan _maxBackoff;
    private readonly MemoryBudget _memory;

    /// <param name="maxBackoff">The longest that POSTs are delayed.</param>
    /// <param name="memory">Charged with the events and the deduplication window of each state.</param>
    public StoppedActors(TimeSpan maxBackoff, MemoryBudget memory)
    {
        _maxBackoff = maxBackoff;
        _memory = memory;
        Changed = new ChangedStates(memory, Rounds);
    }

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

    internal RepairRounds Rounds { get; } = new();

    internal ChangedStates Changed { get; }

    /// <summary>
    /// Whether a suspected loss may still affect a state. Running actors are read first and last, since a state can move between
    /// an actor and this class meanwhile.
    /// </summary>
    internal bool IsRepairing =>
        Rounds.HasUncheckedActors || Changed.Unchecked.Count > 0 || States.Any(state => state.CheckedRound < Rounds.Current)
        || Rounds.HasUncheckedActors;

    /// <summary>Keeps a state until the database is known to have it. Such states never expire.</summary>
    public void AddState(
        string id, SubscriptionSnapshot snapshot, Lineage lineage, DateTimeOffset stoppedAt, int checkedRound = 0,
        WriteTimes written = default)
    {
        lock (_lock)
        {
            if (FindState(id) is { } former)
            {
                Remove(former);
            }

            var state = new KeptState(id, snapshot, lineage, stoppedAt) { CheckedRound = checkedRound, Written = written };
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
            Forget(state, RepairRounds.Lost);
            if (remaining.Held.Count > 0)
            {
                _superseded.Add(Retain(new KeptState(state.SubscriptionId, new(remaining, []), state.Lineage, state.StoppedAt)
                {
                    CheckedRound = RepairRounds.Lost,
                }));
            }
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
        Rounds.Forget(state.Written, checkedRound);
        Remove(state);
    }

    /// <summary>
    /// Delays the next incarnation's POSTs, because the outcome of a POST was not recorded. Without an exponential backoff, a
    /// read-only database would make every endpoint get its events every few seconds.
    /// </summary>
    public void AddBackoff(string id, DateTimeOffset now)
    {
        lock (_lock)
        {
            var isConsecutive = _backoffs.TryGetValue(id, out var previous) && !HasExpired(previous.Wait, now);
            var failures = isConsecutive ? Math.Min(previous.Failures + 1, MaxDoublings) : 1;
            var delay = InitialBackoff * Math.Pow(2, failures - 1);
            _backoffs[id] = (failures, new Backoff(now, now + (delay < _maxBackoff ? delay : _maxBackoff)));
        }
    }

    public Backoff? FindBackoff(string id)
    {
        lock (_lock)
        {
            return _backoffs.TryGetValue(id, out var backoff) ? backoff.Wait : null;
        }
    }

    public void RemoveBackoff(string id)
    {
        lock (_lock)
        {
            _backoffs.Remove(id);
        }
    }

    /// <summary>Removes backoffs that no successful write has ended, as when a subscription moved to another node.</summary>
    public void RemoveExpiredBackoffs(DateTimeOffset now)
    {
        lock (_lock)
        {
            foreach (var (id, _) in _backoffs.Where(entry => HasExpired(entry.Value.Wait, now)).ToList())
            {
                _backoffs.Remove(id);
            }
        }
    }

    private KeptState Retain(KeptState kept)
    {
        var state = kept.Snapshot.State;
        _shares[kept] = new MemoryBudget.Share(_memory, isRetained: true);
        _shares[kept].Hold(state.Held, 0, state.Deduplication.Bytes);
        return kept;
    }

    private bool HasExpired(Backoff wait, DateTimeOffset now) => now - wait.Until > _maxBackoff;
}
