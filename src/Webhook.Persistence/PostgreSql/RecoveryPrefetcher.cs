using System.Collections.Concurrent;
using System.Data;
using Akka.Actor;
using Npgsql;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// Reduces a recovery from three round trips to one. When the snapshot is loaded, this also prefetches the highest sequence
/// number and the first records for the journal. A late write by the actor's previous incarnation makes that data stale, so the
/// journal calls <see cref="Invalidate"/> after every write.
/// </summary>
internal sealed class RecoveryPrefetcher(Database database) : IExtension
{
    /// <summary>The maximum number of concurrent recoveries: enough to fill all concurrent reads.</summary>
    internal const int ConcurrencyLimit = RecoveryBatcher.ReadLimit * RecoveryBatcher.ActorLimit;

    private readonly ConcurrentDictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly RecoveryBatcher _reads = new(
        (ids, cancellationToken) => PrefetchedRecovery.ReadAsync(database, ids, cancellationToken), TimeProvider.System);

    public static RecoveryPrefetcher Get(ActorSystem system) => system.WithExtension<RecoveryPrefetcher, Provider>();

    /// <summary>Prefetches the recovery data of <paramref name="persistenceId"/> and returns its snapshot.</summary>
    public async Task<SerializedSnapshot?> PrefetchAsync(string persistenceId, CancellationToken cancellationToken)
    {
        if (_entries.Count >= ConcurrencyLimit)
        {
            // Remove entries left by actors that stopped before reading the journal.
            _entries.Clear();
        }

        // Add the entry before reading, so that a write that completes during the read invalidates it.
        var pending = new Entry(null);
        _entries[persistenceId] = pending;
        try
        {
            var read = await _reads.ReadAsync(persistenceId, cancellationToken);
            _entries.TryUpdate(persistenceId, new Entry(read), pending);
            return read.Snapshot;
        }
        catch
        {
            _entries.TryRemove(KeyValuePair.Create(persistenceId, pending));
            throw;
        }
    }

    /// <summary>Returns the prefetched highest sequence number, or null if the journal must query it.</summary>
    /// <param name="persistenceId">The recovering actor.</param>
    /// <param name="from">The recovery will replay only records after this sequence number.</param>
    public long? GetHighest(string persistenceId, long from)
    {
        if (!_entries.TryGetValue(persistenceId, out var entry) || entry.Read is not { } read)
        {
            return null;
        }

        var isUseful = (read.Snapshot?.SequenceNumber ?? 0) <= from;
        if (!isUseful || read.Highest <= from)
        {
            // The prefetched records will not be needed.
            Invalidate(persistenceId);
        }

        return isUseful ? read.Highest : null;
    }

    /// <summary>Removes and returns the prefetched records, if any.</summary>
    public IReadOnlyList<SerializedRecord> Take(string persistenceId) =>
        _entries.TryRemove(persistenceId, out var entry) && entry.Read is { } read ? read.Records : [];

    /// <summary>Discards prefetched data that is stale or no longer needed.</summary>
    public void Invalidate(string persistenceId) => _entries.TryRemove(persistenceId, out _);

    /// <summary>One recovery's prefetch. Compared by reference.</summary>
    private sealed class Entry(PrefetchedRecovery? read)
    {
        /// <summary>Null while the read is in flight.</summary>
        public PrefetchedRecovery? Read => read;
    }

    private sealed class Provider : ExtensionIdProvider<RecoveryPrefetcher>
    {
        public override RecoveryPrefetcher CreateExtension(ExtendedActorSystem system) => new(DatabaseSetup.GetDatabase(system));
    }
}

/// <summary>
/// Batches the reads of concurrent recoveries, because the round trip dominates the cost of a single recovery. Recoveries that
/// start while all read slots are busy share the next read.
/// </summary>
internal sealed class RecoveryBatcher
{
    /// <summary>
    /// Concurrent reads, each on its own connection. A single read fetches pages serially, which is slow on a slow disk.
    /// </summary>
    internal const int ReadLimit = 4;

    /// <summary>The maximum number of actors per read. Each may have a snapshot of several megabytes.</summary>
    internal const int ActorLimit = 16;

    /// <summary>A read for at least this many actors delays the next read by <see cref="BusyDelay"/>.</summary>
    private const int BusyThreshold = 4;

    /// <summary>
    /// The read timeout, including the wait for a connection. It is below the snapshot store's <c>call-timeout</c>, after which
    /// the result is useless.
    /// </summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>How long a read waits for more recoveries under load.</summary>
    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(1);

