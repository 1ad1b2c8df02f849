using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// Hands events over while this instance of the service has the lease. Two instances that both think so do no harm: the cluster
/// knows which events it has, and each instance keeps their order.
/// </summary>
internal sealed class HandOverService(
    OutboxTable table, LessonOutbox outbox, ILessonEventSender sender, ILogger<LessonOutbox> logger) : BackgroundService
{
    private static readonly TimeSpan LeaseInterval = OutboxTable.Lease / 3;
    private static readonly TimeSpan PurgeInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private static readonly Counter<long> Refused = new Meter(Tracing.SourceName).CreateCounter<long>(
        "webhook.outbox.refused", "{event}", "Events of the outbox that the cluster refused for good, by reason");

    /// <summary>For people, who see it in the table, and unique.</summary>
    private readonly string _owner =
        OutboxTable.ToAscii($"{Environment.MachineName}, process {Environment.ProcessId}, {Guid.NewGuid():N}");

    private long? _leasedAt;
    private long _purgedAt;
    private bool _isFailing;

    /// <inheritdoc />
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        if (_leasedAt is not null)
        {
            try
            {
                await table.EndLeaseAsync(_owner, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception)
            {
                // It ends by itself.
            }
        }
    }

    /// <inheritdoc />
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await HandOverAsync(stoppingToken).ConfigureAwait(false);
                NoteSuccess();
                await Task.Delay(LeaseInterval, stoppingToken).ConfigureAwait(false);
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                if (!_isFailing)
                {
                    logger.LogWarning(
                        "Cannot use the table lesson_outbox in {Database}; will retry. If the table does not exist, call "
                            + "LessonOutbox.CreateTableAsync. {Error}",
                        table.DatabaseName ?? "the service's database", e.Message);
                }

                _isFailing = true;
                await Task.Delay(LongestPause, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Hands events over until another instance has the lease.</summary>
    private async Task HandOverAsync(CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var handOver = new HandOver(table, sender, Report, end.Token);
        try
        {
            var (pause, added) = (ShortestPause, outbox.NextAdded);
            while (await HasLeaseAsync(stopping).ConfigureAwait(false))
            {
                var begin = Stopwatch.GetTimestamp();
                var isBusy = await handOver.StepAsync().ConfigureAwait(false);
                NoteSuccess();
                // A step takes long while very many events wait, and must not keep the database busy.
                var took = Stopwatch.GetElapsedTime(begin);
                await Task.Delay(took > ShortestPause ? took : ShortestPause, stopping).ConfigureAwait(false);
                if (isBusy || await Task.WhenAny(added, Task.Delay(pause, stopping)).ConfigureAwait(false) == added)
                {
                    (pause, added) = (ShortestPause, outbox.NextAdded);
                }
                else
                {
                    stopping.ThrowIfCancellationRequested();
                    pause = 2 * pause < LongestPause ? 2 * pause : LongestPause;
                }
            }
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await handOver.EndAsync().ConfigureAwait(false);
        }
    }

    private async Task<bool> HasLeaseAsync(CancellationToken cancellation)
    {
        if (_leasedAt is not { } at || Stopwatch.GetElapsedTime(at) >= LeaseInterval)
        {
            var now = Stopwatch.GetTimestamp();
            _leasedAt = await table.TryLeaseAsync(_owner, cancellation).ConfigureAwait(false) ? now : null;
        }

        if (_leasedAt is not null && Stopwatch.GetElapsedTime(_purgedAt) >= PurgeInterval)
        {
            await table.DeleteExpiredAsync(cancellation).ConfigureAwait(false);
            _purgedAt = Stopwatch.GetTimestamp();
        }

        return _leasedAt is not null;
    }

    private void NoteSuccess()
    {
        if (_isFailing)
        {
            logger.LogInformation("The table lesson_outbox in {Database} is available again", table.DatabaseName);
            _isFailing = false;
        }
    }

    private void Report(StoredEvent stored, Rejected refusal)
    {
        var reason = JsonNamingPolicy.SnakeCaseLower.ConvertName($"{refusal.Reason}");
        Refused.Add(1, new KeyValuePair<string, object?>("reason", reason));
        logger.LogWarning(
            "{Event} of {Subscription} was refused and stays in the table lesson_outbox for {Days} days. {Reason}: {Detail}",
            stored.Event.EventId, stored.Event.SubscriptionId, OutboxTable.Retention.Days, refusal.Reason, refusal.Detail);
    }
}
