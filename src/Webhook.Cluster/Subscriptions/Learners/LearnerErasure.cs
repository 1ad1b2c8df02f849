using System.Diagnostics;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using Akka.Actor;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// Handles an erasure request: scans the journal for a learner's events and has their subscriptions erase them.
/// </summary>
/// <remarks>
/// A call searches for half of its time limit, and waits for deletions during the rest. It then returns a cursor, from which the
/// next call resumes searching or waiting. After <c>maxWaits</c> calls have waited for one subscription's deletion, that
/// subscription is reported as unanswered. Only the learner's payloads lead to related events, so a call that runs out of time
/// while it searches for those erases nothing in that subscription.
/// </remarks>
internal sealed class LearnerErasure(
    JournalReader journal, LearnerJournal learnerJournal, LearnerScan scan, RelatedSearch relatedSearch,
    RejectionTable rejections, ActorSystem system, SubscriptionClient client, Database database, RecentErasures recent,
    RepairBarrier repair, MemberVersions versions, TimeSpan? timeLimit = null, int maxWaits = 15)
{
    /// <summary>Events per message, chosen so that the longest ids fit the remoting frame size.</summary>
    private const int EraseBatchSize = 1_000;

    // compat: 0.22
    private static readonly Version FirstWithMentions = new(0, 23, 0);

    private static readonly TimeSpan MinDeletionTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(10);

    private static readonly CommandRejected NotRepaired = new(
        CommandError.Unavailable, null,
        "The erasure is incomplete, because a node may still restore events that a database failover has lost. Retry shortly. "
            + "If this persists, check that every member is ready.");

    private static readonly CommandRejected NotWiped = new(
        CommandError.Unavailable, null,
        "The SQLite file could not be rewritten, so it may still contain erased data. Check that the disk has free space and "
            + "that no other program is using the file, then retry.");

    private readonly TimeSpan _timeLimit = timeLimit ?? TimeSpan.FromSeconds(20);

    /// <summary>Finds and erases a learner's events. Neither cancellation nor an exception undoes completed erasures.</summary>
    /// <param name="learner">The learner.</param>
    /// <param name="subscriptionId">The only subscription to search; null for all.</param>
    /// <param name="after">The previous call's cursor; null to start.</param>
    /// <param name="isDryRun">Whether to only list the events.</param>
    /// <param name="audit">Receives each subscription's erased queued and parked events, even if the call then fails.</param>
    /// <param name="cancellation">Stops the call.</param>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<Result<Erasure>> RunAsync(
        LearnerKey learner, string? subscriptionId, ScanPosition? after, bool isDryRun, Func<ErasedBacklog, Task> audit,
        CancellationToken cancellation)
    {
        var startedAt = Stopwatch.GetTimestamp();
        if (await scan.CheckScopeAsync(subscriptionId, after, cancellation) is { } invalid)
        {
            return invalid;
        }

        if (learner.WithMentions && versions.FindOlderThan(FirstWithMentions) is not null)
        {
            return new CommandRejected(
                CommandError.Conflict, "with_mentions", "Nodes of 0.22.0 cannot erase mentions. Retry after the upgrade.");
        }

        if (after is null && await RejectionFlush.RunAsync(system, cancellation) is [var node, ..])
        {
            return new CommandRejected(
                CommandError.Unavailable, null,
                $"Nothing was erased, because {node.Host}:{node.Port} did not store its latest rejections. Retry shortly.");
        }

        // The search reads the journal, so it would miss the events that a repair has yet to bring back.
        if (await repair.WaitAsync(RepairTimeout, cancellation) is not { } repaired)
        {
            return NotRepaired;
        }

        var siblings = subscriptionId is null ? null : await scan.FindSiblingsAsync(subscriptionId, cancellation);
        var page = await ErasePageAsync(learner, subscriptionId, after, isDryRun, audit, startedAt, cancellation);
        if (await repair.HasFailedOverAsync(repaired, cancellation))
        {
            return NotRepaired;
        }

        return siblings is (var customer, [_, ..] others) ? page.Map(erasure => WithSiblings(erasure, customer, others)) : page;
    }

    private static Erasure WithSiblings(Erasure erasure, string customer, List<string> others) => erasure with
    {
        Siblings = others,
        Scope = $"{erasure.Scope} The customer {customer} has {CountText.Count(others.Count, "other subscription")}, which may "
            + $"also hold the learner's data: {EventTypeList.Describe(others)}.",
    };

    private async Task<Result<Erasure>> ErasePageAsync(
        LearnerKey learner, string? subscriptionId, ScanPosition? after, bool isDryRun, Func<ErasedBacklog, Task> audit,
        long startedAt, CancellationToken cancellation)
    {
        var events = after is null ? await EraseRejectionsAsync(learner, subscriptionId, isDryRun, cancellation) : [];
        var related = new List<RelatedEvent>();
        var unanswered = new HashSet<string>(StringComparer.Ordinal);
        var position = after ?? new ScanPosition("", 0);
        if (position.Waits > 0 && !isDryRun
            && !await TryEraseAsync(position.SubscriptionId, learner, [[]], startedAt, cancellation))
        {
            if (position.Waits < maxWaits)
            {
                return Page(position with { Waits = position.Waits + 1 });
            }

            unanswered.Add(position.SubscriptionId);
        }

        var records = new LearnerRecords(learner);
        var lastId = position.SubscriptionId;
        List<string>? scope = subscriptionId is null ? null : [subscriptionId];
        await foreach (var subscription in scan.SubscriptionsAsync(records, scope, position, cancellation))
        {
            var (id, next) = (subscription.Id, new ScanPosition(subscription.Id, 0));
            if (subscription.IsCandidate)
            {
                var start = id == position.SubscriptionId ? position with { Waits = 0 } : next;
                var found = new Findings(id, records, start);
                var isChecked = await TrySearchAsync(found, subscription.MustAsk, startedAt, cancellation);
                var progress = !isChecked ? Progress.Unanswered
                    : isDryRun || found.IsEmpty || found.Related.IsCut ? Progress.Done
                    : await EraseAsync(found, audit, startedAt, cancellation);
                if (progress == Progress.Unanswered || found.HasGaps || found.Related.HasGaps)
                {
                    unanswered.Add(id);
                }

                related.AddRange(found.Related.Events);
                if (found.Related.IsCut && !isDryRun)
                {
                    return Page(start with { UserIds = found.Related.Scan, IsScoped = subscriptionId is not null });
                }

                // Unconfirmed events may have been erased anyway. Report them now, because a later call would not find them.
                events.AddRange(found.Events);
                next = found.IsCut || found.Related.IsCut ? new(id, found.LastRead) { UserIds = found.Related.Scan } : next;
                next = next with { Waits = progress == Progress.Deleting ? 1 : 0 };
            }

            if (next.IsInside || next.Waits > 0 || (subscription.CanStop && IsSearchOver(startedAt)))
            {
                return Page(next with { IsScoped = subscriptionId is not null });
            }

            lastId = id;
        }

        if (isDryRun || events.Count > 0 || unanswered.Count > 0)
        {
            return Page(next: null);
        }

        // Finding nothing is no proof yet: an interrupted request may have deleted rows that are still in SQLite's files.
        var wipe = database.FinishWipingAsync();
        await wipe.WaitAsync(DeletionTimeout(startedAt), cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!wipe.IsCompleted)
        {
            return Page(new ScanPosition(lastId, 0) { IsScoped = subscriptionId is not null });
        }

        return wipe.IsCompletedSuccessfully ? Page(next: null) : NotWiped;

        Erasure Page(ScanPosition? next) => new(events, [.. unanswered], next?.ToString())
        {
            Related = related,
            Subscription = subscriptionId,
            Scope = subscriptionId is null ? null : LearnerScan.DescribeScope(subscriptionId),
        };
    }

    /// <summary>Returns false if the subscription did not reply.</summary>
    private async Task<bool> TrySearchAsync(Findings found, bool mustAsk, long startedAt, CancellationToken cancellation)
    {
        if (!await relatedSearch.TryResumeAsync(found.Related, IsOver, cancellation))
        {
            return false;
        }

        if (found.Related.IsCut)
        {
            return true;
        }

        await SearchJournalAsync(found, startedAt, cancellation);
        if (found.IsEmpty && !mustAsk)
        {
            return true;
        }

        return await TrySearchHeldAsync(found, startedAt, cancellation)
            && await TryRuleOutAsync(found, cancellation)
            && await relatedSearch.TrySearchAsync(found.Related, found.Start!, IsOver, cancellation);

        bool IsOver() => Stopwatch.GetElapsedTime(startedAt) > _timeLimit;
    }

    private async Task<List<ErasedEvent>> EraseRejectionsAsync(
        LearnerKey learner, string? subscriptionId, bool isDryRun, CancellationToken cancellation)
    {
        var found = await rejections.FindAsync(learner, subscriptionId, cancellation);
        if (!isDryRun)
        {
            foreach (var subscription in found)
            {
                recent.Remember(subscription.Key, learner, [.. subscription]);
            }

            await rejections.EraseAsync([learner], subscriptionId, cancellation);
        }

        return
        [
            .. found.SelectMany(of => of.Select(r =>
                new ErasedEvent(of.Key, r.EventId ?? "", EventStates.Rejected, r.At) { Type = r.Type })),
        ];
    }

    private bool IsSearchOver(long startedAt) => Stopwatch.GetElapsedTime(startedAt) > _timeLimit / 2;

    private TimeSpan DeletionTimeout(long startedAt)
    {
        var remaining = _timeLimit - Stopwatch.GetElapsedTime(startedAt);
        return remaining > MinDeletionTimeout ? remaining : MinDeletionTimeout;
    }

    private async Task<Progress> EraseAsync(
        Findings found, Func<ErasedBacklog, Task> audit, long startedAt, CancellationToken cancellation)
    {
        var progress = Progress.Unanswered;
        try
        {
            progress = await EraseKeysAsync(found, [.. found.Keys], startedAt, cancellation);
            if (progress == Progress.Unanswered || found.IsCut)
            {
                return progress;
            }

            var drops = await FindLateDropsAsync(found, cancellation);
            return drops.Count == 0 ? progress : await EraseKeysAsync(found, drops, startedAt, cancellation);
        }
        finally
        {
            if (found.HeldNumbers is { Count: > 0 } numbers)
            {
                await audit(new ErasedBacklog(found.SubscriptionId, numbers, IsConfirmed: progress != Progress.Unanswered));
            }
        }
    }

    /// <summary>An event that was dropped after the search has left the learner's hash in a record with another key.</summary>
    private ValueTask<List<EventKey>> FindLateDropsAsync(Findings found, CancellationToken cancellation) =>
        journal
            .ReadAsync(new(found.SubscriptionId, found.LastRead + 1, long.MaxValue, [JournalRecords.EventDropped]), cancellation)
            .SelectMany(HistoryEntry.In)
            .Where(drop => found.Trails.Find(drop.EventId) is not null && found.Trails.Records.Matches(drop))
            .Select(drop => new EventKey(drop.EventId, drop.WrittenAt))
            .ToListAsync(cancellation);

    private async Task<Progress> EraseKeysAsync(
        Findings found, List<EventKey> keys, long startedAt, CancellationToken cancellation)
    {
        var id = found.SubscriptionId;
        var (_, latest) = await journal.GetBoundsAsync(id, 1, cancellation);
        if (await TryEraseAsync(id, found.Learner, keys.Chunk(EraseBatchSize), startedAt, cancellation))
        {
            return Progress.Done;
        }

        // Once an erasure is recorded, the subscription completes it even after a crash.
        var unrecorded = keys.ToHashSet();
        await foreach (var row in journal.ReadAsync(
            new(id, latest + 1, long.MaxValue, [JournalRecords.EventsErased]) { IsSparse = true }, cancellation))
        {
            unrecorded.ExceptWith(RemovedEvents.KeysIn(ReadParts(row)[0]));
        }

        return unrecorded.Count == 0 ? Progress.Deleting : Progress.Unanswered;
    }

    /// <summary>
    /// Returns whether the subscription confirmed the deletion within the call's time limit. The batches are sent together, so
    /// that they share a scan of the journal. An empty batch only waits for earlier deletions.
    /// </summary>
    private async Task<bool> TryEraseAsync(
        string id, LearnerKey learner, IEnumerable<EventKey[]> batches, long startedAt, CancellationToken cancellation)
    {
        var timeout = DeletionTimeout(startedAt);
        var erasures = batches.Select(events => new EraseLearnerEvents(id, learner, events)).ToList();
        erasures.ForEach(erasure => recent.Announce(system, erasure));
        var replies = await Task.WhenAll(erasures.Select(erasure => client.AskAsync(erasure, cancellation, timeout)));
        return !replies.Any(reply => reply.IsRejected);
    }

    /// <summary>Adds the learner's queued and parked events. Returns false if the subscription did not reply.</summary>
    private async Task<bool> TrySearchHeldAsync(Findings found, long startedAt, CancellationToken cancellation)
    {
        if (await scan.HeldAsync(found.SubscriptionId, found.Learner, cancellation) is not { } held)
        {
            return false;
        }

        if (!found.IsCut)
        {
            // An event may have been delivered or dropped after its records were read.
            var checkedUntil = held.CoversUntil(found.LastRead);
            await SearchJournalAsync(found, startedAt, cancellation);
            found.CheckedUntil = found.IsCut ? 0 : checkedUntil;
        }

        found.Start = held.Start;
        held.Events.ForEach(found.Trails.AddHeld);
        return true;
    }

    /// <summary>
    /// If time ran out in the middle of a subscription, checks hash matches against the payloads in its remaining records. A
    /// collision would otherwise delete another learner's payload. Returns false if the subscription did not reply.
    /// </summary>
    private async Task<bool> TryRuleOutAsync(Findings found, CancellationToken cancellation)
    {
        if (!found.IsCut || !found.Trails.HasHashMatches)
        {
            return true;
        }

        var id = found.SubscriptionId;
        if (await client.AskAsync(new GetGenerationStart(id), cancellation) is not { Value: { } start })
        {
            return false;
        }

        foreach (var range in await new FollowUpScan(journal, id, start).GetRangesAsync(found.LastRead + 1, cancellation))
        {
            var query = new JournalQuery(id, range.First, range.Last) { Where = LearnerRecords.PayloadCopies, IsSparse = true };
            await foreach (var row in journal.ReadAsync(query, cancellation))
            {
                try
                {
                    found.Trails.RuleOut(row);
                }
                catch (SerializationException)
                {
                    found.HasGaps = true;
                }
            }
        }

        return true;
    }

    /// <summary>Continues the search in a subscription's records, until their end or until time runs out.</summary>
    private async Task SearchJournalAsync(Findings found, long startedAt, CancellationToken cancellation)
    {
        var steps = learnerJournal.ReadAsync(found.SubscriptionId, found.LastRead, found.Trails, cancellation);
        await foreach (var (reached, row) in steps)
        {
            try
            {
                var entries = row is null ? [] : found.Trails.Add(row);
                found.Related.AddRecord(entries, row?.Record ?? 0);
                foreach (var attempt in entries.Select(entry => entry.Attempt).OfType<AttemptRecord>())
                {
                    await SearchResponseAsync(found, attempt, cancellation);
                }
            }
            catch (SerializationException)
            {
                found.HasGaps = true;
            }

            found.IsCut = reached > found.LastRead && IsSearchOver(startedAt);
            found.LastRead = reached;
            if (found.IsCut)
            {
                return;
            }
        }
    }

    /// <summary>
    /// A response that mentions the learner may belong to another learner's event. It matches only if the event was dropped,
    /// since then no payload is left to check.
    /// </summary>
    private async Task SearchResponseAsync(Findings found, AttemptRecord attempt, CancellationToken cancellation)
    {
        if (found.Trails.Records.IsMentionedIn(attempt)
            && found.Trails.Find(attempt.EventId) is null
            && !found.Responses.ContainsKey(attempt.EventId)
            && await IsDroppedAsync(found, attempt, cancellation))
        {
            found.Responses[attempt.EventId] = attempt.StartedAt;
        }
    }

    private async Task<bool> IsDroppedAsync(Findings found, AttemptRecord attempt, CancellationToken cancellation)
    {
        var id = found.SubscriptionId;
        var accepted = await journal.FirstAsync(
            new(id, attempt.PayloadRecord, attempt.PayloadRecord, JournalRecords.WithPayloads), cancellation);
        if (accepted is not null && FindPayload(ReadParts(accepted), attempt.EventId) is not null)
        {
            return false;
        }

        if (await client.AskAsync(new GetEvent(id, attempt.EventId), cancellation) is { Value: { } known })
        {
            return known.Held is null;
        }

        found.HasGaps = true;
        return false;
    }

    private enum Progress
    {
        Done,

        /// <summary>The subscription has recorded the erasure, and is still deleting the data.</summary>
        Deleting,
        Unanswered,
    }

    /// <summary>What one call has found in one subscription.</summary>
    private sealed class Findings(string subscriptionId, LearnerRecords records, ScanPosition after)
    {
        public string SubscriptionId => subscriptionId;

        public LearnerKey Learner => records.Learner;

        public LearnerTrails Trails => Related.Trails;

        public RelatedEvents Related { get; } =
            new(subscriptionId, new LearnerTrails(records), new RecordRange(1, long.MaxValue)) { Scan = after.UserIds };

        /// <summary>The dropped events whose responses mention the learner, each with the time of its attempt.</summary>
        public Dictionary<string, DateTimeOffset> Responses { get; } = new(StringComparer.Ordinal);

        public bool IsEmpty => Trails.Matches.Count == 0 && Responses.Count == 0;

        /// <summary>What to erase.</summary>
        public IEnumerable<EventKey> Keys =>
            Trails.Matches.SelectMany(match => match.Keys).Union(Responses.Select(r => new EventKey(r.Key, r.Value)));

        /// <summary>What to report.</summary>
        public IEnumerable<ErasedEvent> Events =>
            Trails.Matches
                .Select(match =>
                    new ErasedEvent(subscriptionId, match.Trail.EventId, match.GetState(Start, CheckedUntil), match.At)
                    {
                        Probable = match.IsProbable,
                        Type = match.Type,
                    })
                .Concat(Responses.Where(r => Trails.Find(r.Key) is null)
                    .Select(r => new ErasedEvent(subscriptionId, r.Key, EventStates.Dropped, r.Value)));

        /// <summary>The sequence numbers of the queued and parked events.</summary>
        public List<long> HeldNumbers => [.. Trails.Matches.Select(match => match.Held?.Number).OfType<long>()];

        public long LastRead { get; set; } = after.Record;

        /// <summary>See <see cref="LearnerMatch.GetState"/>.</summary>
        public long CheckedUntil { get; set; }

        /// <summary>The subscription's position; null until it has replied.</summary>
        public GenerationStart? Start { get; set; }

        /// <summary>Whether time ran out after the record <see cref="LastRead"/>.</summary>
        public bool IsCut { get; set; }

        /// <summary>Whether a record that may concern the learner is corrupt or could not be checked.</summary>
        public bool HasGaps { get; set; }
    }
}

