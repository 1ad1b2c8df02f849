using System.Diagnostics;

namespace Webhook.Outbox;

/// <summary>
/// Decides at which row id a poll starts, so that it skips a large backlog whose subscriptions are already being sent or are
/// waiting for a full queue. The table has no index by subscription, so a poll would otherwise read that whole backlog.
/// </summary>
/// <remarks>
/// Rows can appear below the start: after a resend, a retry or a very late commit. An occasional full scan finds them.
/// </remarks>
internal sealed class PollRange
{
    /// <summary>The lowest possible row id. Ids can be negative.</summary>
    public const long Beginning = long.MinValue;

    /// <summary>A smaller backlog is cheap enough to read in every poll.</summary>
    private const int MinSkippedBacklog = 2_000;

    /// <summary>Every poll covers this many of the newest unsent rows, because transactions commit out of id order.</summary>
    private const int NewestRows = 200;

    /// <summary>Scanning this many rows takes PostgreSQL about a millisecond.</summary>
    private const double ScannedRowsPerSecond = 5_000;

    private static readonly TimeSpan MaxScanInterval = TimeSpan.FromMinutes(2);

    /// <summary>Keeps a burst of rows from pushing an open transaction's rows out of the <see cref="NewestRows"/>.</summary>
    private static readonly TimeSpan HorizonDelay = TimeSpan.FromSeconds(5);

    /// <summary>Every unsent row below this id belongs to a subscription that polls exclude.</summary>
    private long _cursor = Beginning;

    private long _nextHorizon = Beginning;
    private long _horizonAt;
    private long _backlog;
    private long _scannedAt;

    /// <summary>The id below which no new row is expected.</summary>
    public long Horizon { get; private set; } = Beginning;

    public long Start => Math.Min(_cursor, Horizon);

    public bool IsFullScanDue => Stopwatch.GetElapsedTime(_scannedAt) >= ScanInterval(_backlog);

    /// <summary>Spaces out queries that read the whole backlog, so that their cost does not grow with it.</summary>
    public static TimeSpan ScanInterval(long backlog) =>
        TimeSpan.FromSeconds(Math.Min(backlog / ScannedRowsPerSecond, MaxScanInterval.TotalSeconds));

    public void NoteFullScan(long backlog)
    {
        _backlog = backlog;
        _scannedAt = Stopwatch.GetTimestamp();
    }

    /// <summary>Takes the result of a poll, whose subscriptions the following polls exclude.</summary>
    public void Advance(List<StoredEvent> events) => _cursor = events is [.., var last] ? last.Id : long.MaxValue;

    /// <summary>Makes the next poll include this row.</summary>
    public void MoveBack(long id) => _cursor = Math.Min(_cursor, id);

    public async Task UpdateHorizonAsync(OutboxTable table, CancellationToken cancellation)
    {
        if (Stopwatch.GetElapsedTime(_horizonAt) < HorizonDelay)
        {
            return;
        }

        var found = _backlog < MinSkippedBacklog
            ? null
            : await table.FindIdBeforeNewestAsync(NewestRows, cancellation).ConfigureAwait(false);
        var next = found ?? Beginning;
        Horizon = Math.Min(_nextHorizon, next);
        _nextHorizon = next;
        _horizonAt = Stopwatch.GetTimestamp();
    }
}
