using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using AsyncKeyedLock;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Compares recently refused events with recently delivered events.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The locks have no wait handle, so there is nothing to release.")]
public sealed class RefusedEvents(SubscriptionClient client, EventSearch events, PastEvents history)
{
    /// <summary>The maximum number of events on each side of the comparison.</summary>
    public const int MaxCompared = 50;

    /// <summary>A subscription runs one comparison at a time, however many of its pages are open.</summary>
    private readonly AsyncKeyedLocker<string> _turns = new();

    /// <summary>Finds what distinguishes the refused events.</summary>
    public async Task<Result<EventsCompared>> CompareAsync(string id, CancellationToken cancellation)
    {
        using var turn = await _turns.LockAsync(id, cancellation);
        var reply = await NewestAsync(id, MaxCompared, cancellation);
        if (reply.IsRejected)
        {
            return reply.Rejection;
        }

        var refused = reply.Value;
        var latest = refused.Count == 0
            ? new EventList([], null)
            : await events.PageAsync(id, new EventFilter(EventFilter.Delivered), after: null, MaxCompared, cancellation);
        if (latest.IsRejected)
        {
            return latest.Rejection;
        }

        var accepted = new List<ComparedEvent>();
        var records = latest.Value.Events.DistinctBy(e => e.EventId).Take(MaxCompared)
            .ToDictionary(e => e.EventId, e => e.Place, StringComparer.Ordinal);
        if (records.Count > 0)
        {
            var newestFirst = latest.Value.Events.Select(e => e.EventId).ToList();
            await foreach (var found in history.DeliveredByIdAsync(id, records, cancellation))
            {
                accepted.Add(new ComparedEvent(JsonElement.Parse(found.Payload.Span), newestFirst.IndexOf(found.EventId)));
            }
        }

        var outage = await FindOutageAsync(id, refused, cancellation);
        if (outage.IsRejected)
        {
            return outage.Rejection;
        }

        // Events that were parked by a failed transformation never reached the endpoint.
        var label = refused.Any(e => e.Event.Refusals > 0) ? "refused" : "parked";
        if (id == Messages.Ids.Operations)
        {
            var traits = EventComparison.Find(
                [.. refused.Select(e => e.Payload)], [.. accepted.Select(e => e.Payload)], label, outage.Value);
            return new EventsCompared(refused.Count, accepted.Count, traits);
        }

        var (differences, compared) = EventComparison.FindByType(
            [.. refused.Select(e => new ComparedEvent(e.Payload, e.DeliveredSinceRefusal ?? long.MaxValue))], accepted, label,
            outage.Value);
        return new EventsCompared(refused.Count, compared, differences);
    }

    /// <summary>Returns deferred and parked events, newest first.</summary>
    public async Task<Result<IReadOnlyList<RefusedEvent>>> NewestAsync(string id, int limit, CancellationToken cancellation)
    {
        var held = new List<EventView>();
        foreach (var isParked in new[] { true, false })
        {
            var query = new GetHeldEvents(id, isParked, After: 0, int.MaxValue) { Deferred = !isParked };
            var reply = await client.GetHeldEventsAsync(query, cancellation);
            if (reply.IsRejected)
            {
                return reply.Rejection;
            }

            held.AddRange(reply.Value.Events);
        }

        var newest = held.OrderByDescending(e => e.AcceptedAt).Take(limit).ToList();
        var found = await Task.WhenAll(newest.Select(e => client.AskAsync(new GetEvent(id, e.EventId), cancellation)));
        if (Array.Find(found, reply => reply.IsRejected)?.Rejection is { } rejected)
        {
            return rejected;
        }

        var refused = new List<RefusedEvent>();
        foreach (var (i, e) in newest.Index())
        {
            // Skip events that were delivered or dropped in the meantime.
            if (found[i].Value is { Payload: { IsEmpty: false } payload, DeliveredSinceRefusal: var deliveries })
            {
                refused.Add(new RefusedEvent(e, JsonElement.Parse(payload.Span)) { DeliveredSinceRefusal = deliveries });
            }
        }

        return refused;
    }

    /// <summary>
    /// Returns the payloads that have had the refused events' status code since the last delivery. After five refusals in a row,
    /// such events are no longer deferred, so only the attempts show them.
    /// </summary>
    private async Task<Result<IReadOnlyList<JsonElement>>> FindOutageAsync(
        string id, IReadOnlyList<RefusedEvent> refused, CancellationToken cancellation)
    {
        var subscription = await client.AskAsync(new GetSubscription(id), cancellation);
        if (subscription.IsRejected)
        {
            return subscription.Rejection;
        }

        var attempts = await client.AskAsync(new GetAttempts(id), cancellation);
        if (attempts.IsRejected)
        {
            return attempts.Rejection;
        }

        var view = subscription.Value;
        var status = (view.DeferredReason ?? view.ParkedReason)?.Status;
        var payloads = new List<JsonElement>();
        var isFailing = false;
        foreach (var attempt in attempts.Value.Attempts.TakeWhile(a => a.Outcome != Outcome.Delivered)
            .Where(a => a.Status is not null && a.Status == status).DistinctBy(a => a.EventId))
        {
            if (refused.FirstOrDefault(e => e.Event.EventId == attempt.EventId) is { } known)
            {
                // The retry of an older event is no sign of an outage: the endpoint has accepted other events since.
                payloads.AddRange(known.Event.AcceptedAt > view.LastDeliveredAt ? [known.Payload] : []);
            }
            else if (await client.AskAsync(new GetEvent(id, attempt.EventId), cancellation)
                is { Value: { Held.State: EventFilter.Undelivered, Payload: { IsEmpty: false } payload } })
            {
                payloads.Add(JsonElement.Parse(payload.Span));
                isFailing = true;
            }
        }

        // A single refusal may just have a second reason.
        return new Result<IReadOnlyList<JsonElement>>(isFailing || payloads.Count > 1 ? payloads : []);
    }
}

/// <summary>A deferred or parked event with its payload.</summary>
public sealed record RefusedEvent(EventView Event, JsonElement Payload)
{
    /// <inheritdoc cref="EventFound.DeliveredSinceRefusal"/>
    public long? DeliveredSinceRefusal { get; init; }
}

/// <summary>How recently refused events differ from recently delivered events.</summary>
/// <param name="Refused">The number of refused events compared.</param>
/// <param name="Accepted">The number of delivered events compared.</param>
/// <param name="Differences">Traits shared only by the refused events, strongest first. Empty if none is significant.</param>
public sealed record EventsCompared(int Refused, int Accepted, IReadOnlyList<EventDifference> Differences);
