using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>
/// Writes this node's subscription list rows in batches. A row stays pending until it is written or superseded, so no update is
/// lost during a database outage.
/// </summary>
/// <param name="write">Writes rows atomically.</param>
/// <param name="clock">Measures the time between writes.</param>
/// <param name="log">Receives write failures.</param>
public sealed class SubscriptionListWriter(
    Func<IReadOnlyCollection<SubscriptionListRow>, CancellationToken, Task> write, TimeProvider clock,
    ILogger<SubscriptionListWriter> log) : BackgroundService, ISubscriptionListWriter
{
    private const int BatchSize = 500;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long shutdown waits for pending rows. A lost row is rewritten when its subscription next passivates.
    /// </summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, SubscriptionListRow> _pending = new(StringComparer.Ordinal);

    /// <summary>The start time of the latest write that flushed all pending rows.</summary>
    private long _flushedAt = clock.GetTimestamp();

    /// <summary>An upper bound on the age of the oldest pending row.</summary>
    public TimeSpan Lag => _pending.IsEmpty ? TimeSpan.Zero : clock.GetElapsedTime(Volatile.Read(ref _flushedAt));

    /// <summary>Queues a row, replacing any pending row of the same subscription.</summary>
    public void Update(SubscriptionListRow row) => _pending[row.Id] = row;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var end = new CancellationTokenSource();
        using var stopping = stoppingToken.Register(() => end.CancelAfter(StopTimeout));
        var pause = Pause;
        for (var isLast = false; !isLast;)
        {
            await Task.Delay(pause, clock, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            isLast = stoppingToken.IsCancellationRequested;
            try
            {
                await WriteAsync(end.Token).WaitAsync(end.Token);
                pause = Pause;
            }
            catch (Exception e)
            {
                pause = pause * 2 < MaxPause ? pause * 2 : MaxPause;
                log.LogWarning(
                    "Failed to write {Rows} rows to the subscription list; will retry: {Fault}", _pending.Count,
                    DatabaseFault.Describe(e));
            }
        }
    }

    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        var startedAt = clock.GetTimestamp();
        foreach (var rows in _pending.Values.Chunk(BatchSize))
        {
            await BatchBisector.RunAsync(rows, batch => write(batch, cancellationToken), Database.IsCausedByRow, SkipRow);
            foreach (var row in rows)
            {
                // Remove only the rows that were written. A newer row that arrived during the write stays pending.
                _pending.TryRemove(KeyValuePair.Create(row.Id, row));
            }
        }

        Volatile.Write(ref _flushedAt, startedAt);
    }

    /// <summary>Skips a row that the database rejects, so that it does not block the other rows.</summary>
    private void SkipRow(IReadOnlyList<SubscriptionListRow> rows, Exception failure)
    {
        if (!Database.IsCausedByRow(failure))
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        log.LogWarning(
            "Failed to write {Subscription} to the subscription list; its deliveries are unaffected: {Fault}", rows[0].Id,
            DatabaseFault.Describe(failure));
    }
}
