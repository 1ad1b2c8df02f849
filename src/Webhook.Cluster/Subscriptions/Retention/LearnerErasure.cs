using System.Diagnostics;
using System.Globalization;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.Retention;

// compat: 0.3
/// <summary>
/// Finds every event of a learner, and has the subscriptions erase them. The journal tells of all that was accepted and is not
/// deleted yet. Only parked events of version 0.3.0 may be held without a record: their subscriptions are asked.
/// </summary>
public sealed class LearnerErasure(JournalReader journal, SubscriptionListSearch list, SubscriptionClient client)
{
    /// <summary>Ids in one message: of the longest ones as many as pass between nodes.</summary>
    private const int ErasedAtOnce = 1_000;

    private const int PageSize = 1_000;

    /// <summary>After this time a call ends, and says where the next one goes on.</summary>
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A subscription looks through all its records.</summary>
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Erases, or with <paramref name="isDryRun"/> only lists.</summary>
    /// <param name="learner">Whose events.</param>
    /// <param name="after">Where to begin: what the call before gave as <see cref="Erasure.Next"/>. Null for the start.</param>
    /// <param name="isDryRun">Whether everything stays.</param>
    /// <param name="cancellation">Ends the search; what was erased by then stays so.</param>
    /// <exception cref="System.Data.Common.DbException">The database does not answer.</exception>
    public async Task<Erasure> RunAsync(LearnerKey learner, ErasurePosition? after, bool isDryRun, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        var events = new List<ErasedEvent>();
        var unanswered = new HashSet<string>(StringComparer.Ordinal);
        var withParked = await WithParkedAsync(cancellation);
        var at = after ?? new ErasurePosition("", 0);
        while (
            (at.Record > 0 ? at.SubscriptionId : await journal.NextSubscriptionAsync(at.SubscriptionId, cancellation)) is { } id)
        {
            var (found, reached) = await FindAsync(id, at.Record, learner, unanswered, began, cancellation);
            if ((found.Count > 0 || withParked.Contains(id))
                && await EraseAsync(id, learner, found, isDryRun, cancellation) is not null)
            {
                // They may have been erased anyway. Report them now, because no later call finds them.
                unanswered.Add(id);
            }

            events.AddRange(found.Values);
            at = new ErasurePosition(id, reached ?? 0);
            if (Stopwatch.GetElapsedTime(began) > SearchTimeout)
            {
                return new Erasure(events, [.. unanswered], at.ToString());
            }
        }

        return new Erasure(events, [.. unanswered], null);
    }

    /// <summary>
    /// Has a subscription erase <paramref name="found"/>, and what else it holds of the learner, which is added there. Returns
    /// the rejection, or null.
    /// </summary>
    private async Task<CommandRejected?> EraseAsync(
        string id, LearnerKey learner, Dictionary<string, ErasedEvent> found, bool isDryRun, CancellationToken cancellation)
    {
        if (await AddHeldAsync(id, learner, found, cancellation) is { } fault)
        {
            return fault;
        }

        foreach (var ids in isDryRun ? [] : found.Keys.Chunk(ErasedAtOnce))
        {
            if (await client.AskAsync(new EraseEvents(id, ids), cancellation, DeletionTimeout) is CommandRejected rejected)
            {
                return rejected;
            }
        }

        return null;
    }

    /// <summary>
    /// What the journal tells of a subscription's events behind the record <paramref name="after"/>, by id, and the last record
    /// that was read if there was no time for all.
    /// </summary>
    private async Task<(Dictionary<string, ErasedEvent> Found, long? Reached)> FindAsync(
        string id, long after, LearnerKey learner, HashSet<string> unanswered, long began, CancellationToken cancellation)
    {
        var found = new Dictionary<string, ErasedEvent>(StringComparer.Ordinal);
        var mark = LearnerMark.Of(learner);
        await foreach (var row in journal.ReadAsync(
                id, after + 1, manifests: JournalRecords.WithPersonalData, cancellationToken: cancellation))
        {
            foreach (var part in PartsOf(row))
            {
                foreach (var accepted in PayloadsIn(part).Where(e => learner.IsIn(e.Payload)))
                {
                    found.TryAdd(accepted.EventId, new ErasedEvent(id, accepted.EventId, EventFilter.Delivered, accepted.At));
                }

                // Their payloads are gone, and their ids are not.
                foreach (var e in ((part as EventsSummarized)?.Events ?? []).Where(e => e.Learner.Fits(mark)))
                {
                    found.TryAdd(e.EventId, new ErasedEvent(id, e.EventId, EventFilter.Delivered, e.AcceptedAt ?? part.At));
                }

                foreach (var attempt in
                    AttemptsIn(part).Where(a => learner.IsMentioned(a.Excerpt) && !found.ContainsKey(a.EventId)))
                {
                    // Another learner's event may be answered with this address, too. One that was dropped has no payload any
                    // more that could tell.
                    if (await IsDroppedAsync(id, attempt, unanswered, cancellation))
                    {
                        found[attempt.EventId] = new ErasedEvent(id, attempt.EventId, ErasedEvent.Dropped, attempt.StartedAt);
                    }
                }
            }

            if (Stopwatch.GetElapsedTime(began) > SearchTimeout)
            {
                return (found, row.SequenceNumber);
            }
        }

        return (found, null);
    }

