using System.Security.Cryptography;
using System.Text;
using Webhook.Cluster.Security.Encryption;
using Webhook.Delivery;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Searches a subscription's events: queued and parked events in the actor, delivered events in the journal.</summary>
public sealed class EventSearch(SubscriptionClient client, EventHistory history, SecretVault vault, TimeProvider clock)
{
    /// <summary>The sections of an unfiltered list, in order.</summary>
    private static readonly string[] Sections = [EventFilter.Undelivered, EventFilter.Parked, EventFilter.Delivered];

    /// <summary>Returns an <see cref="EventList"/> or a <see cref="CommandRejected"/>.</summary>
    /// <param name="id">The subscription id.</param>
    /// <param name="filter">The search criteria.</param>
    /// <param name="after">The previous page's <see cref="EventList.Next"/>, or null for the first page.</param>
    /// <param name="limit">The page size. Delivered events may exceed it slightly.</param>
    /// <param name="cancellation">Cancels the search.</param>
    public async Task<object> PageAsync(string id, EventFilter filter, long? after, int limit, CancellationToken cancellation)
    {
        if (filter.State != EventFilter.All)
        {
            return await ReadSectionAsync(id, filter, after, limit, cancellation);
        }

        // The cursor encodes the section and the position within it.
        var (cursor, first) = Math.DivRem(Math.Max(after ?? 0, 0), Sections.Length);
        var events = new List<EventView>();
        for (var section = (int)first; section < Sections.Length; section++)
        {
            if (events.Count >= limit)
            {
                return new EventList(events, section);
            }

            var reply = await ReadSectionAsync(
                id,
                filter with
                {
                    State = Sections[section],
                },
                cursor == 0 ? null : cursor,
                limit - events.Count,
                cancellation);
            if (reply is not EventList page)
            {
                return reply;
            }

            events.AddRange(page.Events);
            if (page.Next is { } next)
            {
                return page with { Events = events, Next = (next * Sections.Length) + section };
            }

            cursor = 0;
        }

        return new EventList(events, null);
    }

    /// <summary>Returns an <see cref="EventDetail"/> or a <see cref="CommandRejected"/>.</summary>
    internal async Task<object> GetAsync(string id, string eventId, CancellationToken cancellation)
    {
        var reply = await client.AskAsync(new GetEvent(id, eventId), cancellation);
        if (reply is not EventFound found)
        {
            return reply;
        }

        if (await history.DetailAsync(id, eventId, found, cancellation) is not { } detail)
        {
            return new CommandRejected(CommandError.NotFound, "event", EventHistory.NotFoundDetail);
        }

        var (curl, powerShell) = BuildCommands(id, found, eventId, detail.Number, detail.Payload.GetRawText());
        return detail with { Curl = curl, PowerShell = powerShell };
    }

    /// <summary>Builds commands that reproduce the POST, or a shell comment if the transformation fails.</summary>
    private (string Curl, string PowerShell) BuildCommands(
        string id, EventFound found, string eventId, long number, string payload)
    {
        if (found.Transformation is { } expression)
        {
            var transformed = PayloadTransformer.Transform(
                expression, Encoding.UTF8.GetBytes(payload), eventId, isTest: false, id);
            if (transformed.Error is { } error)
            {
                var comment = $"# The transformation failed, so there is nothing to send. {error.ReplaceLineEndings(" ")}";
                return (comment, comment);
            }

            payload = Encoding.UTF8.GetString(transformed.Body.Span);
        }

        string[] authorization = found.AuthorizationSet ? ["Authorization"] : [];
        var command = new PostCommand(
            found.CallbackUrl,
            [.. authorization, .. found.HeadersSet ?? []],
            DecryptAll(found.SigningSecrets ?? []),
            eventId,
            (number, found.CompleteUntil),
            payload,
            clock.GetUtcNow());
        return (command.Curl, command.PowerShell);
    }

    /// <summary>Returns no secrets if any fails to decrypt, since nothing is delivered in that case either.</summary>
    private IReadOnlyList<Secret> DecryptAll(IReadOnlyList<Secret> secrets)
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

    private async Task<object> ReadSectionAsync(
        string id, EventFilter filter, long? after, int limit, CancellationToken cancellation)
    {
        if (filter.State == EventFilter.Delivered)
        {
            return
                await client.AskAsync(new GetGenerationStart(id), cancellation) is var reply && reply is GenerationStart start
                ? await history.DeliveredAsync(id, start.Sequence, filter, after, limit, cancellation)
                : reply;
        }

        return await client.GetHeldEventsAsync(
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
