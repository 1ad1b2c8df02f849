using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Repair;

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

/// <summary>
/// Remembers for an hour the changes that a subscription's state does not cover, such as erasures and link revocations, and
/// writes them again whenever the database may have lost them.
/// </summary>
public sealed partial class ConfirmedChanges(RepairRounds rounds, TimeProvider clock, ILoggerFactory logs)
    : SweepService(Interval, clock)
{
    /// <summary>An entry and a small change, such as a revocation.</summary>
    private const int EntryBytes = 250;

    /// <summary>For each kind. This leaves connections for heartbeats and events.</summary>
    private const int MaxConcurrency = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Type, Kind> _kinds = [];

    // Operators filter logs by the category that this class had when it was released.
    private readonly ILogger _log = logs.CreateLogger("Webhook.Cluster.Security.ConfirmedChanges");

    private int _failureLoggedInRound;
    private bool _wasRepeating;
    private bool _isFull;

    /// <summary>The maximum holds the audit entries of an import with 50,000 rows.</summary>
    internal long MaxBytes { get; init; } = Math.Min(32 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32);

    /// <summary>Remembers the change that <paramref name="write"/> returns, unless that is null.</summary>
    public async Task<T?> WriteAsync<T>(IRepeater<T> repeater, Func<Task<T?>> write)
        where T : class
    {
        // If the server changes during the write, the change must be repeated.
        var round = rounds.Current;
        var change = await write();
        if (change is not null)
        {
            Add(repeater, change, extraBytes: 0, round);
        }

        return change;
    }

    /// <summary>Remembers a change before it is written.</summary>
    /// <param name="repeater">Writes the change again. Each type of change has one repeater.</param>
    /// <param name="change">The change.</param>
    /// <param name="extraBytes">The memory that a large change needs.</param>
    public void Add<T>(IRepeater<T> repeater, T change, int extraBytes = 0)
        where T : class => Add(repeater, change, extraBytes, rounds.Current);

    /// <summary>Does not wait for the writes, so that a slow erasure holds up no revocation.</summary>
    public override Task RunOnceAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            var isRepeating = rounds.Status.IsRepeatingChanges;
            if (_wasRepeating && !isRepeating)
            {
                LogRepeated();
            }

            _wasRepeating = isRepeating;
            foreach (var kind in _kinds.Values)
            {
                while (kind.Entries.First?.Value is { } oldest
                    && oldest.Copy.IsChecked
                    && Clock.GetElapsedTime(oldest.Timestamp) >= RepairRounds.ChangeLifetime)
                {
                    ForgetOldest(kind);
                    _isFull = false;
                }

                if (isRepeating && kind.Pass.IsCompleted)
                {
                    kind.Pass = Task.Run(() => RepeatAsync(kind, cancellationToken), cancellationToken);
                }
            }
        }

        return Task.CompletedTask;
    }

    private void Add<T>(IRepeater<T> repeater, T change, int extraBytes, int round)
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

            var entry = new Entry(change, EntryBytes + extraBytes, rounds.TrackChange(round));
            Append(kind, new LinkedListNode<Entry>(entry));
            kind.Bytes += entry.Bytes;
            EvictOverflow();
        }
    }

    private Task RepeatAsync(Kind kind, CancellationToken cancellationToken)
    {
        var pending = new List<LinkedListNode<Entry>>();
        var round = rounds.Current;
        lock (_lock)
        {
            for (var node = kind.Entries.First; node is not null; node = node.Next)
            {
                if (node.Value.Copy.CheckedRound < round)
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
                if (Interlocked.Exchange(ref _failureLoggedInRound, round) != round)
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
            foreach (var node in batch.Where(node => node.List is not null))
            {
                node.Value.Copy.SetChecked(round);
                kind.Entries.Remove(node);
                Append(kind, node);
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

    private static void ForgetOldest(Kind kind)
    {
        var entry = kind.Entries.First!.Value;
        kind.Entries.RemoveFirst();
        kind.Bytes -= entry.Bytes;
        kind.Forget(entry.Change);
        entry.Copy.Forget(new WriteTimes(LastWrite: default, LastChange: entry.WrittenAt));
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

    private sealed record Entry(object Change, int Bytes, RepairRounds.MemoryCopy Copy)
    {
        public DateTimeOffset WrittenAt { get; set; }

        public long Timestamp { get; set; }
    }
}
