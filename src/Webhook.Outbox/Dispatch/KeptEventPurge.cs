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

    public static async Task RunAsync(KeptTable kept, ILogger logger, CancellationToken stopping)
    {
        var isFailing = false;
        while (true)
        {
            var (start, pause) = (Stopwatch.GetTimestamp(), Interval);
            try
            {
                if (await kept.PurgeBatchAsync(stopping).ConfigureAwait(false))
                {
                    // Pause for as long as the batch took, to limit the load on the database.
                    pause = MinPause + Stopwatch.GetElapsedTime(start);
                }

                isFailing = false;
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                // The dispatcher reports an unsupported database.
                if (!isFailing && e is not NotSupportedException)
                {
                    OutboxLog.PurgeFailed(logger, kept.DatabaseName, e.Message);
                }

                isFailing = true;
            }

            await Task.Delay(pause, stopping).ConfigureAwait(false);
        }
    }
}
