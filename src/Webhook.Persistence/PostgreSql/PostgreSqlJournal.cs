using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Npgsql;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.PostgreSql;

/// <summary>The journal for PostgreSQL: one statement per batch, and prefetched recoveries.</summary>
public sealed class PostgreSqlJournal : BatchingJournal
{
    /// <summary>Limits recovery reads that the prefetch did not cover. Static because a process runs one node.</summary>
    private static readonly ConnectionQuota Reads = new(8);

    private readonly JournalTable _table;
    private readonly RecoveryPrefetcher _recoveries;

    /// <param name="config">The <c>akka.persistence.journal.sql</c> section.</param>
    public PostgreSqlJournal(Config config)
        : base(config)
    {
        _table = new JournalTable(Database);
        _recoveries = RecoveryPrefetcher.Get(Context.System);
    }

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var prefetched = _recoveries.Take(persistenceId)
            .Where(r => r.SequenceNumber >= fromSequenceNr && r.SequenceNumber <= toSequenceNr);
        foreach (var record in prefetched.Take((int)Math.Min(max, PrefetchedRecovery.RecordLimit)))
        {
            recoveryCallback(record.Read(Serialization));
            fromSequenceNr = record.SequenceNumber + 1;
            max--;
        }

        if (fromSequenceNr > toSequenceNr || max == 0)
        {
            return;
        }

        using var lease = await Reads.TakeAsync();
        await _table
            .ReplayAsync(
                persistenceId, fromSequenceNr, toSequenceNr, max, record => recoveryCallback(record.Read(Serialization)));
    }

    private protected override Task InsertAsync(
        IReadOnlyList<SerializedRecord> records, IReadOnlyList<RecordKey> required) => _table.InsertAsync(records, required);

    private protected override bool IsRecordError(Exception failure) =>
        failure is PostgresException { SqlState: PostgresErrorCodes.UniqueViolation };

    private protected override void OnWritten(string persistenceId) => _recoveries.Invalidate(persistenceId);

    private protected override async Task<long> QueryHighestAsync(
        string persistenceId, long from, CancellationToken cancellationToken)
    {
        if (_recoveries.GetHighest(persistenceId, from) is { } highest)
        {
            return highest;
        }

        using var lease = await Reads.TakeAsync(cancellationToken);
        return (await _table.HighestAsync([persistenceId], cancellationToken))[persistenceId];
    }
}