    private async Task<bool> IsDroppedAsync(
        string id, AttemptRecord attempt, HashSet<string> unanswered, CancellationToken cancellation)
    {
        var accepted = await journal.PageAsync(
            id, attempt.PayloadRecord, attempt.PayloadRecord, JournalRecords.WithPayloads, descending: false, limit: 1,
            cancellation);
        if (accepted.Any(row => PayloadIn(PartsOf(row), attempt.EventId) is not null))
        {
            return false;
        }

        if (await client.AskAsync(new GetEvent(id, attempt.EventId), cancellation) is EventFound known)
        {
            return known.Held is null;
        }

        unanswered.Add(id);
        return false;
    }

    /// <summary>
    /// Adds the learner's events that the subscription holds to <paramref name="found"/>, or corrects their state.
    /// </summary>
    private async Task<CommandRejected?> AddHeldAsync(
        string id, LearnerKey learner, Dictionary<string, ErasedEvent> found, CancellationToken cancellation)
    {
        foreach (var isParked in new[] { false, true })
        {
            var answer = await client.AskForHeldAsync(
                new GetHeldEvents(id, isParked, After: 0, int.MaxValue) { Learner = learner }, cancellation);
            if (answer is not EventList held)
            {
                return (CommandRejected)answer;
            }

            foreach (var e in held.Events)
            {
                found[e.EventId] = new ErasedEvent(id, e.EventId, e.State, e.AcceptedAt!.Value);
            }
        }

        return null;
    }

    private async Task<HashSet<string>> WithParkedAsync(CancellationToken cancellation)
    {
        var ids = new HashSet<string>(StringComparer.Ordinal);
        string? after = null;
        while (await list.PageAsync(new SubscriptionListFilter(WithParked: true), after, before: null, PageSize, cancellation)
                is { Count: > 0 } page)
        {
            ids.UnionWith(page.Select(row => row.Id));
            after = page[^1].Id;
        }

        return ids;
    }
}

/// <summary>What was erased.</summary>
/// <param name="Events">The events.</param>
/// <param name="Unanswered">Subscriptions that did not say in time that nothing is left there: for them, the call must be
/// repeated.</param>
/// <param name="Next">Where the next call goes on; null when all were looked at.</param>
public sealed record Erasure(IReadOnlyList<ErasedEvent> Events, IReadOnlyList<string> Unanswered, string? Next);

/// <summary>An event that was erased.</summary>
/// <param name="Subscription">The subscription's id.</param>
/// <param name="EventId">The event's id.</param>
/// <param name="State">What had become of it: <c>undelivered</c>, <c>parked</c>, <c>delivered</c>, or
/// <see cref="Dropped"/>.</param>
/// <param name="At">When it was accepted, UTC; of a dropped one, when it was tried.</param>
public sealed record ErasedEvent(string Subscription, string EventId, string State, DateTimeOffset At)
{
    /// <summary>Dropped before: only what the endpoint had answered was left.</summary>
    public const string Dropped = "dropped";
}

/// <summary>Where a search ended that had no time for all.</summary>
/// <param name="SubscriptionId">The last subscription that was looked at.</param>
/// <param name="Record">The last of its records that was; 0 for all of them.</param>
public sealed record ErasurePosition(string SubscriptionId, long Record)
{
    private const char Separator = ':';

    /// <summary>The position that <see cref="ToString"/> wrote; null for any other text.</summary>
    public static ErasurePosition? Parse(string text) =>
        text.Split(Separator) is [var id, var number]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var record)
            ? new ErasurePosition(id, record)
            : null;

    /// <inheritdoc />
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{SubscriptionId}{Separator}{Record}");
}
