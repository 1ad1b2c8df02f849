using System.Security.Cryptography;
using System.Text;
using Webhook.Cluster.Security.Encryption;
using Webhook.Delivery;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Finds a subscription's events: those that it holds, as its actor knows them, and those that only the journal tells of.
/// </summary>
public sealed class EventSearch(SubscriptionClient client, EventHistory history, SecretVault vault, TimeProvider clock)
{
    /// <summary>The parts of a list of all events, in their order.</summary>
    private static readonly string[] Parts = [EventFilter.Undelivered, EventFilter.Parked, EventFilter.Delivered];

    /// <summary>A page of events: <see cref="EventList"/>, or a <see cref="CommandRejected"/>.</summary>
    /// <param name="id">The subscription.</param>
    /// <param name="filter">Which events.</param>
    /// <param name="after">Where the page begins: what the one before gave as <see cref="EventList.Next"/>. Null for the
    /// first.</param>
    /// <param name="limit">The most events; delivered ones may be a few more.</param>
    /// <param name="cancellation">Ends the search.</param>
    public async Task<object> PageAsync(string id, EventFilter filter, long? after, int limit, CancellationToken cancellation)
    {
        if (filter.State != EventFilter.All)
        {
            return await PartAsync(id, filter, after, limit, cancellation);
        }

        // The cursor tells which part the page begins in, and where in it.
        var (cursor, first) = Math.DivRem(Math.Max(after ?? 0, 0), Parts.Length);
        var events = new List<EventView>();
        for (var part = (int)first; part < Parts.Length; part++)
        {
            if (events.Count >= limit)
            {
                return new EventList(events, part);
            }

            var answer = await PartAsync(
                id,
                filter with
                {
                    State = Parts[part],
                },
                cursor == 0 ? null : cursor,
                limit - events.Count,
                cancellation);
            if (answer is not EventList page)
            {
                return answer;
            }

            events.AddRange(page.Events);
            if (page.Next is { } next)
            {
                return page with { Events = events, Next = (next * Parts.Length) + part };
            }

            cursor = 0;
        }

        return new EventList(events, null);
    }

    /// <summary>All that is known of one event: <see cref="EventDetail"/>, or a <see cref="CommandRejected"/>.</summary>
    internal async Task<object> GetAsync(string id, string eventId, CancellationToken cancellation)
    {
        var answer = await client.AskAsync(new GetEvent(id, eventId), cancellation);
        if (answer is not EventFound found)
        {
            return answer;
        }

        if (await history.DetailAsync(id, eventId, found, cancellation) is not { } detail)
        {
            return new CommandRejected(CommandFault.NotFound, "event", EventHistory.PayloadGone);
        }

        var (curl, powerShell) = CommandsOf(id, found, eventId, detail.Number, detail.Payload.GetRawText());
        return detail with { Curl = curl, PowerShell = powerShell };
    }

    /// <summary>The POST that a delivery would make now, or a comment where it would make none.</summary>
    private (string Curl, string PowerShell) CommandsOf(
        string id, EventFound found, string eventId, long number, string payload)
    {
        if (found.Transformation is { } expression)
        {
            var transformed = PayloadTransformer.Transform(
                expression, Encoding.UTF8.GetBytes(payload), eventId, isTest: false, id);
            if (transformed.Error is { } error)
            {
                var comment = $"# There is nothing to send: the transformation failed. {error.ReplaceLineEndings(" ")}";
                return (comment, comment);
            }

            payload = Encoding.UTF8.GetString(transformed.Body.Span);
        }

        string[] authorization = found.AuthorizationSet ? ["Authorization"] : [];
        var command = new PostCommand(
            found.CallbackUrl,
            [.. authorization, .. found.HeadersSet ?? []],
            Open(found.SigningSecrets ?? []),
            eventId,
            (number, found.CompleteUntil),
            payload,
            clock.GetUtcNow());
        return (command.Curl, command.PowerShell);
    }

    /// <summary>The secrets in clear; none where one cannot be read, since nothing is delivered then either.</summary>
    private IReadOnlyList<Secret> Open(IReadOnlyList<Secret> secrets)
    {
        try
        {
            return [.. secrets.Select(vault.Decrypt)];
        }
        catch (CryptographicException)
        {
            return [];
        }
    }

    private async Task<object> PartAsync(string id, EventFilter filter, long? after, int limit, CancellationToken cancellation)
    {
        if (filter.State == EventFilter.Delivered)
        {
            return
                await client.AskAsync(new GetGenerationStart(id), cancellation) is var answer && answer is GenerationStart start
                ? await history.DeliveredAsync(id, start.Sequence, filter, after, limit, cancellation)
                : answer;
        }

        return await client.AskForHeldAsync(
            new GetHeldEvents(id, filter.State == EventFilter.Parked, after ?? 0, limit)
            {
                Deferred = filter.State == EventFilter.Deferred,
                Search = filter.Search,
                Since = filter.Since,
                Until = filter.Until,
            },
            cancellation);
    }
}
