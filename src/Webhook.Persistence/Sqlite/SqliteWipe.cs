using System.Diagnostics;

namespace Webhook.Persistence.Sqlite;

/// <summary>
/// Overwrites the remains of deleted rows in the database file and the WAL. A wipe blocks all other writes, so each is followed
/// by a pause. Requests made during the pause share the next wipe.
/// </summary>
internal sealed class SqliteWipe(SqliteWriteQueue writes)
{
    /// <summary>The pause lasts this many times as long as the preceding wipe.</summary>
    private const int PauseFactor = 10;

    /// <summary>How often to try truncating the WAL, which an open read can block.</summary>
    private const int MaxTruncateTries = 30;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task _latest = Task.CompletedTask;
    private bool _isWaiting;
    private TimeSpan _lastDuration;
    private long _lastEndedAt;

    /// <summary>Completes when everything deleted before this call has been overwritten.</summary>
    /// <exception cref="System.Data.Common.DbException">The wipe failed.</exception>
    /// <exception cref="TimeoutException">A long-running read is blocking the WAL checkpoint.</exception>
    public Task RunAsync()
    {
        lock (_gate)
        {
            if (!_isWaiting)
            {
                _isWaiting = true;
                _latest = RunAfterAsync(_latest);
            }

            return _latest;
        }
    }

    private async Task RunAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var pause = (PauseFactor * _lastDuration) - Stopwatch.GetElapsedTime(_lastEndedAt);
        await Task.Delay(pause > TimeSpan.Zero ? pause : TimeSpan.Zero);
        lock (_gate)
        {
            // This wipe may miss later deletions, so further requests need a new wipe.
            _isWaiting = false;
        }

        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            await writes.RunAsync(static writer => writer.Vacuum(), CancellationToken.None);
        }
        finally
        {
            (_lastDuration, _lastEndedAt) = (Stopwatch.GetElapsedTime(startedAt), Stopwatch.GetTimestamp());
        }

        await TruncateWalAsync();
    }

    private async Task TruncateWalAsync()
    {
        var isEmpty = false;
        for (var i = 0; i < MaxTruncateTries; i++)
        {
            await writes.RunAsync(writer => isEmpty = writer.TruncateWal(), CancellationToken.None);
            if (isEmpty)
            {
                return;
            }

            await Task.Delay(RetryDelay);
        }

        throw new TimeoutException("A long-running read is blocking the WAL checkpoint, so the WAL still contains deleted data.");
    }
}
