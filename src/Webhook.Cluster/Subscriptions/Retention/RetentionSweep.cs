using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>
/// Looks through the journal every few hours and has each subscription with records that have had their time delete them, asleep
/// or not. The nodes share the work by way of <see cref="SweepTable"/>; what one leaves undone as it dies is found the next time.
/// </summary>
public sealed partial class RetentionSweep(
    Database database,
    SweepTable sweeps,
    RetentionSearch search,
    IRequiredActor<SubscriptionActor> region,
    DeliveryPolicy policy,
    TimeProvider clock,
    ILogger<RetentionSweep> log
) : SweepService(Pause, clock)
{
    /// <summary>
    /// Time from the end of one search to the next. Payloads are deleted within a day after their retention ends, even if one
    /// search fails.
    /// </summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    /// <summary>How often a node looks whether there is something to do.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    /// <summary>For one subscription; a busy one has millions of records to delete, and goes on by itself.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private const int AtOnce = 4;

    /// <inheritdoc />
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var progress = await sweeps.ReadAsync(Sweep.Retention, cancellationToken);
        var endedBefore = Clock.GetUtcNow() - policy.Retention;
        var writtenBefore = endedBefore - RetentionRules.LateAfter;
        var hasDeleted = progress.DoneUpTo.Length > 0;
        // compat: 0.3
        // An earlier version did not keep the payloads of late deliveries, so all that it left counts from when a newer node
        // first came.
        while (writtenBefore >= progress.OpenedAt && progress.IsDue(Clock.GetUtcNow()))
        {
            var (ids, next) = await search.PageAsync(progress.DoneUpTo, writtenBefore, cancellationToken);
            var moved = progress with
            {
                DoneUpTo = next ?? "",
                DueAt = next is null ? Clock.GetUtcNow() + Interval : progress.DueAt,
            };
            if (!await sweeps.MoveAsync(Sweep.Retention, progress, moved, cancellationToken))
            {
                return;
            }

            var shards = await region.GetAsync(cancellationToken);
            await Parallel
                .ForEachAsync(
                    ids,
                    new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken },
                    async (id, cancellation) =>
                        await AskAsync(shards, new DeleteExpired(id, endedBefore), cancellation));
            progress = moved;
            hasDeleted |= ids.Count > 0;
            if (next is null && hasDeleted)
            {
                await database.WipeDeletedAsync();
            }
        }
    }

    private async Task AskAsync(IActorRef shards, DeleteExpired command, CancellationToken cancellationToken)
    {
        try
        {
            await shards.Ask<ExpiredDeleted>(command, Timeout, cancellationToken);
        }
        catch (AskTimeoutException)
        {
            LogSlow(command.SubscriptionId);
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "The search for payloads that have had their time failed, and goes on in a minute: {Fault}."
    )]
    protected override partial void LogFailure(string fault);

    [LoggerMessage(
        LogLevel.Warning,
        "Subscription {Id} did not say within a minute that its old payloads are deleted; it is asked again in a few hours."
    )]
    private partial void LogSlow(string id);
}
