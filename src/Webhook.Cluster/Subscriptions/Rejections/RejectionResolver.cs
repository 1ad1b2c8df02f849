using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Sweeps;
using Webhook.Cluster.Telemetry;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Marks rejected events that were accepted later. Each node asks only subscriptions that have just accepted an event on it, so
/// no actor is woken, and nothing is written unless a rejection is resolved. What a crash skips is found after the next event.
/// </summary>
public sealed partial class RejectionResolver(
    Database database, RejectionTable table, AcceptingSubscriptions accepting, SubscriptionClient client, TimeProvider clock,
    ILogger<RejectionResolver> log) : SweepService(PollInterval, clock)
{
    /// <summary>Subscriptions for one query.</summary>
    private const int MaxLookups = 500;

    /// <summary>Event ids for one message.</summary>
    private const int MaxEvents = 1_000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    /// <summary>Well within the ten minutes for which a subscription remembers an accepted id.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);

    /// <summary>How long a sender that was asked to retry is expected to do so.</summary>
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromDays(3);

    /// <summary>
    /// Follows a round that resolves nothing, because busy subscriptions can have thousands of unresolved rejections for days.
    /// </summary>
    private readonly RefreshPause _pause = new(factor: 19);

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        if (accepting.GetIds() is not { Count: > 0 } ids)
        {
            return;
        }

        var (startedAt, hasResolved) = (Clock.GetTimestamp(), false);
        await table.Ledger.EnsureAsync(cancellationToken);
        foreach (var chunk in ids.Chunk(MaxLookups))
        {
            foreach (var id in await FindAffectedAsync([.. chunk], cancellationToken))
            {
                hasResolved |= await ResolveAsync(id, cancellationToken);
            }
        }

        accepting.EndRound();
        var pause = _pause.After(Clock.GetElapsedTime(startedAt)) - PollInterval;
        if (!hasResolved && pause > TimeSpan.Zero)
        {
            await Task.Delay(pause < MaxPause ? pause : MaxPause, Clock, cancellationToken);
        }
    }

    [LoggerMessage(LogLevel.Debug, "Failed to look for rejected events that were accepted later; will retry: {Fault}")]
    protected override partial void LogFailure(string fault);

    private Task<List<string>> FindAffectedAsync(List<string> ids, CancellationToken cancellationToken) => database.ReadAsync(
        connection => Open(connection).Where(r => ids.Contains(r.Subscription) && r.Reason != nameof(RejectReason.Overloaded))
            .Select(r => r.Subscription).Distinct().ToListAsync(cancellationToken),
        cancellationToken);

    private async Task<bool> ResolveAsync(string id, CancellationToken cancellationToken)
    {
        var open = await database.ReadAsync(
            connection => Open(connection).Where(r => r.Subscription == id).Select(r => new { r.EventId, r.Reason, r.RejectedAt })
                .ToListAsync(cancellationToken),
            cancellationToken);
        // A full queue rejects only unknown ids, so any acceptance came later. An invalid event can reuse an accepted id.
        var invalidAt = open.Where(r => r.Reason != nameof(RejectReason.OutboxFull)).ToLookup(r => r.EventId, r => r.RejectedAt);
        List<string> accepted = [];
        foreach (var chunk in open.Select(r => r.EventId).Distinct().Chunk(MaxEvents))
        {
            if ((await client.AskAsync(new FindAcceptedEvents(id, chunk), cancellationToken)).Value is not { } reply)
            {
                break;
            }

            accepted.AddRange(
                reply.EventIds.Where((eventId, i) => invalidAt[eventId].All(at => reply.AcceptedAt?[i].UtcTicks >= at)));
        }

        if (accepted.Count > 0)
        {
            await table.MarkAcceptedAsync(id, accepted, new(open.Max(r => r.RejectedAt), TimeSpan.Zero), cancellationToken);
        }

        return accepted.Count > 0;
    }

    /// <summary>A resend cannot resolve a conflict: the accepted event with its id is a different event.</summary>
    private IQueryable<RejectionRecord> Open(DataConnection connection)
    {
        var since = (Clock.GetUtcNow() - RetryPeriod).UtcTicks;
        return connection.GetTable<RejectionRecord>().Where(r =>
            r.EventId != "" && r.Reason != nameof(RejectReason.Conflict)
            && (r.Status == RejectionRecord.Unresolved
                // A cancellation ends the warning, but can last for weeks, and events are sent again only afterwards.
                || (r.AcceptedLater == null && r.Status == null && r.Retryable == 0)
                // A resolved rejection is shown as not delivered, which a late resend must correct.
                || (r.AcceptedLater == null && r.RejectedAt > since)));
    }
}
