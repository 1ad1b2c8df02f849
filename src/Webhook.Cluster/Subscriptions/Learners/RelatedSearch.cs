using System.Runtime.Serialization;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// Finds the events that have no email address, but the <c>user.id</c> of a payload that has the learner's. They can precede
/// that payload, so this takes a second scan, of only the subscriptions that have the learner.
/// </summary>
/// <param name="journal">The journal reader.</param>
/// <param name="rejections">The rejected events.</param>
/// <param name="client">Asks the subscriptions.</param>
/// <param name="window">The number of records after which the scan checks its time.</param>
internal sealed class RelatedSearch(
    JournalReader journal, RejectionTable rejections, SubscriptionClient client, int window = JournalReader.Window)
{
    /// <summary>Continues the previous request's scan, if any. Returns false if the subscription did not reply.</summary>
    public async Task<bool> TryResumeAsync(RelatedEvents related, Func<bool> isOver, CancellationToken cancellation)
    {
        if (related.Scan is not { Next: > 0 } scan)
        {
            return true;
        }

        if (await client.AskAsync(new GetGenerationStart(related.SubscriptionId), cancellation) is not { Value: { } start })
        {
            related.Scan = null;
            return false;
        }

        await ScanAsync(related, start, scan, scan.Ids, isOver, cancellation);
        return true;
    }

    /// <summary>Searches for the user ids that are new. Returns false if the subscription did not reply.</summary>
    public async Task<bool> TrySearchAsync(
        RelatedEvents related, GenerationStart start, Func<bool> isOver, CancellationToken cancellation)
    {
        if (!await TryAddHeldUserIdsAsync(related, start, cancellation))
        {
            return false;
        }

        var ids = related.ListNewUserIds(start);
        if (ids.Count == 0)
        {
            return true;
        }

        List<string> current = [.. ids.Where(known => !known.IsFormer).Select(known => known.Id)];
        if (current.Count > 0 && !await TrySearchOutsideJournalAsync(related, current, cancellation))
        {
            return false;
        }

        await ScanAsync(related, start, new UserIdScan([.. related.Scan?.Ids ?? [], .. ids]), ids, isOver, cancellation);
        return true;
    }

    /// <summary>An erasure deletes the learner's queued and parked events even if it has not reached their records yet.</summary>
    private async Task<bool> TryAddHeldUserIdsAsync(RelatedEvents related, GenerationStart start, CancellationToken cancellation)
    {
        var learner = related.Trails.Records.Learner;
        var unread = related.Trails.Matches
            .Where(match => match.Trail.PayloadRecord == 0 && learner.IsMentioned(match.Held?.Learner?.Email));
        foreach (var match in unread)
        {
            var reply = await client.AskAsync(new GetEvent(related.SubscriptionId, match.Trail.EventId), cancellation);
            if (reply.IsRejected)
            {
                return false;
            }

            related.AddUserId(reply.Value.Payload, start.Record);
        }

        return true;
    }

    private async Task<bool> TrySearchOutsideJournalAsync(
        RelatedEvents related, List<string> userIds, CancellationToken cancellation)
    {
        var id = related.SubscriptionId;
        if (await client.AskAsync(new GetSubscription(id), cancellation) is not { Value: { } subscription })
        {
            return false;
        }

        foreach (var (userId, rejected) in await rejections.FindWithoutAddressAsync(
            id, subscription.Generation, userIds, cancellation))
        {
            related.AddWithUserId(rejected.EventId ?? "", rejected.At, rejected.Type, userId);
        }

        // old data: 0.3
        // Version 0.3.0 kept no record for some parked lessons.
        foreach (var userId in subscription.Parked > 0 ? userIds : [])
        {
            var query = new GetHeldEvents(id, Parked: true, After: 0, int.MaxValue) { Learner = new LearnerKey(null, userId) };
            var reply = await client.GetHeldEventsAsync(query, cancellation);
            if (reply.IsRejected)
            {
                return false;
            }

            foreach (var parked in reply.Value.Events.Where(e => e is { Type: null, Learner.Email: "" }))
            {
                related.AddWithUserId(parked.EventId, parked.AcceptedAt!.Value, type: null, userId);
            }
        }

        return true;
    }

    /// <summary>Searches for <paramref name="ids"/> from <see cref="UserIdScan.Next"/> on, and stores how far it came.</summary>
    private async Task ScanAsync(
        RelatedEvents related, GenerationStart start, UserIdScan scan, IReadOnlyList<KnownUserId> ids, Func<bool> isOver,
        CancellationToken cancellation)
    {
        var (id, records) = (related.SubscriptionId, new UserIdRecords(ids));
        var first = Math.Max(related.Range.First, ids.Any(known => known.IsFormer) ? 1 : start.Record);
        var last = Math.Min(related.Range.Last, ids.All(known => known.IsFormer) ? start.Record - 1 : long.MaxValue);
        var hasDroppedReplay = await new FollowUpScan(journal, id, start)
            .ReadAsync(first, [JournalRecords.EventDropped], cancellation).AnyAsync(MayDropReplay, cancellation);
        var forward = new ForwardScan(journal, Candidates(new(first, last), allSummaries: true), seen: [])
        {
            Reached = Math.Max(first, scan.Next) - 1,
        };
        related.GenerationStart = start.Record;
        related.Scan = scan with { Next = 0 };
        while (forward.Reached < last)
        {
            var range = await journal.GetWindowAsync(id, new(forward.Reached + 1, last), window, descending: false, cancellation);
            await foreach (var step in forward.ReadAsync(Candidates(range, allSummaries: false), cancellation))
            {
                foreach (var row in step)
                {
                    Add(row);
                }
            }

            forward.Reached = range.Last;
            if (range.Last < last && isOver() && scan with { Next = range.Last + 1 } is { FitsInCursor: true } rest)
            {
                related.Scan = rest;
                return;
            }
        }

        JournalQuery Candidates(RecordRange range, bool allSummaries)
        {
            // An event that is delivered after the subscription's reply still has the record that accepted it.
            var followUps = FollowUpScan.GetRanges(start, range with { Last = Math.Min(range.Last, start.Latest ?? range.Last) });
            var condition = records.Candidates(followUps, hasDroppedReplay, allSummaries);
            return new(id, range.First, range.Last) { Where = condition, Paging = Paging.BySize };
        }

        void Add(JournalRow row)
        {
            try
            {
                foreach (var entry in HistoryEntry.In(row))
                {
                    if (records.Match(entry, isFormer: row.Record < start.Record) is { } userId)
                    {
                        related.AddWithUserId(entry, row.Record, userId);
                    }
                }
            }
            catch (SerializationException)
            {
                related.HasGaps = true;
            }
        }
    }

    private static bool MayDropReplay(JournalRow drop)
    {
        try
        {
            return HistoryRecords.ReadParts(drop)[0] is EventDropped { IsReplay: true };
        }
        catch (SerializationException)
        {
            return true;
        }
    }
}
