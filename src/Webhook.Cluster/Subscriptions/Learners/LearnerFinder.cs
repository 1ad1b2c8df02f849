using System.Diagnostics;
using System.Runtime.Serialization;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// Lists a learner's events in one subscription, in a customer's, or in all. A request searches until its time limit, or for
/// up to twice as long to learn what became of an event or to find related events, and then returns a cursor.
/// </summary>
internal sealed class LearnerFinder(
    JournalReader journal, LearnerJournal learnerJournal, LearnerScan scan, RelatedSearch relatedSearch,
    RejectionTable rejections, SubscriptionClient client, DeliveryPolicy policy, TimeProvider clock, TimeSpan? timeLimit = null)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    /// <summary>Limits concurrent lookups per node, so that journal writes keep priority.</summary>
    private static readonly SemaphoreSlim Lookups = new(2);

    private readonly TimeSpan _timeLimit = timeLimit ?? TimeSpan.FromSeconds(5);

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<Result<LearnerEvents>> FindAsync(LearnerQuery query, ScanPosition? after, CancellationToken cancellation)
    {
        if (query.Since >= query.Until)
        {
            return new CommandRejected(CommandError.Invalid, "until", "The end of the time range must be after its start.");
        }

        var (scope, invalid) = await FindScopeAsync(query, after, cancellation);
        if (invalid is not null)
        {
            return invalid;
        }

        if (!await Lookups.WaitAsync(MaxWait, cancellation))
        {
            return new CommandRejected(CommandError.Unavailable, null, "Too many learner searches are running. Retry shortly.");
        }

        try
        {
            var position = after ?? new ScanPosition("", 0);
            var found = await Task.Run(() => SearchAsync(query, scope, position, cancellation), cancellation);
            return found with { Scope = DescribeScope(query, hasTypes: found.Events.Any(e => e.Type is not null)) };
        }
        finally
        {
            Lookups.Release();
        }
    }

    /// <summary>The subscriptions to search, which are null for all.</summary>
    private async Task<(List<string>? Ids, CommandRejected? Rejection)> FindScopeAsync(
        LearnerQuery query, ScanPosition? after, CancellationToken cancellation)
    {
        if (query.Customer is null)
        {
            var rejection = await scan.CheckScopeAsync(query.Subscription, after, cancellation);
            return (query.Subscription is { } id ? [id] : null, rejection);
        }

        if (query.Subscription is not null)
        {
            return (null, new(CommandError.Invalid, CustomerRules.CustomerField, "Name a customer or a subscription, not both."));
        }

        var ids = await scan.ListScopeAsync(query.Customer, after, cancellation);
        return (ids.Value, ids.Rejection);
    }

    private async Task<LearnerEvents> SearchAsync(
        LearnerQuery query, List<string>? scope, ScanPosition position, CancellationToken cancellation)
    {
        var result = new LearnerEvents([], 0, 0, [], null, "", [])
        {
            Subscription = query.Subscription,
            Customer = query.Customer,
        };
        var rejected = scope is null ? await rejections.FindAsync(query.Learner, null, cancellation) : null;
        var records = new LearnerRecords(query.Learner) { WrittenSince = GetWrittenSince(query.Since) };
        var startedAt = Stopwatch.GetTimestamp();
        List<string> searched = [];
        await foreach (var subscription in scan.SubscriptionsAsync(records, scope, position, cancellation))
        {
            var id = subscription.Id;
            var next = new ScanPosition(id, 0);
            var search = new Search(
                query, records, rejected ?? await rejections.FindAsync(query.Learner, id, cancellation), startedAt);
            if (subscription.IsCandidate || search.Rejected.Contains(id))
            {
                var found = await SearchSubscriptionAsync(
                    search, subscription, id == position.SubscriptionId ? position : next, cancellation);
                var more = result with
                {
                    Events = [.. found.Events.Where(e => query.Covers(e.At))],
                    Omitted = 0,
                    Related = [.. found.Related.Where(e => query.Covers(e.At))],
                    RelatedOmitted = 0,
                    Unanswered = found.IsAnswered ? [] : [id],
                };
                result = result.Merge(more).KeepNewest(query.Limit);
                next = found.Rest ?? next;
            }

            if (!next.IsInside)
            {
                searched.Add(id);
            }

            if (next.IsInside || (subscription.CanStop && search.Elapsed > _timeLimit))
            {
                return Page() with { Next = (next with { IsScoped = scope is not null }).ToString() };
            }
        }

        return Page() with { OtherCauses = await ListCausesAsync(query, scope, cancellation) };

        LearnerEvents Page() =>
            result with { Subscriptions = searched.Count, Covered = query.Customer is null ? null : searched };
    }

    private async Task<Findings> SearchSubscriptionAsync(
        Search search, ScannedSubscription scanned, ScanPosition position, CancellationToken cancellation)
    {
        var (id, after, trails) = (scanned.Id, position.Record, new LearnerTrails(search.Records));
        var rejected = after == 0 ? search.Rejected[id] : [];
        // Any later record may have accepted an event that was rejected in the time range.
        var last = search.Query.Until is { } until && !rejected.Any()
            ? await journal.FindLastUntilAsync(id, 1, until, cancellation)
            : long.MaxValue;
        var first = await FindStartAsync(id, search.Records.WrittenSince, cancellation);
        var related = new RelatedEvents(id, trails, new RecordRange(first, last)) { Scan = position.UserIds };
        var isAnswered = await relatedSearch.TryResumeAsync(related, IsOver, cancellation);
        if (related.IsCut)
        {
            return new Findings([], related.Events, position with { UserIds = related.Scan }, !related.HasGaps);
        }

        var read = after > 0 ? after : first - 1;
        var isCut = false;
        await ReadAsync();

        HeldByLearner? held = null;
        SubscriptionView? subscription = null;
        if (trails.Matches.Count > 0 || scanned.MustAsk)
        {
            held = await scan.HeldAsync(id, search.Query.Learner, cancellation);
            held?.Events.ForEach(trails.AddHeld);
            if (held is not null && trails.Matches.Count > 0)
            {
                subscription = (await client.AskAsync(new GetSubscription(id), cancellation)).Value;
            }

            isAnswered &= held is not null && (trails.Matches.Count == 0 || subscription is not null);
        }

        var checkedUntil = held?.CoversUntil(read) ?? 0;
        if (trails.HasOpenEvents && isAnswered && !isCut)
        {
            // An event may have been delivered after its records were read.
            await ReadAsync();
        }

        if (held is not null)
        {
            isAnswered &= await relatedSearch.TrySearchAsync(related, held.Start, IsOver, cancellation);
        }

        var results = new LearnerResults(id, trails, policy, clock.GetUtcNow());
        var events = results.Describe(subscription, held?.Start, isAnswered && !isCut ? checkedUntil : 0);
        var rest = isCut || related.IsCut ? new ScanPosition(id, read) { UserIds = related.Scan } : null;
        return new Findings(events.Concat(results.Describe(rejected)), related.Events, rest, isAnswered && !related.HasGaps);

        bool IsOver() => search.Elapsed > 2 * _timeLimit;

        async Task ReadAsync()
        {
            await foreach (var (reached, row) in learnerJournal.ReadAsync(id, read, trails, cancellation))
            {
                try
                {
                    if (row is not null)
                    {
                        related.AddRecord(trails.Add(row), row.Record);
                    }
                }
                catch (SerializationException)
                {
                    isAnswered = false;
                }

                if (reached == read)
                {
                    continue;
                }

                read = reached;
                if (read >= last && !trails.HasOpenEvents)
                {
                    return;
                }

                if (search.Elapsed > (trails.HasOpenEvents ? 2 * _timeLimit : _timeLimit))
                {
                    isCut = true;
                    return;
                }
            }
        }
    }

    /// <summary>A summary has the time of its first record, so an earlier one can contain events of the time range.</summary>
    private DateTimeOffset? GetWrittenSince(DateTimeOffset? since)
    {
        if (since is not { } time || time <= DateTimeOffset.UnixEpoch)
        {
            return null;
        }

        return clock.GetUtcNow() - time < policy.Retention ? time : time - DeliveryPolicy.MaxSummarySpan;
    }

    private async Task<long> FindStartAsync(string id, DateTimeOffset? writtenSince, CancellationToken cancellation) =>
        writtenSince is { } time ? await journal.FindFirstSinceAsync(id, 1, time, cancellation) : 1;

    private string DescribeScope(LearnerQuery query, bool hasTypes) =>
        (query.Subscription is { } id ? $"{LearnerScan.DescribeScope(id)} " : "")
        + (query.Customer is { } customer ? $"Only the listed subscriptions of the customer {customer} were searched. " : "")
        + "The search covers queued and parked events, deliveries and rejections of the last "
        + $"{TimeText.Format(RejectionTable.GetLifetime(policy))}, and discards of the last {TimeText.Format(policy.Retention)}."
        + (query.Since is { } since ? $" Events that arrived before {TimeText.Utc(since)} are left out." : "")
        + (query.Until is { } until
            ? $" Events that arrived at or after {TimeText.Utc(until)} are left out, even if "
                + $"{(hasTypes ? "they occurred" : "the lesson was completed")} earlier. "
                + "To find results that were sent late, search without an end date."
            : "");

    private async Task<List<string>> ListCausesAsync(LearnerQuery query, List<string>? scope, CancellationToken cancellation)
    {
        var unidentified = 0;
        foreach (var id in scope?.Cast<string?>() ?? [null])
        {
            unidentified += await rejections.CountUnidentifiedAsync(query.Learner, id, query.Since, query.Until, cancellation);
        }

        List<string> causes =
        [
            "The event was never sent, is still with the sender, or was rejected there and not reported. Check the sender's "
                + "log and outbox.",
            "The event was sent to an unknown subscription id. Such events are only logged; the overview names the latest ids.",
            query.Learner.Email is null
                ? "The event has another user.id. Search by email address."
                : "The event has another email address, or none. Search by the learner's id.",
            "The event is among older rejections that are no longer stored, or among untracked ones, which are only counted. "
                + "Check the subscription's status.",
            "The event is outside the periods that were searched, or was erased. Check the audit log for drops and erasures.",
        ];
        if (unidentified > 0)
        {
            causes.Insert(
                0,
                $"The event is among the stored rejections whose learner is unknown ({unidentified}). Check the subscription's "
                    + "rejected events.");
        }

        if (scope is not null)
        {
            causes.Insert(0, "The event was sent to another subscription. Search all subscriptions.");
        }

        return causes;
    }

    /// <summary>What a request has found in one subscription. If time has run out, <c>Rest</c> says where to continue.</summary>
    private sealed record Findings(
        IEnumerable<LearnerEvent> Events, IEnumerable<RelatedEvent> Related, ScanPosition? Rest, bool IsAnswered);

    private sealed record Search(
        LearnerQuery Query, LearnerRecords Records, ILookup<string, RejectedEvent> Rejected, long StartedAt)
    {
        public TimeSpan Elapsed => Stopwatch.GetElapsedTime(StartedAt);
    }
}

/// <summary>Selects a learner's newest events. The start of the time range is inclusive, and its end is not.</summary>
internal sealed record LearnerQuery(
    LearnerKey Learner, DateTimeOffset? Since = null, DateTimeOffset? Until = null, int Limit = LearnerEvents.DefaultLimit)
{
    /// <summary>The only subscription to search; null for all.</summary>
    public string? Subscription { get; init; }

    /// <summary>The customer whose subscriptions are searched; null for all.</summary>
    public string? Customer { get; init; }

    public bool Covers(DateTimeOffset at) => (Since is null || at >= Since) && (Until is null || at < Until);
}
