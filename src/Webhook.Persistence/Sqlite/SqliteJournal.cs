using System.Diagnostics;
using Akka.Configuration;
using Microsoft.Data.Sqlite;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.Sqlite;

/// <summary>The journal for SQLite. Each batch is one transaction on the writer connection, and so one fsync.</summary>
public sealed class SqliteJournal : BatchingJournal
{
    private const int Constraint = 19;

    /// <summary>
    /// The maximum pause between batches. SQLite's write lock is not fair, so without a pause the journal could starve other
    /// writers.
    /// </summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(2);

    private readonly SqliteWriteQueue _writes;
    private Task _pause = Task.CompletedTask;

    /// <param name="config">The <c>akka.persistence.journal.sql</c> section.</param>
    public SqliteJournal(Config config)
        : base(config) => _writes = Database.SqliteWrites;

    private protected override async Task InsertAsync(
        IReadOnlyList<SerializedRecord> records, IReadOnlyList<RecordKey> required)
    {
        await _pause;
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            await _writes.InsertAsync(records, e => e is not MissingRecordException && !IsRecordError(e), required);
        }
        finally
        {
            var elapsed = Stopwatch.GetElapsedTime(startedAt);
            _pause = Task.Delay(elapsed < MaxPause ? elapsed : MaxPause);
        }
    }

    private protected override void OnClosed() => _ = _writes.CloseAsync();

    private protected override bool IsRecordError(Exception failure) =>
        failure is SqliteException { SqliteErrorCode: Constraint };
}
