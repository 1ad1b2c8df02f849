using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Webhook.Persistence.Sqlite;

/// <summary>
/// Overwrites the remains of deleted rows in the database file and the WAL. A wipe blocks all other writes, so each is followed
/// by a pause. Requests made during the pause share the next wipe.
/// </summary>
/// <param name="writes">The file's write queue.</param>
/// <param name="log">Gets a warning when the file has grown too large.</param>
/// <param name="maxMebibytes">
/// The largest file to vacuum. A vacuum writes three times the file's size, which can take ten seconds at the default limit.
/// HTTP senders are then asked to retry. If writes time out, their subscriptions restart, which loses no events.
/// </param>
internal sealed class SqliteWipe(SqliteWriteQueue writes, Func<ILogger> log, long maxMebibytes = 256)
{
    /// <summary>The pause lasts this many times as long as the preceding wipe.</summary>
    private const int PauseFactor = 10;

    /// <summary>How often to try truncating the WAL, which an open read can block.</summary>
    private const int MaxTruncateTries = 30;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task? _latest;
    private bool _isWaiting;
    private bool _isTooLarge;
    private TimeSpan _lastDuration;
    private long _lastEndedAt;

    /// <summary>Completes when everything deleted before this call has been overwritten.</summary>
    /// <exception cref="System.Data.Common.DbException">The wipe failed.</exception>
    /// <exception cref="TimeoutException">A long-running read is blocking the WAL checkpoint.</exception>
    public Task RunAsync()
    {
        lock (_gate)
        {
            if (_latest is null || !_isWaiting)
            {
                _isWaiting = true;
                _latest = RunAfterAsync(_latest ?? Task.CompletedTask);
            }

            return _latest;
        }
    }

    /// <summary>
    /// Completes when no earlier request is outstanding. Starts a wipe only if the last one failed, or if this process has run
    /// none, because the previous process may have exited before its wipe.
    /// </summary>
    public Task FinishAsync()
    {
        lock (_gate)
        {
            return _latest is null or { IsFaulted: true } ? RunAsync() : _latest;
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
            await writes.RunAsync(Vacuum, CancellationToken.None);
        }
        finally
        {
            (_lastDuration, _lastEndedAt) = (Stopwatch.GetElapsedTime(startedAt), Stopwatch.GetTimestamp());
        }

        await TruncateWalAsync();
    }

    private void Vacuum(SqliteWriter writer)
    {
        var wasTooLarge = _isTooLarge;
        _isTooLarge = !writer.TryVacuum(maxMebibytes * 1024 * 1024);
        if (_isTooLarge && !wasTooLarge)
        {
            log().LogWarning(
                "The SQLite file is larger than {Limit} MiB, so the node no longer rewrites it after a deletion, and deleted "
                    + "payloads can remain in the file. To purge them, stop the node and run VACUUM",
                maxMebibytes);
        }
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
