using Webhook.Cluster.Actors;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Resolves an <see cref="EventReference"/> among a subscription's queued and parked events.</summary>
internal static class EventResolver
{
    private static readonly CommandRejected NotHeld = new(
        CommandError.NotFound, CommandRejected.EventField,
        "No queued or parked event has this sequence number. Delivered events cannot be discarded.");

    /// <summary>Returns <c>NotFound</c> for the field <c>event</c> if the event is neither queued nor parked.</summary>
    public static async Task<Result<EventView>> FindHeldAsync(
        SubscriptionClient client, string id, string reference, CancellationToken cancellation)
    {
        if (EventReference.ParseNumber(reference) is not { } number)
        {
            var found = await client.AskAsync(new GetEvent(id, reference), cancellation);
            return found.Value?.Held is { } held ? held : found.Rejection ?? NotHeld;
        }

        // The queue is searched twice, because a replay may queue a parked event meanwhile.
        foreach (var isParked in new[] { false, true, false })
        {
            var query = new GetHeldEvents(id, isParked, After: 0, int.MaxValue) { Search = EventReference.Create("", number) };
            var page = await client.GetHeldEventsAsync(query, cancellation);
            if (page.IsRejected)
            {
                return page.Rejection;
            }

            if (page.Value.Events.FirstOrDefault(e => e.Number == number) is { } held)
            {
                return held;
            }
        }

        return NotHeld;
    }
}
