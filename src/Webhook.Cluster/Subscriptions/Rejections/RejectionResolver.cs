using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Sweeps;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Marks rejected events that were accepted later. Each node asks only subscriptions that have just accepted an event on it, so
/// no actor is woken, and nothing is written unless a rejection is resolved. What a crash skips is found after the next event.
/// </summary>
public sealed partial class RejectionResolver(
    Database database, RejectionTable table, AcceptingSubscriptions accepting, SubscriptionClient client, JournalReader journal,
    TimeProvider clock, ILogger<RejectionResolver> log) : SweepService(PollInterval, clock)
{
    /// <summary>Subscriptions for one query.</summary>
    private const int MaxLookups = 500;

    /// <summary>Event ids for one message.</summary>
    private const int MaxEvents = 1_000;

    /// <summary>Journal records for one query.</summary>
    private const int MaxRecords = 100;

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
                await IsolateAsync(id, async () => hasResolved |= await ResolveAsync(id, cancellationToken), cancellationToken);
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
            connection => Open(connection).Where(r => r.Subscription == id)
                .Select(r => new OpenRejection(r.EventId, r.EventType, r.Reason, r.Field, r.RejectedAt))
                .ToListAsync(cancellationToken),
            cancellationToken);
        var byId = open.ToLookup(r => r.EventId);
        List<OpenRejection> resolved = [];
        foreach (var chunk in byId.Select(rows => rows.Key).Chunk(MaxEvents))
        {
            var reply = await client.AskAsync(new FindAcceptedEvents(id, chunk), cancellationToken);
            if (reply.Value is not { AcceptedAt: { } times, PayloadRecords: var records, EventIds: var eventIds })
            {
                break;
            }

            var later = eventIds.Index().Where(e => byId[e.Item].All(rejection => rejection.Precedes(times[e.Index])));
            // compat: 0.22
            // That version names no records, and resolves by the id alone.
            if (records is null)
            {
                resolved.AddRange(later.SelectMany(e => byId[e.Item]));
                continue;
            }

            var byRecord = later.ToLookup(e => records[e.Index], e => e.Item);
            foreach (var (eventId, type) in await ReadTypesAsync(id, byRecord, cancellationToken))
            {
                resolved.AddRange(byId[eventId].Where(rejection => RejectedEvent.IsSameType(rejection.Type, type)));
            }
        }

        foreach (var type in resolved.GroupBy(r => r.Type, r => r.EventId))
        {
            var until = new DateTimeOffset(open.Max(r => r.RejectedAt), TimeSpan.Zero);
            await table.MarkAcceptedAsync(id, type.Key, type, until, cancellationToken);
        }

        return resolved.Count > 0;
    }

    /// <summary>
    /// Reads the types of accepted events, which the deduplication window lacks. An event whose payload has been deleted is left
    /// out, because it may have had another type than the rejected event.
    /// </summary>
    private async Task<List<(string EventId, string? Type)>> ReadTypesAsync(
        string id, ILookup<long, string> eventIdsByRecord, CancellationToken cancellationToken)
    {
        List<(string, string?)> types = [];
        foreach (var records in eventIdsByRecord.Select(events => events.Key).Chunk(MaxRecords))
        {
            var rows = await journal.RowsAsync(id, records, cancellationToken);
            types.AddRange(
                from row in rows
                where JournalRecords.WithPersonalData.Contains(row.Manifest)
                let wanted = eventIdsByRecord[row.Record].ToHashSet()
                from accepted in HistoryRecords.ReadParts(row).SelectMany(HistoryRecords.PayloadsIn)
                where wanted.Contains(accepted.EventId)
                select (accepted.EventId, EventType.FromCanonical(id, accepted.Payload.Span)));
        }

        return types;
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

    private sealed record OpenRejection(string EventId, string? Type, string Reason, string Field, long RejectedAt)
    {
        /// <summary>
        /// A full queue and an unselected type reject only unknown ids, so any acceptance came later. An invalid event can reuse
        /// an accepted id.
        /// </summary>
        public bool Precedes(DateTimeOffset acceptedAt) =>
            (Reason, Field) is (nameof(RejectReason.OutboxFull), _) or (nameof(RejectReason.NoSubscription), EventType.Field)
            || RejectedAt <= acceptedAt.UtcTicks;
    }
}
