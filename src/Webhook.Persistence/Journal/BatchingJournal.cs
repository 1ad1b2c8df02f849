using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Sql.Journal;

namespace Webhook.Persistence.Journal;

/// <summary>
/// An Akka.Persistence.Sql journal that combines the writes of many actors into one statement. The base class spends several
/// tasks, a timer and an extra message on each write. This class passes writes straight to the batcher and replies straight to
/// the actor.
/// </summary>
/// <remarks>
/// Writes bypass event adapters and the circuit breaker, which guards only recoveries and deletions. A write fails once the
/// breaker's <c>call-timeout</c> has passed. Some of the replaced behaviour is private to Akka.Persistence.Sql, so tests check
/// each assumption and fail if an upgrade breaks one.
/// </remarks>
public abstract class BatchingJournal : SqlWriteJournal
{
    private static readonly TimeSpan TimeoutCheckInterval = TimeSpan.FromSeconds(1);

    private readonly InFlightWrites _inFlight;
    private readonly WriteBatcher _batcher;
    private readonly JournalReplay _replay;
    private readonly LastRecords _lastRecords;
    private readonly Action<WriteRequest, Exception?> _onWritten;
    private readonly Action<WriteRequest> _onCompleted;
    private readonly TimeSpan _writeTimeout;
    private readonly string? _gaplessPrefix;
    private readonly ICancelable _timeoutCheck;

    /// <summary>False while the base class is initializing its tables, during which it stashes all messages.</summary>
    private bool _isReady;

    /// <param name="config">The <c>akka.persistence.journal.sql</c> section.</param>
    protected BatchingJournal(Config config)
        : base(config)
    {
        Serialization = Context.System.Serialization;
        Database = DatabaseSetup.GetDatabase(Context.System);
        _inFlight = InFlightWrites.Get(Context.System);
        _onWritten = OnWritten;
        _onCompleted = _inFlight.Complete;
        _writeTimeout = config.GetTimeSpan("circuit-breaker.call-timeout");
        _gaplessPrefix = config.GetString("gapless-prefix", null);
        _replay = new JournalReplay(Database, config.GetInt("replay-batch-size"));
        _lastRecords = new LastRecords(Database);
        var log = Context.GetLogger();
        _batcher = new WriteBatcher(
            async records =>
            {
                await Database.WriteGate.PassAsync();
                await InsertAsync(records, GetRequiredRecords(records));
            },
            IsRecordErrorOrGap,
            e => log.Error(e, "Failed to report a journal write's outcome to its actor"),
            config.GetInt("parallelism"),
            config.GetInt("buffer-size"),
            TimeProvider.System);
        _timeoutCheck = Context.System.Scheduler.ScheduleTellRepeatedlyCancelable(
            TimeoutCheckInterval, TimeoutCheckInterval, Self, CheckTimeouts.Instance, Self);
    }

    private protected Akka.Serialization.Serialization Serialization { get; }

    private protected Database Database { get; }

    public sealed override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        // The previous incarnation may still have a write in flight. Recovery must wait for its outcome.
        await _inFlight.WhenCompletedAsync(persistenceId);
        return await QueryHighestAsync(persistenceId, fromSequenceNr, cancellationToken);
    }

    public override Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback) =>
        _replay.RunAsync(
            persistenceId, fromSequenceNr, toSequenceNr, max, record => recoveryCallback(record.Read(Serialization)));

    protected sealed override bool AroundReceive(Receive receive, object message)
    {
        _isReady = _isReady || receive.Method.DeclaringType != typeof(SqlWriteJournal);
        return (_isReady && message is WriteMessages write && TryWrite(write)) || base.AroundReceive(receive, message);
    }

    protected sealed override bool ReceivePluginInternal(object message)
    {
        if (message is not CheckTimeouts)
        {
            return base.ReceivePluginInternal(message);
        }

        _inFlight.FailTimedOutWrites(_writeTimeout);
        return true;
    }

    protected override void PostStop()
    {
        base.PostStop();
        _timeoutCheck.Cancel();
        // Flush pending writes while the actor system shuts down.
        _ = CloseAsync();
    }

    /// <summary>Called after the last write has completed.</summary>
    private protected virtual void OnClosed()
    {
    }

    /// <summary>Inserts <paramref name="records"/> atomically.</summary>
    /// <exception cref="MissingRecordException">A required record is missing.</exception>
    private protected abstract Task InsertAsync(IReadOnlyList<SerializedRecord> records, IReadOnlyList<RecordKey> required);

    /// <summary>
    /// Whether a single record caused <paramref name="failure"/>, so that the rest of its batch can be retried.
    /// </summary>
    private protected abstract bool IsRecordError(Exception failure);

    /// <summary>Returns the highest sequence number, or 0 if there are no records.</summary>
    private protected virtual async Task<long> QueryHighestAsync(
        string persistenceId, long from, CancellationToken cancellationToken) =>
        (await _lastRecords.GetAsync(persistenceId).WaitAsync(cancellationToken))?.SequenceNumber ?? 0;

    /// <summary>Called when a write has succeeded or failed, before the actor's next recovery can start.</summary>
    private protected virtual void OnWritten(string persistenceId)
    {
    }

    private bool IsRecordErrorOrGap(Exception failure) => failure is MissingRecordException || IsRecordError(failure);

    /// <summary>
    /// Returns the records that must already exist: for each actor with the <c>gapless-prefix</c>, the predecessor of its first
    /// record in the batch. After a failover the database may lack the latest records, and the actor would otherwise continue
    /// after a gap.
    /// </summary>
    private List<RecordKey> GetRequiredRecords(IReadOnlyList<SerializedRecord> records)
    {
        var required = new List<RecordKey>();
        for (var i = 0; i < records.Count && _gaplessPrefix is not null; i++)
        {
            var (id, number) = (records[i].PersistenceId, records[i].SequenceNumber);
            if (number > 1
                && (i == 0 || records[i - 1].PersistenceId != id)
                && id.StartsWith(_gaplessPrefix, StringComparison.Ordinal))
            {
                required.Add(new RecordKey(id, number - 1));
            }
        }

        return required;
    }

    /// <summary>Batches <paramref name="message"/>. Returns false for tagged events, which the base class handles.</summary>
    private bool TryWrite(WriteMessages message)
    {
        if (WriteRequest.Create(message, Serialization, Self, _onWritten, _onCompleted) is not { } write)
        {
            return false;
        }

        if (write.Records.Count == 0)
        {
            // The message contains only deferred handlers or records that failed to serialize.
            write.Reply(null);
            return true;
        }

        _inFlight.Begin(write);
        if (!_batcher.TryWrite(write))
        {
            write.Complete(new TooManyWritesException());
        }

        return true;
    }

    private void OnWritten(WriteRequest write, Exception? failure)
    {
        OnWritten(write.PersistenceId);
        if (failure is null || !(failure is TooManyWritesException || IsRecordErrorOrGap(failure)))
        {
            _inFlight.RecordOutcome(failure);
        }
    }

    private async Task CloseAsync()
    {
        await _batcher.CloseAsync();
        OnClosed();
    }

    private sealed record CheckTimeouts : INoSerializationVerificationNeeded
    {
        public static readonly CheckTimeouts Instance = new();
    }

    private sealed class TooManyWritesException()
        : InvalidOperationException("The journal's write queue is full; the record was not written.");
}
