using System.Threading.Channels;

namespace Webhook.Persistence.Journal;

/// <summary>One actor's records, written atomically in a statement shared with other actors.</summary>
internal interface IBatchedWrite
{
    /// <summary>The records, in sequence order.</summary>
    IReadOnlyList<SerializedRecord> Records { get; }

    /// <summary>
    /// Called once, usually on the thread pool. If <paramref name="failure"/> is null, the records are durable.
    /// </summary>
    void Complete(Exception? failure);
}

/// <summary>
/// Combines concurrent writes into few statements (group commit). Writes that arrive while a statement is running go into the
/// next statement.
/// </summary>
internal sealed class WriteBatcher
{
    /// <summary>A batch is closed once it has this many records.</summary>
    internal const int RecordLimit = 1_000;

    /// <summary>A batch is closed at this size, so that 64 KiB payloads do not produce huge statements.</summary>
    internal const int ByteLimit = 4 * 1024 * 1024;

    /// <summary>The batcher is busy only if the previous batch's records plus the pending writes reach this number.</summary>
    internal const int BusyThreshold = 8;

    /// <summary>
    /// The batcher is busy only at this many records per <see cref="RateWindow"/>. One large batch does not show a high load,
    /// because delivery records arrive in bursts, on the scheduler's tick.
    /// </summary>
    internal const int BusyRate = 300;

    internal static readonly TimeSpan RateWindow = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long a batch waits for the previous statement to finish. Statements overlap only when the database is slow.
    /// </summary>
    internal static readonly TimeSpan OverlapDelay = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// How long a batch waits for more records under load. A statement with its commit and fsync costs as much as a dozen
    /// records.
    /// </summary>
    internal static readonly TimeSpan LingerDelay = TimeSpan.FromMilliseconds(2);

    /// <summary>The minimum time between batches under load, which prevents a stream of small statements.</summary>
    internal static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(5);

    private readonly Func<IReadOnlyList<SerializedRecord>, Task> _insert;
    private readonly Func<Exception, bool> _isRecordError;
    private readonly Action<Exception> _onCallbackError;
    private readonly Channel<IBatchedWrite> _pending;
    private readonly Task _loop;
    private readonly TimeProvider _clock;
    private int _latestRecords;
    private long _latestAt;

    /// <summary>An exponential moving average of the records per <see cref="RateWindow"/>, as of the latest batch.</summary>
    private double _latestRate;

    /// <param name="insert">Inserts records atomically.</param>
    /// <param name="isRecordError">Whether a single record caused an error, so that the rest of its batch can be retried.</param>
    /// <param name="onCallbackError">Receives any unexpected exception from <see cref="IBatchedWrite.Complete"/>.</param>
    /// <param name="writers">The maximum number of concurrent statements.</param>
    /// <param name="capacity">The maximum number of pending writes.</param>
    /// <param name="clock">Measures the batching delays.</param>
    public WriteBatcher(
        Func<IReadOnlyList<SerializedRecord>, Task> insert, Func<Exception, bool> isRecordError,
        Action<Exception> onCallbackError, int writers, int capacity, TimeProvider clock)
    {
        _insert = insert;
        _isRecordError = isRecordError;
        _onCallbackError = onCallbackError;
        _clock = clock;
        _pending = Channel.CreateBounded<IBatchedWrite>(capacity);
        _loop = Task.Run(() => RunAsync(writers));
    }

    /// <summary>
    /// Queues <paramref name="write"/>, which must have at least one record. Returns false if the queue is full.
    /// </summary>
    public bool TryWrite(IBatchedWrite write)
    {
        ArgumentOutOfRangeException.ThrowIfZero(write.Records.Count);
        return _pending.Writer.TryWrite(write);
    }

    /// <summary>Stops accepting writes and completes once all pending writes have finished.</summary>
    public Task CloseAsync()
    {
        _pending.Writer.TryComplete();
        return _loop;
    }

    /// <summary>One loop starts all statements. With a loop for each writer, every write would wake them all.</summary>
    private async Task RunAsync(int writers)
    {
        var running = new List<Task>(writers);
        var latest = Task.CompletedTask;
        while (await _pending.Reader.WaitToReadAsync())
        {
            if (running.Count == writers)
            {
                await Task.WhenAny(running);
            }

            if (_pending.Reader.Count < RecordLimit)
            {
                await latest.WaitAsync(OverlapDelay, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            var pending = _pending.Reader.Count;
            if (_latestRecords + pending >= BusyThreshold && pending < RecordLimit && CurrentRate() >= BusyRate)
            {
                var remaining = BatchInterval - _clock.GetElapsedTime(_latestAt);
                await Task.Delay(remaining > LingerDelay ? remaining : LingerDelay, _clock);
            }

            latest = InsertAsync(CollectBatch());
            running.RemoveAll(static statement => statement.IsCompleted);
            running.Add(latest);
        }

        await Task.WhenAll(running);
    }

    private double CurrentRate() => _latestRate * Math.Exp(-_clock.GetElapsedTime(_latestAt) / RateWindow);

    /// <summary>
    /// Takes pending writes up to the batch limits. All nodes sort them the same way, so that statements with common keys
    /// cannot deadlock.
    /// </summary>
    private List<IBatchedWrite> CollectBatch()
    {
        var (batch, records, bytes) = (new List<IBatchedWrite>(), 0, 0L);
        while (records < RecordLimit && bytes < ByteLimit && _pending.Reader.TryRead(out var write))
        {
            batch.Add(write);
            records += write.Records.Count;
            foreach (var record in write.Records)
            {
                bytes += record.Message.Length;
            }
        }

        _latestRate = CurrentRate() + records;
        _latestRecords = records;
        _latestAt = _clock.GetTimestamp();
        return batch.Count == 1 ? batch : [.. batch.OrderBy(w => w.Records[0].PersistenceId, StringComparer.Ordinal)];
    }

    /// <summary>A key conflict in one actor's records must not fail the other actors' writes.</summary>
    private Task InsertAsync(List<IBatchedWrite> batch) => BatchBisector.RunAsync(
        batch,
        async writes =>
        {
            await _insert(writes is [var only] ? only.Records : [.. writes.SelectMany(w => w.Records)]);
            Complete(writes, null);
        },
        _isRecordError,
        Complete);

    /// <summary>Completes a large batch on the thread pool, so that the next statement is not delayed.</summary>
    private void Complete(IReadOnlyList<IBatchedWrite> batch, Exception? failure)
    {
        if (batch.Count < BusyThreshold)
        {
            CompleteEach(batch, failure);
            return;
        }

        ThreadPool.UnsafeQueueUserWorkItem(_ => CompleteEach(batch, failure), null);
    }

    private void CompleteEach(IReadOnlyList<IBatchedWrite> batch, Exception? failure)
    {
        foreach (var write in batch)
        {
            try
            {
                write.Complete(failure);
            }
            catch (Exception e)
            {
                // An unhandled exception would leave the rest of the batch without replies.
                _onCallbackError(e);
            }
        }
    }
}