    private readonly Func<IReadOnlyList<string>, CancellationToken, Task<IReadOnlyList<PrefetchedRecovery>>> _read;
    private readonly TimeProvider _clock;
    private readonly AdaptiveBatcher<Request> _requests;

    /// <param name="read">Reads the recovery data for several persistence ids and returns it in the same order.</param>
    /// <param name="clock">Measures the timeout.</param>
    public RecoveryBatcher(
        Func<IReadOnlyList<string>, CancellationToken, Task<IReadOnlyList<PrefetchedRecovery>>> read, TimeProvider clock)
    {
        _read = read;
        _clock = clock;
        _requests = new AdaptiveBatcher<Request>(ReadAsync, ActorLimit, BusyThreshold, BusyDelay, TimeProvider.System, ReadLimit);
    }

    /// <summary>Reads the recovery data of <paramref name="persistenceId"/>, using a query that starts after this call.</summary>
    /// <exception cref="NpgsqlException">The server returned an error or did not respond.</exception>
    /// <exception cref="OperationCanceledException">The read timed out or was cancelled.</exception>
    public Task<PrefetchedRecovery> ReadAsync(string persistenceId, CancellationToken cancellationToken = default)
    {
        var request = new Request(persistenceId, cancellationToken);
        _requests.TryAdd(request);
        return request.Task.WaitAsync(cancellationToken);
    }

    private Task ReadAsync(IReadOnlyList<Request> batch) =>
        BatchBisector.RunAsync(
            batch,
            ReadBatchAsync,
            // One actor's records may be unreadable. Don't split on transient errors, or each half would time out in turn.
            e => e is PostgresException or InvalidCastException && !DatabaseRetry.IsTransient(e),
            static (requests, failure) =>
            {
                foreach (var request in requests)
                {
                    request.TrySetException(failure);
                }
            });

    private async Task ReadBatchAsync(IReadOnlyList<Request> batch)
    {
        batch = [.. batch.Where(r => !r.CancellationToken.IsCancellationRequested)];
        if (batch.Count == 0)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(Timeout, _clock);
        var ids = batch.Select(r => r.PersistenceId).Distinct(StringComparer.Ordinal).ToList();
        var found = ids.Zip(await _read(ids, timeout.Token)).ToDictionary(StringComparer.Ordinal);
        foreach (var request in batch)
        {
            request.TrySetResult(found[request.PersistenceId]);
        }
    }

    private sealed class Request(string persistenceId, CancellationToken cancellationToken)
        : TaskCompletionSource<PrefetchedRecovery>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string PersistenceId => persistenceId;

        public CancellationToken CancellationToken => cancellationToken;
    }
}

/// <summary>An actor's stored data at the start of its recovery.</summary>
/// <param name="Snapshot">The latest snapshot, or null.</param>
/// <param name="Records">The first records after the snapshot, in order. Empty if they do not directly follow it.</param>
/// <param name="Highest">The highest sequence number, or 0 if there are no records.</param>
internal sealed record PrefetchedRecovery(SerializedSnapshot? Snapshot, IReadOnlyList<SerializedRecord> Records, long Highest)
{
    /// <summary>
    /// The maximum number of prefetched records, equal to <c>replay-batch-size</c>. The journal reads the rest.
    /// </summary>
    public const int RecordLimit = 100;

    /// <summary>
    /// The rows to read per actor. One extra row is for the last record that the snapshot covers, which gives the highest
    /// sequence number if no record follows.
    /// </summary>
    private const int RowLimit = RecordLimit + 1;

    private const string LatestSnapshots = """
        SELECT asked, s.* FROM unnest($1::varchar[]) asked CROSS JOIN LATERAL (
            SELECT sequence_number, created, snapshot, manifest, serializer_id FROM snapshot
            WHERE persistence_id = asked ORDER BY sequence_number DESC LIMIT 1) s
        """;

    private static readonly string FirstRecords = $"""
        SELECT asked, j.* FROM unnest($1::varchar[]) asked CROSS JOIN LATERAL (
            SELECT {JournalTable.Columns}, deleted FROM journal
            WHERE persistence_id = asked
            AND sequence_number >= COALESCE((SELECT MAX(sequence_number) FROM snapshot WHERE persistence_id = asked), 0)
            ORDER BY sequence_number LIMIT {RowLimit}) j
        """;

