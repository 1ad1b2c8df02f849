using System.Collections.Concurrent;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Drops a subscription's queued or parked events for one request, and remembers them for its audit entry.</summary>
internal sealed class EventDropper(SubscriptionClient client, string id)
{
    /// <summary>Concurrent commands share journal writes and snapshots.</summary>
    private const int MaxInFlight = 32;

    private readonly ConcurrentQueue<DiscardedEvent> _dropped = new();

    /// <summary>Includes events whose command timed out, since they may have been dropped.</summary>
    public string? ListDropped() => DiscardedEvents.Describe(_dropped);

    /// <summary>Drops one event, and returns its last state.</summary>
    public async Task<Result<EventView>> DropAsync(string reference, bool onlyIfParked, CancellationToken cancellation)
    {
        if (EventReference.ParseNumber(reference) is not null)
        {
            var found = await EventResolver.FindHeldAsync(client, id, reference, cancellation);
            if (found.Rejection is { Reason: CommandError.NotFound } notFound)
            {
                return await client.ConfirmStateAsync(id, cancellation) ?? notFound;
            }

            if (found.Value is not { } held)
            {
                return found;
            }

            reference = held.EventId;
        }

        // A command that was sent cannot be cancelled, so its reply is awaited even if the caller has gone.
        var reply = await client.AskAsync(new DropEvent(id, reference) { OnlyIfParked = onlyIfParked }, CancellationToken.None);
        if ((reply.Rejection?.Reason is null or CommandError.Unavailable) && Ids.CheckEventId(reference) is null)
        {
            _dropped.Enqueue(new DiscardedEvent(reply.Value?.Number ?? 0, reference));
        }

        return reply;
    }

    public async Task<Result<List<string>>> ListParkedAsync(CancellationToken cancellation)
    {
        var reply = await client.GetHeldEventsAsync(new GetHeldEvents(id, Parked: true, After: 0, int.MaxValue), cancellation);
        return reply.Map(held => held.Events.Select(e => e.EventId).ToList());
    }

    /// <summary>Drops those of <paramref name="eventIds"/> that are still parked, or all parked events if null.</summary>
    public async Task<Result<EventsDropped>> DropParkedAsync(IEnumerable<string>? eventIds, CancellationToken cancellation)
    {
        var reply = await ListParkedAsync(cancellation);
        if (reply.IsRejected)
        {
            return reply.Rejection;
        }

        var parked = reply.Value;
        var selected = eventIds?.Intersect(parked, StringComparer.Ordinal).ToList() ?? parked;
        if (selected.Count == 0 && await client.ConfirmStateAsync(id, cancellation) is { } unconfirmed)
        {
            return unconfirmed;
        }

        return await DropManyAsync(selected, onlyIfParked: true, cancellation);
    }

    /// <summary>Drops queued or parked events by id or sequence number.</summary>
    public async Task<Result<EventsDropped>> DropManyAsync(
        IEnumerable<string> references, bool onlyIfParked, CancellationToken cancellation)
    {
        var (dropped, notFound) = (0, new List<string>());
        foreach (var batch in references.Distinct(StringComparer.Ordinal).Chunk(MaxInFlight))
        {
            cancellation.ThrowIfCancellationRequested();
            var replies = await Task.WhenAll(batch.Select(reference => DropAsync(reference, onlyIfParked, cancellation)));
            dropped += replies.Count(reply => !reply.IsRejected);
            foreach (var (reference, reply) in batch.Zip(replies))
            {
                if (reply.Rejection is { Reason: CommandError.NotFound, Field: CommandRejected.EventField })
                {
                    notFound.Add(reference);
                }
                else if (reply.Rejection is { } rejected)
                {
                    return dropped == 0
                        ? rejected
                        : rejected with { Detail = $"{rejected.Detail} Events discarded so far: {dropped}." };
                }
            }
        }

        return new EventsDropped(dropped, notFound);
    }
}
