using Webhook.Domain;

namespace Webhook.Cluster.Repair;

/// <summary>
/// Keeps account of this node's repair after a database failover. A round begins whenever the node suspects a loss. It ends
/// when each <see cref="MemoryCopy"/> has been checked against the database, or has been forgotten.
/// </summary>
public sealed class RepairRounds
{
    /// <summary>Takes the place of a round for a state that the database lacks.</summary>
    public const int Lost = -1;

    /// <summary>How long a node remembers a change by a person or an import, which no sender would repeat.</summary>
    public static readonly TimeSpan ChangeLifetime = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Tally _states = new();
    private readonly Tally _changes = new();
    private int _current;

    /// <summary>The latest writes among all copies that were forgotten. The next loss may have taken them.</summary>
    private WriteTimes _forgotten;

    /// <summary>Like <see cref="_forgotten"/>, but without the copies that had passed a check in this round.</summary>
    private WriteTimes _unrepairable;

    public event Action? Begun;

    public int Current => Volatile.Read(ref _current);

    public RepairStatus Status
    {
        get
        {
            lock (_lock)
            {
                return new RepairStatus(_states.Unchecked > 0, _changes.Unchecked > 0, _unrepairable);
            }
        }
    }

    /// <summary>Call this when the database has lost records, or when its server has changed.</summary>
    public void Begin()
    {
        lock (_lock)
        {
            Interlocked.Increment(ref _current);
            _states.Unchecked = _states.Total;
            _changes.Unchecked = _changes.Total;
            _unrepairable = _forgotten;
        }

        Begun?.Invoke();
    }

    /// <summary>If a state moves, track its new copy before you release the old one, or the round can seem to end.</summary>
    public MemoryCopy TrackState(int checkedRound) => new(this, _states, checkedRound);

    public MemoryCopy TrackChange(int writtenRound) => new(this, _changes, writtenRound);

    /// <summary>Something in memory that the database may lack: a subscription's state, or a confirmed change.</summary>
    public sealed class MemoryCopy
    {
        private readonly RepairRounds _rounds;

        /// <summary>Null once the copy has been released.</summary>
        private Tally? _tally;

        internal MemoryCopy(RepairRounds rounds, Tally tally, int checkedRound)
        {
            _rounds = rounds;
            _tally = tally;
            CheckedRound = checkedRound;
            lock (rounds._lock)
            {
                Count(1);
            }
        }

        /// <summary>The last round in which the database had this copy. A check counts for the round in which it began.</summary>
        public int CheckedRound { get; private set; }

        public bool IsChecked => CheckedRound == _rounds.Current;

        public void SetChecked(int round)
        {
            lock (_rounds._lock)
            {
                Count(-1);
                CheckedRound = round;
                Count(1);
            }
        }

        /// <summary>Call this when another copy has taken over, or when nothing was written.</summary>
        public void Release() => Forget(default);

        /// <summary>Call this when the copy leaves memory. The node can then no longer repair its writes.</summary>
        public void Forget(WriteTimes written)
        {
            lock (_rounds._lock)
            {
                _rounds._forgotten = _rounds._forgotten.Max(written);
                if (!IsChecked)
                {
                    _rounds._unrepairable = _rounds._unrepairable.Max(written);
                }

                Count(-1);
                _tally = null;
            }
        }

        private void Count(int step)
        {
            if (_tally is not null)
            {
                _tally.Total += step;
                _tally.Unchecked += IsChecked ? 0 : step;
            }
        }
    }

    internal sealed class Tally
    {
        public int Total { get; set; }

        public int Unchecked { get; set; }
    }
}

/// <summary>How far a node has come since it last suspected a loss. Times are by its own clock.</summary>
/// <param name="IsCheckingStates">Whether a subscription's state has yet to be compared with the database.</param>
/// <param name="IsRepeatingChanges">Whether one of the <see cref="ConfirmedChanges"/> has yet to be written again.</param>
/// <param name="Unrepairable">The latest writes that have left memory without such a check.</param>
public readonly record struct RepairStatus(bool IsCheckingStates, bool IsRepeatingChanges, WriteTimes Unrepairable)
{
    public bool IsRepairing => IsCheckingStates || IsRepeatingChanges;
}
