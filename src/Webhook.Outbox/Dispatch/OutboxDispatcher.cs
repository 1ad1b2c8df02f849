using System.Data.Common;
using System.Diagnostics;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// Sends the events in one database's outbox while this instance of the service holds the lease. The lease only avoids duplicate
/// work. If two instances both believe they hold it, the cluster deduplicates the events and each instance preserves their order.
/// </summary>
internal sealed class OutboxDispatcher(
    OutboxTable table, LessonOutbox outbox, ILessonEventSender sender, bool autoResend, DispatchTimes times,
    ILogger<LessonOutbox> logger) : BackgroundService
{
    private static readonly TimeSpan LeaseInterval = OutboxTable.Lease / 3;
    private static readonly TimeSpan OfferDuration = 2 * LeaseInterval;
    private static readonly TimeSpan PurgeInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Identifies this instance in the lease row. Unique, and readable for operators.</summary>
    private readonly string _owner =
        OutboxTable.ToAscii($"{Environment.MachineName}, process {Environment.ProcessId}, {Guid.NewGuid():N}");

    private readonly ReceiptReporter _reporter = new(logger);
    private readonly Lock _stopLock = new();
    private readonly TaskCompletionSource _tablesFound = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly CheckpointKeeper? _checkpoints = autoResend && table.Kept is { } kept && sender is ICheckpointClient client
        ? new CheckpointKeeper(kept, table.Checkpoints, client, times, logger)
        : null;

    private long? _leasedAt;
    private long _offeredAt;
    private bool _isOfferLogged;
    private bool _isUndetectedLogged;
    private bool _isIdLogged;
    private bool _isPayloadTypeLogged;
    private bool _isRowSecurityChecked;
    private long _purgedAt;

    /// <summary>The error that was logged last; null while the tables work.</summary>
    private string? _error;

    private long _leaseCheckedAt;
    private long _failedAt;
    private long _silentAt;
    private Task _stopping = Task.CompletedTask;

    /// <summary>Whether the database has recently served this instance, and errors are not recurring.</summary>
    public bool IsDatabaseUsable =>
        IsWithin(Volatile.Read(ref _leaseCheckedAt), OfferDuration + OutboxTable.Lease)
        && !IsWithin(Volatile.Read(ref _failedAt), LeaseInterval);

    /// <summary>Whether this instance is sending events, but has had no receipt within the silence limit.</summary>
    public bool LacksReceipts => IsWithin(Volatile.Read(ref _silentAt), OutboxTable.Lease);

    /// <summary>Concurrent calls share one stop. A test host stops twice, and disposes the sender after either call.</summary>
    public override Task StopAsync(CancellationToken cancellationToken)
    {
        lock (_stopLock)
        {
            return _stopping = _stopping.IsCompleted ? StopCoreAsync(cancellationToken) : _stopping;
        }
    }

    private static bool IsWithin(long timestamp, TimeSpan period) =>
        timestamp != 0 && Stopwatch.GetElapsedTime(timestamp) < period;

    private async Task StopCoreAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        if (_leasedAt is not null)
        {
            // A session that outlasted the host's timeout, or another loop's crash, could still record receipts.
            if (_checkpoints is not null && ExecuteTask is { IsCompletedSuccessfully: true })
            {
                await _checkpoints.FinishAsync(token => table.TryLeaseAsync(_owner, token), cancellationToken)
                    .ConfigureAwait(false);
            }

            _leasedAt = null;
            try
            {
                await table.ReleaseLeaseAsync(_owner, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception)
            {
                // The lease expires on its own.
            }
        }
    }

    /// <inheritdoc />
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Polling and events are not part of a trace in which the host was started.
        Activity.Current = null;
        OutboxMetrics.StartCounters();
        var purge = table.Kept is null ? Task.CompletedTask : PurgeAsync(stoppingToken);
        Task[] loops = [RunAsync(stoppingToken), OutboxMetrics.MeasureAsync(table, logger, stoppingToken), purge];
        return BackgroundLoops.WaitAsync(loops, stoppingToken);
    }

    private async Task PurgeAsync(CancellationToken stopping)
    {
        await _tablesFound.Task.WaitAsync(stopping).ConfigureAwait(false);
        await KeptEventPurge.RunAsync(table, usesCheckpoints: _checkpoints is not null, logger, stopping).ConfigureAwait(false);
    }

    private async Task RunAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                if (!_tablesFound.Task.IsCompleted || _error is not null)
                {
                    await table.AddKeptTableAsync(stoppingToken).ConfigureAwait(false);
                    _tablesFound.TrySetResult();
                }

                await CheckRowSecurityAsync(stoppingToken).ConfigureAwait(false);
                await DispatchAsync(stoppingToken).ConfigureAwait(false);
                NoteSuccess();
                await Task.Delay(LeaseInterval, stoppingToken).ConfigureAwait(false);
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                NoteFailure(e);
                if (!_isPayloadTypeLogged && e is DbException { IsTransient: false } or InvalidCastException)
                {
                    await LogWrongPayloadTypesAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }

                await Task.Delay(MaxPollInterval, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Logs an error only if it differs from the previous error.</summary>
    private void NoteFailure(Exception failure)
    {
        Volatile.Write(ref _failedAt, Stopwatch.GetTimestamp());
        if (failure.Message == _error)
        {
            return;
        }

        _error = failure.Message;
        if (failure is NotSupportedException or OutboxSetupException)
        {
            OutboxLog.Unsupported(logger, table.DatabaseName, _error);
            return;
        }

        logger.LogWarning(
            "Cannot use the table lesson_outbox in {Database}; will retry. {Error} (If a table does not exist, restart the "
                + "relay, or call LessonOutbox.CreateTableAsync in a .NET service.)",
            table.DatabaseName ?? "the service's database", _error);
    }

    /// <summary>Runs only after a failure, because some drivers can work with a text column.</summary>
    private async Task LogWrongPayloadTypesAsync(CancellationToken cancellation)
    {
        foreach (var problem in await table.DescribeWrongPayloadTypesAsync(cancellation).ConfigureAwait(false))
        {
            OutboxLog.Unsupported(logger, table.DatabaseName, problem);
            _isPayloadTypeLogged = true;
        }
    }

    /// <summary>Only warns, because the user's policies may still cover every row.</summary>
    private async Task CheckRowSecurityAsync(CancellationToken cancellation)
    {
        if (!_isRowSecurityChecked && await table.DescribeHiddenRowsAsync(cancellation).ConfigureAwait(false) is { } problem)
        {
            OutboxLog.RowsHidden(logger, table.DatabaseName, problem);
        }

        _isRowSecurityChecked = true;
    }

    private async Task LogIdAsync(CancellationToken cancellation)
    {
        var local = await table.Checkpoints.ReadAsync(cancellation).ConfigureAwait(false);
        OutboxLog.Identified(logger, table.DatabaseName, local.OutboxId);
        _isIdLogged = true;
    }

    /// <summary>Polls the table and sends its events until another instance holds the lease.</summary>
    private async Task DispatchAsync(CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var session = new DispatchSession(table, sender, _reporter, times.FullQueueBackoff, end.Token);
        Task? checking = null;
        try
        {
            var (pause, added) = (MinPollInterval, outbox.NextAdded);
            while (await KeepsSendingAsync(session, stopping).ConfigureAwait(false))
            {
                checking ??= CheckForLossesAsync(session, end.Token);
                var start = Stopwatch.GetTimestamp();
                var isBusy = await session.StepAsync().ConfigureAwait(false);
                if (session.IsWorking)
                {
                    NoteSuccess();
                }

                // With a large backlog each step is slow. Pause for as long as it took, to limit the load on the database.
                var took = Stopwatch.GetElapsedTime(start);
                await Task.Delay(took > MinPollInterval ? took : MinPollInterval, stopping).ConfigureAwait(false);
                if (isBusy || await Task.WhenAny(added, Task.Delay(pause, stopping)).ConfigureAwait(false) == added)
                {
                    (pause, added) = (MinPollInterval, outbox.NextAdded);
                }
                else
                {
                    stopping.ThrowIfCancellationRequested();
                    pause = 2 * pause < MaxPollInterval ? 2 * pause : MaxPollInterval;
                }
            }

            // The new lease holder may already have written a checkpoint that these receipts would escape.
            await session.PauseAsync().ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await (checking ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await session.EndAsync().ConfigureAwait(false);
        }
    }

    private Task CheckForLossesAsync(DispatchSession session, CancellationToken end)
    {
        if (autoResend && table.Kept is not null && _checkpoints is null && !_isUndetectedLogged)
        {
            OutboxLog.Undetected(
                logger, table.DatabaseName, $"{sender.GetType().Name} does not implement {nameof(ICheckpointClient)}.");
            _isUndetectedLogged = true;
        }

        return _checkpoints?.RunAsync(session, end) ?? Task.CompletedTask;
    }

    /// <summary>
    /// Renews the lease, or offers it to other instances if this one gets no receipts. The session continues during the offer,
    /// so that an outage of the whole cluster costs a single instance nothing.
    /// </summary>
    private async Task<bool> KeepsSendingAsync(DispatchSession session, CancellationToken cancellation)
    {
        var isSilent = session.Silence >= times.SilenceLimit;
        Volatile.Write(ref _silentAt, isSilent ? Stopwatch.GetTimestamp() : 0);
        if (!isSilent)
        {
            _isOfferLogged &= session.LastReceiptAt < _offeredAt;
        }
        else if (Stopwatch.GetElapsedTime(_offeredAt) >= times.SilenceLimit + OfferDuration)
        {
            if (!_isOfferLogged)
            {
                OutboxLog.OfferingLease(logger, times.SilenceLimit.TotalSeconds, table.DatabaseName);
            }

            (_leasedAt, _offeredAt, _isOfferLogged) = (null, Stopwatch.GetTimestamp(), true);
            await table.ReleaseLeaseAsync(_owner, cancellation).ConfigureAwait(false);
            return true;
        }
        else if (Stopwatch.GetElapsedTime(_offeredAt) < OfferDuration)
        {
            return true;
        }

        return await HasLeaseAsync(cancellation).ConfigureAwait(false);
    }

    private async Task<bool> HasLeaseAsync(CancellationToken cancellation)
    {
        if (_leasedAt is not { } at || Stopwatch.GetElapsedTime(at) >= LeaseInterval)
        {
            // Checked with each renewal, because a migration can grant access to all tables at any time.
            await table.PublicAccess.CloseAsync(logger, cancellation).ConfigureAwait(false);
            var now = Stopwatch.GetTimestamp();
            _leasedAt = await table.TryLeaseAsync(_owner, cancellation).ConfigureAwait(false) ? now : null;
            Volatile.Write(ref _leaseCheckedAt, Stopwatch.GetTimestamp());
            if (_checkpoints is not null && !_isIdLogged)
            {
                await LogIdAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        if (_leasedAt is not null && !IsWithin(_purgedAt, PurgeInterval))
        {
            await table.DeleteExpiredAsync(cancellation).ConfigureAwait(false);
            _purgedAt = Stopwatch.GetTimestamp();
        }

        return _leasedAt is not null;
    }

    private void NoteSuccess()
    {
        if (_error is not null)
        {
            logger.LogInformation("The table lesson_outbox in {Database} is available again", table.DatabaseName);
            _error = null;
        }
    }
}

/// <param name="CheckpointInterval">The time between checks for lost events.</param>
/// <param name="CheckpointTimeout">The time limit of a checkpoint request, and of the whole check when stopping.</param>
/// <param name="SilenceLimit">How long an instance keeps the lease without receipts. Longer than a node's failover.</param>
internal sealed record DispatchTimes(TimeSpan CheckpointInterval, TimeSpan CheckpointTimeout, TimeSpan SilenceLimit)
{
    public static readonly DispatchTimes Default =
        new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(30));

    /// <summary>How long to back off from a subscription whose queue is full and not draining.</summary>
    public TimeSpan FullQueueBackoff { get; init; } = TimeSpan.FromMinutes(1);
}
