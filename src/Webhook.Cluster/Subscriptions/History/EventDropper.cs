using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Drops queued or parked events.</summary>
internal static class EventDropper
{
    /// <summary>Concurrent commands share journal writes and snapshots.</summary>
    private const int MaxInFlight = 32;

    /// <summary>Drops one event, and returns its last state.</summary>
    public static async Task<Result<EventView>> DropAsync(
        SubscriptionClient client, string id, string reference, CancellationToken cancellation)
    {
        if (EventReference.ParseNumber(reference) is not null)
        {
            var found = await EventResolver.FindHeldAsync(client, id, reference, cancellation);
            if (found.Value is not { } held)
            {
                return found;
            }

            reference = held.EventId;
        }

        return await client.AskAsync(new DropEvent(id, reference), cancellation);
    }

    /// <summary>Drops those of <paramref name="eventIds"/> that are still parked, or all parked events if null.</summary>
    public static async Task<Result<EventsDropped>> DropParkedAsync(
        SubscriptionClient client, string id, IEnumerable<string>? eventIds, CancellationToken cancellation)
    {
        var reply = await client.GetHeldEventsAsync(new GetHeldEvents(id, Parked: true, After: 0, int.MaxValue), cancellation);
        if (reply.IsRejected)
        {
            return reply.Rejection;
        }

        var parked = reply.Value.Events.Select(e => e.EventId);
        return await DropManyAsync(client, id, eventIds?.Intersect(parked, StringComparer.Ordinal) ?? parked, cancellation);
    }

    /// <summary>Drops queued or parked events by id or sequence number.</summary>
    public static async Task<Result<EventsDropped>> DropManyAsync(
        SubscriptionClient client, string id, IEnumerable<string> references, CancellationToken cancellation)
    {
        var (dropped, notFound) = (0, new List<string>());
        foreach (var batch in references.Distinct(StringComparer.Ordinal).Chunk(MaxInFlight))
        {
            var replies = await Task.WhenAll(batch.Select(reference => DropAsync(client, id, reference, cancellation)));
            dropped += replies.Count(reply => !reply.IsRejected);
            foreach (var (reference, reply) in batch.Zip(replies))
            {
                if (reply.Rejection is { Reason: CommandError.NotFound, Field: "event" })
                {
                    notFound.Add(reference);
                }
                else if (reply.Rejection is { } rejected)
                {
                    return dropped == 0
                        ? rejected
                        : rejected with { Detail = $"{rejected.Detail} Events dropped so far: {dropped}." };
                }
            }
        }

        return new EventsDropped(dropped, notFound);
    }
}
