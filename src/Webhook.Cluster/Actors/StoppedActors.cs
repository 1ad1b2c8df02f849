using Webhook.Domain;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Keeps an actor's state and backoff for its next incarnation, whatever stopped the actor. After a database failover, that state
/// may be the only copy of accepted events. The usual unplanned stop is a shard restart: Akka stops all of a shard's actors
/// when its remember-entities write fails.
/// </summary>
/// <param name="maxBackoff">The longest that POSTs are delayed.</param>
/// <param name="memory">Charged with the events and the deduplication window of each state.</param>
public sealed class StoppedActors(TimeSpan maxBackoff, MemoryBudget memory)
{
    /// <summary>Keeps the exponential backoff from overflowing.</summary>
    private const int MaxDoublings = 20;

    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, UnverifiedState> _states = new(StringComparer.Ordinal);
    private readonly HashSet<UnverifiedState> _superseded = [];
    private readonly Dictionary<string, (int Failures, Backoff Wait)> _backoffs = new(StringComparer.Ordinal);

    /// <summary>The states that no incarnation has taken over yet, and those whose events must still be resent.</summary>
    public IReadOnlyList<UnverifiedState> States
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

    /// <summary>Whether a suspected loss may still affect a state. Running actors come first, since they may stop.</summary>
    internal bool IsRepairing => Rounds.HasUncheckedActors || States.Any(state => state.CheckedRound < Rounds.Current);

    /// <summary>Keeps a state until the database is known to have it. States never expire.</summary>
    public void AddState(
        string id, SubscriptionSnapshot snapshot, Lineage lineage, DateTimeOffset stoppedAt, int checkedRound = 0)
    {
        lock (_lock)
        {
            _states.GetValueOrDefault(id)?.Memory.Release();
            _states[id] = Retain(id, snapshot, lineage, stoppedAt);
            _states[id].CheckedRound = checkedRound;
        }
    }

    /// <summary>The state that the previous incarnation has left for the next; null if there is none.</summary>
    public UnverifiedState? FindState(string id)
    {
        lock (_lock)
        {
            return _states.GetValueOrDefault(id);
        }
    }

    /// <summary>
    /// Replaces a state that cannot be restored with the events that remain to be resent. They are no longer offered to the next
    /// incarnation, and its own state does not replace them.
    /// </summary>
    public void Supersede(UnverifiedState state, SubscriptionState remaining)
    {
        lock (_lock)
        {
            Remove(state);
            if (remaining.Held.Count > 0)
            {
                _superseded.Add(
                    Retain(state.SubscriptionId, new SubscriptionSnapshot(remaining, []), state.Lineage, state.StoppedAt));
            }
        }
    }

    public bool Contains(UnverifiedState state)
    {
        lock (_lock)
        {
            return _states.GetValueOrDefault(state.SubscriptionId) == state || _superseded.Contains(state);
        }
    }

    public void Remove(UnverifiedState state)
    {
        lock (_lock)
        {
            if (_superseded.Remove(state) || (Contains(state) && _states.Remove(state.SubscriptionId)))
            {
                state.Memory.Release();
            }
        }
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
            _backoffs[id] = (failures, new Backoff(now, now + (delay < maxBackoff ? delay : maxBackoff)));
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

    private UnverifiedState Retain(string id, SubscriptionSnapshot snapshot, Lineage lineage, DateTimeOffset stoppedAt)
    {
        var state = new UnverifiedState(id, snapshot, lineage, stoppedAt, new MemoryBudget.Share(memory, isRetained: true));
        state.Memory.Hold(snapshot.State.Held, 0, snapshot.State.Deduplication.Bytes);
        return state;
    }

    private bool HasExpired(Backoff wait, DateTimeOffset now) => now - wait.Until > maxBackoff;
}

/// <summary>The last durable state of a stopped actor, which the database may partly lack after a failover.</summary>
public sealed class UnverifiedState(
    string subscriptionId, SubscriptionSnapshot snapshot, Lineage lineage, DateTimeOffset stoppedAt, MemoryBudget.Share memory)
{
    public string SubscriptionId => subscriptionId;

    public SubscriptionSnapshot Snapshot => snapshot;

    public Lineage Lineage => lineage;

    public DateTimeOffset StoppedAt => stoppedAt;

    /// <summary>The last of the <see cref="RepairRounds"/> in which the database had this state; -1 if it is lost.</summary>
    internal int CheckedRound { get; set; } = -1;

    internal MemoryBudget.Share Memory => memory;
}
