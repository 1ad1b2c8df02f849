using Webhook.Cluster.Sweeps;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>Writes one kind of change again. That must be harmless, and must undo no later change.</summary>
public interface IRepeater<in T>
{
    /// <summary>The most changes that one call of <see cref="RepeatAsync"/> gets.</summary>
    int BatchSize => 1;

    /// <summary>Throws unless the database has all of <paramref name="changes"/> afterwards.</summary>
    Task RepeatAsync(IReadOnlyList<T> changes, CancellationToken cancellationToken);

    /// <summary>Called under the list's lock, when <paramref name="change"/> leaves the list.</summary>
    void Forget(T change)
    {
    }
}

/// <summary>How far a node has come since the latest suspected loss.</summary>
/// <param name="IsRepeating">Whether a remembered change has yet to be written again.</param>
/// <param name="ForgottenUntil">When the newest change that could not be repeated was written; null if there is none.</param>
public sealed record RepeatStatus(bool IsRepeating, DateTimeOffset? ForgottenUntil);

/// <summary>
/// Remembers for an hour the changes that a subscription's state does not cover, such as erasures and link revocations, and
/// writes them again whenever the database may have lost them.
/// </summary>
public sealed partial class ConfirmedChanges(TimeProvider clock, ILogger<ConfirmedChanges> log) : SweepService(Interval, clock)
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>An entry and a small change, such as a revocation.</summary>
    private const int EntryBytes = 250;

    /// <summary>For each kind. This leaves connections for heartbeats and events.</summary>
    private const int MaxConcurrency = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Type, Kind> _kinds = [];
    private int _round;
    private int _pending;
    private bool _hasLoggedFailure;
    private bool _isFull;
    private DateTimeOffset? _forgottenUntil;

    /// <summary>Like <see cref="_forgottenUntil"/>, but without the changes that this round has written.</summary>
    private DateTimeOffset? _missedUntil;

    /// <summary>Increases with each suspected loss.</summary>
    public int Round => Volatile.Read(ref _round);

    public RepeatStatus Status
    {
        get
        {
            lock (_lock)
            {
                return new RepeatStatus(_pending > 0, _missedUntil);
            }
        }
    }

    /// <summary>The maximum holds the audit entries of an import with 50,000 rows.</summary>
    internal long MaxBytes { get; init; } = Math.Min(32 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32);

    /// <summary>Remembers a change, either before it is written, or afterwards with <paramref name="writtenIn"/>.</summary>
    /// <param name="repeater">Writes the change again. Each type of change has one repeater.</param>
    /// <param name="change">The change.</param>
    /// <param name="extraBytes">The memory that a large change needs.</param>
    /// <param name="writtenIn">The <see cref="Round"/> before the write, since the server may have changed meanwhile.</param>
    public void Add<T>(IRepeater<T> repeater, T change, int extraBytes = 0, int? writtenIn = null)
        where T : class
    {
        lock (_lock)
        {
            if (!_kinds.TryGetValue(typeof(T), out var kind))
            {
                kind = _kinds[typeof(T)] = new Kind(
                    repeater.BatchSize, (changes, token) => repeater.RepeatAsync([.. changes.Cast<T>()], token),
                    forgotten => repeater.Forget((T)forgotten));
            }

            var entry = new Entry(change, EntryBytes + extraBytes) { Round = writtenIn ?? _round };
            Append(kind, new LinkedListNode<Entry>(entry));
            kind.Bytes += entry.Bytes;
            _pending += entry.Round < _round ? 1 : 0;
            EvictOverflow();
        }
    }

    /// <summary>Call this when the database has lost records, or when its server has changed.</summary>
    public void RepeatAll()
    {
        lock (_lock)
        {
            _round++;
            _pending = _kinds.Values.Sum(kind => kind.Entries.Count);
            _missedUntil = _forgottenUntil;
            _hasLoggedFailure = false;
        }
    }

    /// <summary>Does not wait for the writes, so that a slow erasure holds up no revocation.</summary>
    public override Task RunOnceAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            foreach (var kind in _kinds.Values)
            {
                while (kind.Entries.First?.Value is { } oldest
                    && oldest.Round == _round
                    && Clock.GetElapsedTime(oldest.Timestamp) >= Lifetime)
                {
                    ForgetOldest(kind);
                    _isFull = false;
                }

                if (_pending > 0 && kind.Pass.IsCompleted)
                {
                    kind.Pass = Task.Run(() => RepeatAsync(kind, cancellationToken), cancellationToken);
                }
            }
        }

        return Task.CompletedTask;
    }

    private Task RepeatAsync(Kind kind, CancellationToken cancellationToken)
    {
        var pending = new List<LinkedListNode<Entry>>();
        int round;
        lock (_lock)
        {
            round = _round;
            for (var node = kind.Entries.First; node is not null; node = node.Next)
            {
                if (node.Value.Round < round)
                {
                    pending.Add(node);
                }
            }
        }

        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken };
        return Parallel.ForEachAsync(pending.Chunk(kind.BatchSize), options, async (batch, token) =>
        {
            try
            {
                await kind.RepeatAsync(batch.Select(node => node.Value.Change), token);
                OnRepeated(kind, batch, round);
            }
            catch (Exception e) when (!token.IsCancellationRequested)
            {
                if (!Interlocked.Exchange(ref _hasLoggedFailure, true))
                {
                    LogFailure(DatabaseFault.Describe(e));
                }
            }
        });
    }

    /// <summary>The next failover can lose the new write, so the change's hour starts again.</summary>
    private void OnRepeated(Kind kind, LinkedListNode<Entry>[] batch, int round)
    {
        lock (_lock)
        {
            if (round != _round)
            {
                return;
            }

            foreach (var node in batch.Where(node => node.List is not null))
            {
                node.Value.Round = round;
                kind.Entries.Remove(node);
                Append(kind, node);
                if (--_pending == 0)
                {
                    LogRepeated();
                }
            }
        }
    }

    private void Append(Kind kind, LinkedListNode<Entry> node)
    {
        node.Value.WrittenAt = Clock.GetUtcNow();
        node.Value.Timestamp = Clock.GetTimestamp();
        kind.Entries.AddLast(node);
    }

    /// <summary>The largest kind goes first, so that a flood of audit entries or sign-outs pushes out no erasure.</summary>
    private void EvictOverflow()
    {
        while (_kinds.Values.Sum(kind => kind.Bytes) > MaxBytes)
        {
            ForgetOldest(_kinds.Values.MaxBy(kind => kind.Bytes)!);
            if (!_isFull)
            {
                _isFull = true;
                LogFull();
            }
        }
    }

    private void ForgetOldest(Kind kind)
    {
        var entry = kind.Entries.First!.Value;
        kind.Entries.RemoveFirst();
        kind.Bytes -= entry.Bytes;
        kind.Forget(entry.Change);
        _forgottenUntil = Later(_forgottenUntil, entry.WrittenAt);
        if (entry.Round < _round)
        {
            _pending--;
            _missedUntil = Later(_missedUntil, entry.WrittenAt);
        }

        static DateTimeOffset? Later(DateTimeOffset? known, DateTimeOffset time) => known > time ? known : time;
    }

    [LoggerMessage(LogLevel.Warning, "Failed to repeat recent changes that the database may have lost; will retry: {Fault}")]
    protected override partial void LogFailure(string fault);

    [LoggerMessage(LogLevel.Information, "Repeated this node's recent changes, in case the database had lost them")]
    private partial void LogRepeated();

    [LoggerMessage(
        LogLevel.Warning,
        "This node cannot remember all changes of the last hour. If a database failover loses the oldest ones, its result will "
            + "be incomplete."
    )]
    private partial void LogFull();

    private sealed record Kind(
        int BatchSize, Func<IEnumerable<object>, CancellationToken, Task> RepeatAsync, Action<object> Forget)
    {
        /// <summary>Ordered by their latest write, oldest first.</summary>
        public LinkedList<Entry> Entries { get; } = new();

        public long Bytes { get; set; }

        public Task Pass { get; set; } = Task.CompletedTask;
    }

    private sealed record Entry(object Change, int Bytes)
    {
        /// <summary>The round of the latest write.</summary>
        public int Round { get; set; }

        public DateTimeOffset WrittenAt { get; set; }

        public long Timestamp { get; set; }
    }
}
