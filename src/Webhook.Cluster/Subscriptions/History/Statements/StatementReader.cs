using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Produces delivery statements, which list the outcome of every event accepted in a time range.</summary>
public sealed class StatementReader(JournalReader journal, SubscriptionClient client, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>Lines are streamed, but each event still takes a few bits of memory.</summary>
    public const int MaxEvents = 50_000_000;

    private static readonly TimeSpan DefaultRange = TimeSpan.FromDays(31);

    /// <summary>Opens the statement of a time range, by default the last 31 days. Its lines are read lazily.</summary>
    public async Task<Result<IAsyncEnumerable<StatementLine>>> OpenAsync(
        string id, DateTimeOffset? since, DateTimeOffset? until, CancellationToken cancellation)
    {
        var end = until ?? clock.GetUtcNow();
        var start = since ?? (end - DateTimeOffset.MinValue > DefaultRange ? end - DefaultRange : DateTimeOffset.MinValue);
        if (start >= end)
        {
            return new CommandRejected(CommandError.Invalid, "until", "The end of the time range must be after its start.");
        }

        var reply = await client.AskAsync(new GetGenerationStart(id), cancellation);
        if (reply.IsRejected)
        {
            return reply.Rejection;
        }

        // Query an empty event id just to get CompleteUntil, which the reply contains even if the event does not exist.
        var found = await client.AskAsync(new GetEvent(id, EventId: ""), cancellation);
        if (found.IsRejected)
        {
            return found.Rejection;
        }

        var held = new Dictionary<long, EventView>();
        var lastQueued = 0L;
        // Read queued events, then parked events, then the end of the queue again: a replay may have requeued a parked event.
        foreach (var isParked in new[] { false, true, false })
        {
            var query = new GetHeldEvents(id, isParked, After: isParked ? 0 : lastQueued, int.MaxValue);
            var page = await client.GetHeldEventsAsync(query, cancellation);
            if (page.IsRejected)
            {
                return page.Rejection;
            }

            foreach (var e in page.Value.Events.Where(e => e.Number > 0))
            {
                held[e.Number] = e;
                lastQueued = isParked ? lastQueued : e.Place;
            }
        }

        var scope = new StatementScope(
            id, start, end, clock.GetUtcNow() - policy.Statement, reply.Value, found.Value.CompleteUntil, held);
        var scan = new StatementScan(journal, scope);
        var first = await scan.FindStartAsync(cancellation);
        var count = scope.CompleteUntil > MaxEvents ? await scan.EstimateCountAsync(first, cancellation) : 0;
        return count > MaxEvents
            ? new CommandRejected(
                CommandError.Invalid, "since",
                $"The time range has about {count} events; the limit is {MaxEvents}. Choose a shorter range.")
            : new Result<IAsyncEnumerable<StatementLine>>(scan.ReadAsync(first, cancellation));
    }

    /// <summary>
    /// Returns the time before which the subscription's delivery statements are empty: when it was created or, once those records
    /// have expired, the time of its oldest record. Returns null if the time is unknown.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<DateTimeOffset?> FindEarliestAsync(string id, CancellationToken cancellation) =>
        await client.AskAsync(new GetGenerationStart(id), cancellation) is { Value: { } start }
        && await journal.FirstAsync(new(id, start.Record, long.MaxValue), cancellation)
            is { Manifest: not JournalRecords.Deleted } oldest
            ? HistoryRecords.ReadParts(oldest)[0].At
            : null;
}

/// <summary>One event in a delivery statement.</summary>
/// <param name="Event">The sequence number, id and times.</param>
/// <param name="State">
/// <c>delivered</c>, <c>undelivered</c>, <c>parked</c>, <c>filtered</c>, <c>removed</c> if the event was dropped, erased or
/// expired after a cancellation, or <c>unknown</c> if a database failover has lost the outcome.
/// </param>
public sealed record StatementLine(EventSummary Event, string State);
