using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Webhook.Outbox;

/// <summary>
/// Deletes expired kept events, separately from sending. Every instance purges, because the lease holder may not keep events.
/// </summary>
internal static class KeptEventPurge
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(10);

    public static async Task RunAsync(OutboxTable table, bool usesCheckpoints, ILogger logger, CancellationToken stopping)
    {
        string? error = null;
        while (true)
        {
            var (start, pause) = (Stopwatch.GetTimestamp(), Interval);
            try
            {
                if (await PurgeBatchAsync(table, usesCheckpoints, stopping).ConfigureAwait(false))
                {
                    // Pause for as long as the batch took, to limit the load on the database.
                    pause = MinPause + Stopwatch.GetElapsedTime(start);
                }

                error = null;
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                if (e.Message != error)
                {
                    OutboxLog.PurgeFailed(logger, table.DatabaseName, e.Message);
                }

                error = e.Message;
            }

            await Task.Delay(pause, stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes one batch of expired events, and returns whether more may have expired.</summary>
    public static async Task<bool> PurgeBatchAsync(OutboxTable table, bool usesCheckpoints, CancellationToken cancellation)
    {
        var kept = table.Kept!;
        var local = await table.Checkpoints.PeekAsync(cancellation).ConfigureAwait(false);
        var before = usesCheckpoints ? CheckpointRule.PurgeBefore(local, kept.Retention) : local.Now - kept.Retention;
        var expired = await kept.ReadExpiredAsync(before, cancellation).ConfigureAwait(false);
        if (expired.Count == 0)
        {
            return false;
        }

        // Noted first, so that a crash in between cannot hide a loss.
        await table.Checkpoints.NotePurgeAsync(expired[^1].ReceivedAt, cancellation).ConfigureAwait(false);
        await kept.DeleteAsync(expired.Select(row => row.Id), cancellation).ConfigureAwait(false);
        return expired.Count == OutboxDatabase.BatchSize;
    }
}
