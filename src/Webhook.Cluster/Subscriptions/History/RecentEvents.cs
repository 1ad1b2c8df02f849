using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Reads a subscription's most recently accepted events from the journal, whatever their state.</summary>
internal sealed class RecentEvents(JournalReader journal, SubscriptionClient client)
{
    private const int MaxEvents = 100;

    /// <summary>Returns the events whose payloads are still stored, newest first.</summary>
    public async Task<Result<IReadOnlyList<RecentEvent>>> ReadAsync(string id, CancellationToken cancellation)
    {
        var start = await client.AskAsync(new GetGenerationStart(id), cancellation);
        if (start.IsRejected)
        {
            return start.Rejection;
        }

        var query = new JournalQuery(id, start.Value.Record, long.MaxValue, JournalRecords.Acceptances)
        {
            Descending = true,
            Paging = Paging.BySize,
        };
        return new Result<IReadOnlyList<RecentEvent>>(
            await journal.ReadAsync(query, cancellation)
                .SelectMany(row => HistoryRecords.ReadParts(row).OfType<EventAccepted>().Reverse())
                .Where(e => !e.Payload.IsEmpty)
                .Take(MaxEvents)
                .Select(e => new RecentEvent(e.EventId, e.Payload, EventFields.FromPayload(e.Payload)))
                .ToListAsync(cancellation));
    }
}

/// <summary>An event with its payload.</summary>
internal sealed record RecentEvent(string EventId, ReadOnlyMemory<byte> Payload, EventFields Fields);