    /// <summary>
    /// Reads the recovery data for distinct <paramref name="persistenceIds"/> and returns it in the same order. This takes one
    /// round trip, or two if an actor has too many records or only a snapshot.
    /// </summary>
    /// <exception cref="NpgsqlException">The server returned an error or did not respond.</exception>
    public static async Task<IReadOnlyList<PrefetchedRecovery>> ReadAsync(
        Database database, IReadOnlyList<string> persistenceIds, CancellationToken cancellationToken)
    {
        var found = await ReadFirstRowsAsync(database, persistenceIds, cancellationToken);
        string[] unresolved = [.. persistenceIds.Where(id => found[id].Highest is null)];
        var highest =
            unresolved.Length == 0
                ? []
                : await new JournalTable(database).HighestAsync(unresolved, cancellationToken);
        return [.. persistenceIds.Select(id => found[id].ToRecovery(highest.GetValueOrDefault(id)))];
    }

    private static Task<Dictionary<string, ActorRows>> ReadFirstRowsAsync(
        Database database,
        IReadOnlyList<string> persistenceIds,
        CancellationToken cancellationToken
    ) =>
        database.PostgreSql.ReadAsync(
            () =>
                [
                    new NpgsqlBatchCommand(LatestSnapshots) { Parameters = { JournalTable.IdArray(persistenceIds) } },
                    new NpgsqlBatchCommand(FirstRecords) { Parameters = { JournalTable.IdArray(persistenceIds) } },
                ],
            async reader =>
            {
                var found = persistenceIds.ToDictionary(id => id, _ => new ActorRows(), StringComparer.Ordinal);
                while (await reader.ReadAsync(cancellationToken))
                {
                    var id = await ReadTextAsync(reader, 0, cancellationToken);
                    found[id].Snapshot = await ReadSnapshotAsync(reader, cancellationToken);
                }

                await reader.NextResultAsync(cancellationToken);
                while (await reader.ReadAsync(cancellationToken))
                {
                    var id = await ReadTextAsync(reader, 0, cancellationToken);
                    var record = await ReadRecordAsync(id, reader, cancellationToken);
                    found[id].Rows.Add((record, await reader.GetFieldValueAsync<bool>(7, cancellationToken)));
                }

                return found;
            },
            // Otherwise Npgsql rents a buffer for each large snapshot, and the shared pool keeps one for every thread.
            CommandBehavior.SequentialAccess,
            cancellationToken);

    private static async ValueTask<SerializedSnapshot> ReadSnapshotAsync(
        NpgsqlDataReader reader, CancellationToken cancellation) =>
        new(
            await reader.GetFieldValueAsync<long>(1, cancellation),
            await reader.GetFieldValueAsync<long>(2, cancellation),
            await reader.GetFieldValueAsync<byte[]>(3, cancellation),
            await ReadTextAsync(reader, 4, cancellation),
            await reader.GetFieldValueAsync<int>(5, cancellation));

    private static async ValueTask<SerializedRecord> ReadRecordAsync(
        string id, NpgsqlDataReader reader, CancellationToken cancellation) =>
        new(
            id,
            await reader.GetFieldValueAsync<long>(1, cancellation),
            await reader.GetFieldValueAsync<long>(2, cancellation),
            await reader.GetFieldValueAsync<byte[]>(3, cancellation),
            await ReadTextAsync(reader, 4, cancellation),
            await reader.GetFieldValueAsync<int>(5, cancellation),
            await ReadTextAsync(reader, 6, cancellation));

    private static async ValueTask<string> ReadTextAsync(NpgsqlDataReader reader, int column, CancellationToken cancellation) =>
        await reader.IsDBNullAsync(column, cancellation) ? "" : await reader.GetFieldValueAsync<string>(column, cancellation);

    /// <summary>The query results for one actor.</summary>
    private sealed class ActorRows
    {
        public SerializedSnapshot? Snapshot { get; set; }

        public List<(SerializedRecord Record, bool IsDeleted)> Rows { get; } = [];

        /// <summary>The highest sequence number, or null if these rows do not determine it.</summary>
        public long? Highest => Rows switch
        {
            [] when Snapshot is null => 0,
            [_, ..] when Rows.Count < RowLimit => Rows.Max(r => r.Record.SequenceNumber),
            _ => null,
        };

        public PrefetchedRecovery ToRecovery(long highest)
        {
            var after = Snapshot?.SequenceNumber ?? 0;
            var records = Rows.Where(r => !r.IsDeleted && r.Record.SequenceNumber > after)
                .Select(r => r.Record).OrderBy(r => r.SequenceNumber).Take(RecordLimit).ToList();
            // A newer snapshot may have been saved between the two statements, in which case the records follow that snapshot.
            var followSnapshot = records is [var first, ..] && first.SequenceNumber == after + 1;
            return new PrefetchedRecovery(Snapshot, followSnapshot ? records : [], Highest ?? highest);
        }
    }
}
