using LinqToDB;
using LinqToDB.Async;
using Webhook.Cluster.Sweeps;
using Webhook.Messages;
using Webhook.Persistence;
using static Webhook.Cluster.Subscriptions.Rejections.RejectionRecord;

namespace Webhook.Cluster.Subscriptions.Rejections;

// old data: 0.7
/// <summary>
/// Updates <see cref="RejectionCounts"/> with what 0.7.0 did to the stored rejections before an upgrade, during one, or after a
/// rollback. Its open warnings stay open, and those that its timer had ended stay ended.
/// </summary>
/// <remarks>
/// This scans all rejections, so it runs only at startup.
/// </remarks>
public sealed partial class RejectionReconciler(
    Database database, RejectionTable table, TimeProvider clock, ILogger<RejectionReconciler> log)
    : SweepService(Timeout.InfiniteTimeSpan, clock)
{
    /// <summary>How many rejections 0.7.0 keeps for each reason. With that many, it may have deleted others.</summary>
    private const int FormerLimit = 100;

    /// <summary>How long 0.7.0 warns of a rejection.</summary>
    private static readonly TimeSpan FormerLifetime = TimeSpan.FromDays(3);

    private static readonly TimeSpan MaxStartupDelay = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _firstAttempt = new(TaskCreationOptions.RunContinuationsAsynchronously);

    protected override TimeSpan FirstDelay => TimeSpan.Zero;

    protected override TimeSpan DelayAfterFailure => TimeSpan.FromSeconds(10);

    /// <summary>Waits for the first attempt, because until then an upgraded database's open warnings are missing.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await base.StartAsync(cancellationToken);
        await Task.WhenAny(_firstAttempt.Task, Task.Delay(MaxStartupDelay, Clock, cancellationToken));
    }

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        try
        {
            await ReconcileAsync(cancellationToken);
        }
        finally
        {
            _firstAttempt.TrySetResult();
        }
    }

    private async Task ReconcileAsync(CancellationToken cancellationToken)
    {
        await table.Ledger.EnsureAsync(cancellationToken);
        var since = (Clock.GetUtcNow() - FormerLifetime).UtcTicks;
        foreach (var id in await FindOutdatedAsync(since, cancellationToken))
        {
            await table.Ledger.ChangeAsync(
                id, (rows, counts) => AdoptAsync(Uncounted(rows, since), counts, cancellationToken), cancellationToken);
        }
    }

    [LoggerMessage(LogLevel.Debug, "Failed to count the rejections that an older version stored; will retry: {Fault}")]
    protected override partial void LogFailure(string fault);

    /// <summary>The final rejections that 0.7.0 wrote and would still warn of, unless they were accepted.</summary>
    private static IQueryable<RejectionRecord> Uncounted(IQueryable<RejectionRecord> rows, long since) =>
        rows.Where(r => r.RejectedAt > (r.StatusAt ?? 0) && r.RejectedAt > since && r.Retryable == 0
            && r.Reason != nameof(RejectReason.NoSubscription));

    private static async Task AdoptAsync(
        IQueryable<RejectionRecord> uncounted, RejectionCounts counts, CancellationToken cancellationToken)
    {
        var generation = counts.Generation;
        var current = uncounted.Where(r => r.Generation == generation);
        var truncated = await current.GroupBy(r => r.Reason).Where(g => g.Count() >= FormerLimit).Select(g => g.Key)
            .ToListAsync(cancellationToken);
        if (await RejectionLedger.TallyAsync(current.Where(r => truncated.Contains(r.Reason)), cancellationToken) is { } kept)
        {
            counts.AddUntracked(kept with { Count = 0, HasMore = true });
        }

        // One row stood for all events without a valid id.
        if (await RejectionLedger.TallyAsync(current.Where(r => r.EventId == ""), cancellationToken) is { } nameless)
        {
            counts.AddUntracked(nameless with { HasMore = true });
        }

        await current.Where(r => r.AcceptedLater == null && r.Status != Unresolved)
            .Set(r => r.Status, Unresolved).Set(r => r.FirstRejectedAt, r => r.RejectedAt).UpdateAsync(cancellationToken);
        await uncounted.Set(r => r.StatusAt, r => r.RejectedAt).UpdateAsync(cancellationToken);
    }

    private Task<List<string>> FindOutdatedAsync(long since, CancellationToken cancellationToken) => database.ReadAsync(
        async connection =>
        {
            var rows = connection.GetTable<RejectionRecord>();
            var stored = await rows.Where(r => r.Status == Unresolved && r.EventId != "" && r.AcceptedLater == null)
                .GroupBy(r => r.Subscription).Select(g => new { g.Key, Count = g.LongCount() })
                .ToDictionaryAsync(g => g.Key, g => g.Count, cancellationToken);
            var counted = await connection.GetTable<RejectionCounts.CountRecord>().Where(r => r.Tracked == 1 && r.Events > 0)
                .ToListAsync(cancellationToken);
            var written = await Uncounted(rows, since).Select(r => r.Subscription).Distinct().ToListAsync(cancellationToken);
            return counted.Where(r => r.Events != stored.GetValueOrDefault(r.Subscription)).Select(r => r.Subscription)
                .Union(written).ToList();
        },
        cancellationToken);
}
