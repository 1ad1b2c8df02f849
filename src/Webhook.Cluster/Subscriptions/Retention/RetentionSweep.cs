using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Security;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>
/// Scans the journal every six hours and has subscriptions delete their expired records, waking them if necessary. The nodes
/// share the work through <see cref="SweepTable"/>. The next sweep picks up anything that a crashed node left undone.
/// </summary>
public sealed partial class RetentionSweep(
    Database database,
    SweepTable sweeps,
    RetentionSearch search,
    IRequiredActor<SubscriptionActor> region,
    AuditWriter audit,
    DeliveryPolicy policy,
    TimeProvider clock,
    ILogger<RetentionSweep> log
) : SweepService(PollInterval, clock)
{
    /// <summary>
    /// The time from the end of one sweep to the start of the next. Payloads are deleted within a day of expiry, even if one
    /// sweep fails.
    /// </summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    /// <summary>How often a node checks whether a sweep is due.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long to wait for each subscription. A busy subscription may have millions of records to delete, and keeps deleting
    /// after this timeout. Its reply still counts until the next sweep.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private const int MaxConcurrency = 12;

    private readonly RetentionConfirmations _confirmations = new(sweeps);

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        await _confirmations.SaveAsync(cancellationToken);
        var progress = await sweeps.ReadAsync(Sweep.Retention, cancellationToken);
        var now = Clock.GetUtcNow();
        if (progress.OpenedAt > now && sweeps.MayClaim(progress, Interval, now))
        {
            // The clock was set back. The first sweep would otherwise be delayed by as much.
            await sweeps.TrySaveAsync(Sweep.Retention, progress, progress with { OpenedAt = now }, cancellationToken);
            return;
        }

        var endedBefore = now - policy.Retention;
        var writtenBefore = endedBefore - RetentionRules.LateAfter;
        var hasDeleted = progress.DoneUpTo.Length > 0;
        // old data: 0.3
        // Version 0.3 did not copy the payloads of late deliveries, so retention for its records starts when a newer node first
        // opens the database.
        while (writtenBefore >= progress.OpenedAt && sweeps.MayClaim(progress, Interval, Clock.GetUtcNow()))
        {
            var (ids, next) = await search.PageAsync(progress.DoneUpTo, writtenBefore, cancellationToken);
            var moved = progress with
            {
                DoneUpTo = next ?? "",
                DueAt = next is null ? Clock.GetUtcNow() + Interval : progress.DueAt,
            };
            if (!await sweeps.TrySaveAsync(Sweep.Retention, progress, moved, cancellationToken))
            {
                return;
            }

            if (progress.DoneUpTo.Length == 0)
            {
                await _confirmations.StartAsync(now, cancellationToken);
            }

            var deletions = await StartDeletionsAsync(ids, endedBefore, cancellationToken);
            hasDeleted |= ids.Count > 0;
            if (next is null && hasDeleted)
            {
                await database.WipeDeletedAsync();
            }

            _confirmations.Add(new SweptPage(progress.DoneUpTo, next, now, Task.WhenAll(deletions)));
            await _confirmations.SaveAsync(cancellationToken);
            progress = moved;
        }
    }

    /// <summary>Returns once every subscription has replied, failed or timed out. Each returned task ends with a reply.</summary>
    private async Task<IEnumerable<Task>> StartDeletionsAsync(
        IReadOnlyList<string> ids, DateTimeOffset endedBefore, CancellationToken cancellationToken)
    {
        var shards = await region.GetAsync(cancellationToken);
        var deletions = new ConcurrentQueue<Task>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(ids, options, async (id, cancellation) =>
        {
            var deletion = AskAsync(shards, new DeleteExpired(id, endedBefore), cancellationToken);
            deletions.Enqueue(deletion);
            try
            {
                await deletion.WaitAsync(Timeout, Clock, cancellation);
            }
            catch (TimeoutException)
            {
                LogTimedOut(id);
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                LogDeletionFailed(id, DatabaseFault.Describe(e));
            }
        });
        return deletions;
    }

    private async Task AskAsync(IActorRef shards, DeleteExpired command, CancellationToken cancellationToken)
    {
        if (await shards.Ask<ExpiredDeleted>(command, Interval, cancellationToken) is { Discarded: { } discarded })
        {
            audit.Add("retention sweep", "expire", command.SubscriptionId, detail: null, isConfirmed: true, discarded);
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Retention sweep failed; retrying in 1 minute: {Fault}"
    )]
    protected override partial void LogFailure(string fault);

    [LoggerMessage(
        LogLevel.Warning,
        "Subscription {Id}: deletion of expired payloads was not confirmed within 1 minute; the next sweep will retry"
    )]
    private partial void LogTimedOut(string id);

    [LoggerMessage(LogLevel.Warning, "Subscription {Id}: failed to delete expired payloads; the next sweep will retry: {Fault}")]
    private partial void LogDeletionFailed(string id, string fault);
}