/// <summary>The queued and parked events that an erasure removed from one subscription.</summary>
/// <param name="SubscriptionId">The subscription id.</param>
/// <param name="Numbers">The events' sequence numbers.</param>
/// <param name="IsConfirmed">False if the subscription may not have erased them.</param>
internal sealed record ErasedBacklog(string SubscriptionId, IReadOnlyList<long> Numbers, bool IsConfirmed);

/// <summary>The result of an erasure request.</summary>
/// <param name="Events">The erased events.</param>
/// <param name="Unanswered">
/// Subscriptions that did not confirm the erasure in time, or that have a corrupt record. If there are any, repeat the request.
/// </param>
/// <param name="Next">The cursor for the next request, or null if the erasure is complete.</param>
public sealed record Erasure(IReadOnlyList<ErasedEvent> Events, IReadOnlyList<string> Unanswered, string? Next)
{
    /// <summary>
    /// The events that an erasure by email address leaves. A page can repeat them. Keep this list even if a later page fails:
    /// once the learner's events are erased, a repeated erasure finds only the mentions.
    /// </summary>
    public IReadOnlyList<RelatedEvent> Related { get; init; } = [];

    /// <summary>The only subscription that was searched; null if the request named none.</summary>
    public string? Subscription { get; init; }

    /// <summary>Says that other subscriptions were not searched; null if the request named no subscription.</summary>
    public string? Scope { get; init; }

    /// <summary>The same customer's other subscriptions, which were not searched. Omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Siblings { get; init; }
}

/// <summary>An erased event.</summary>
/// <param name="Subscription">The subscription id.</param>
/// <param name="EventId">The event id.</param>
/// <param name="State">The state before erasure, as a search for the learner reports it.</param>
/// <param name="At">When the event was accepted or rejected (UTC). For a dropped event, the time of its drop or attempt.</param>
public sealed record ErasedEvent(string Subscription, string EventId, string State, DateTimeOffset At)
{
    /// <summary>
    /// True if the payload was already deleted, and only a short hash identified the learner. Omitted otherwise.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Probable { get; init; }

    /// <summary>The event's type. Omitted for a lesson, and if the payload was already deleted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Type { get; init; }
}
