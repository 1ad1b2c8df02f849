using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Tells what became of each event that a subscription accepted in a time range.</summary>
public sealed class StatementReader(
    JournalReader journal, EventHistory history, SubscriptionClient client, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>A spreadsheet has as many rows.</summary>
    public const int EventsAtMost = 1_000_000;

    private static readonly TimeSpan UsualLength = TimeSpan.FromDays(31);

    /// <summary>
    /// A statement, as <see cref="IAsyncEnumerable{T}"/> of <see cref="StatementLine"/>, or a <see cref="CommandRejected"/>.
    /// </summary>
    /// <param name="id">The subscription.</param>
    /// <param name="since">Events accepted from this time on; null for a month before <paramref name="until"/>.</param>
    /// <param name="until">Events accepted before this time; null for now.</param>
    /// <param name="cancellation">Ends the reading.</param>
    public async Task<object> OpenAsync(
        string id, DateTimeOffset? since, DateTimeOffset? until, CancellationToken cancellation)
    {
        var end = until ?? clock.GetUtcNow();
        var begin = since ?? end - UsualLength;
        if (begin >= end)
        {
            return new CommandRejected(CommandFault.Invalid, "until", "It is not later than since; write a later time.");
        }

        if (await client.AskAsync(new GetGenerationStart(id), cancellation) is var answer && answer is not GenerationStart)
        {
            return answer;
        }

        // The reply has the watermark whether or not the event exists.
        if (await client.AskAsync(new GetEvent(id, EventId: ""), cancellation) is var found && found is not EventFound)
        {
            return found;
        }

        var held = new Dictionary<long, EventView>();
        var lastQueued = 0L;
        // The end of the queue is read again, since a replay may have moved a parked event there in the meantime.
        foreach (var isParked in new[] { false, true, false })
        {
            var query = new GetHeldEvents(id, isParked, After: isParked ? 0 : lastQueued, int.MaxValue);
            if (await client.AskForHeldAsync(query, cancellation) is var page && page is not EventList)
            {
                return page;
            }

            foreach (var e in ((EventList)page).Events.Where(e => e.Number > 0))
            {
                held[e.Number] = e;
                lastQueued = isParked ? lastQueued : e.Place;
            }
        }

        var scope = new StatementScope(
            id, begin, end, clock.GetUtcNow() - policy.Statement, ((GenerationStart)answer).Sequence,
            ((EventFound)found).CompleteUntil, held);
        var scan = new StatementScan(journal, history, scope);
        var first = await scan.FindStartAsync(cancellation);
        var count = await scan.EstimateCountAsync(first, cancellation);
        return count > EventsAtMost
            ? new CommandRejected(
                CommandFault.Invalid, "since",
                $"A statement has at most {EventsAtMost} events, and this one would have about {count}; choose a shorter time.")
            : scan.ReadAsync(first, cancellation);
    }
}

/// <summary>An event in a statement.</summary>
/// <param name="Event">Number, id and times.</param>
/// <param name="State"><c>delivered</c>, <c>undelivered</c>, <c>parked</c>, or <see cref="Removed"/>.</param>
public sealed record StatementLine(EventSummary Event, string State)
{
    /// <summary>Dropped, erased, expired after a cancellation, or lost in a database failover.</summary>
    public const string Removed = "removed";
}
