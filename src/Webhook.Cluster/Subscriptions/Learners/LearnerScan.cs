using System.Globalization;
using System.Runtime.CompilerServices;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>The places in which lookups and erasures search for a learner.</summary>
internal sealed class LearnerScan(
    LearnerJournal journal, SubscriptionListSearch list, SubscriptionListTable table, SubscriptionDirectory directory,
    SubscriptionClient client)
{
    private const int PageSize = 1_000;

    private static readonly CommandRejected CursorOfOtherScope = new(
        CommandError.Invalid, "after",
        "The cursor is from a request for other subscriptions. Repeat that request's subscription or customer, or omit the "
            + "cursor.");

    /// <summary>Tells the caller of a request that names a subscription what was left out.</summary>
    public static string DescribeScope(string subscriptionId) =>
        $"Subscriptions other than {subscriptionId} were not searched.";

    /// <summary>
    /// Rejects an unknown subscription, which would look like a learner without data. Also rejects a cursor from another scope,
    /// which would widen or shorten the request.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<CommandRejected?> CheckScopeAsync(
        string? subscriptionId, ScanPosition? after, CancellationToken cancellation)
    {
        if (after is not null && (after.IsScoped ? after.SubscriptionId : null) != subscriptionId)
        {
            return CursorOfOtherScope;
        }

        if (subscriptionId is null)
        {
            return null;
        }

        if (Ids.CheckAnySubscriptionId(subscriptionId) is { } problem)
        {
            return new CommandRejected(CommandError.Invalid, "subscription", $"Invalid subscription id. {problem}");
        }

        return await directory.ExistsAsync(subscriptionId, cancellation)
            ? null
            : new CommandRejected(
                CommandError.NotFound, "subscription",
                "No subscription has this id. Check its spelling and case, or leave it out to search all subscriptions.");
    }

    /// <summary>Returns a customer's subscriptions in order, with the checks of <see cref="CheckScopeAsync"/>.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<Result<List<string>>> ListScopeAsync(string customer, ScanPosition? after, CancellationToken cancellation)
    {
        if (Ids.CheckCustomerId(customer) is { } problem)
        {
            return new CommandRejected(CommandError.Invalid, CustomerRules.CustomerField, problem);
        }

        var ids = await ListIdsAsync(new SubscriptionListFilter { Customer = customer }, cancellation);
        if (ids.Count == 0)
        {
            return new CommandRejected(
                CommandError.NotFound, CustomerRules.CustomerField,
                "No listed subscription has this customer. Check its spelling and case, or leave it out to search all "
                    + "subscriptions.");
        }

        return after is null || (after.IsScoped && ids.Contains(after.SubscriptionId)) ? ids : CursorOfOtherScope;
    }

    /// <summary>Returns a subscription's customer and their other subscriptions; null if it has no customer.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<(string Customer, List<string> Ids)?> FindSiblingsAsync(string id, CancellationToken cancellation)
    {
        if (await table.FindCustomerAsync(id, cancellation) is not { } customer)
        {
            return null;
        }

        var ids = await ListIdsAsync(new SubscriptionListFilter { Customer = customer }, cancellation);
        ids.Remove(id);
        return (customer, ids);
    }

    /// <summary>Streams the subscriptions from <paramref name="position"/> on, and says which ones to search.</summary>
    /// <param name="records">The learner.</param>
    /// <param name="scope">The only subscriptions to search, in order; null for all.</param>
    /// <param name="position">Where the previous request stopped.</param>
    /// <param name="cancellation">Stops the search.</param>
    public async IAsyncEnumerable<ScannedSubscription> SubscriptionsAsync(
        LearnerRecords records, List<string>? scope, ScanPosition position,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (scope is not null)
        {
            var done = scope.IndexOf(position.SubscriptionId) + (position.IsInside ? 0 : 1);
            foreach (var id in scope.Skip(done))
            {
                yield return new ScannedSubscription(id, IsCandidate: true, MustAsk: true, CanStop: id != scope[^1]);
            }

            yield break;
        }

        var withParked = (await ListIdsAsync(new SubscriptionListFilter(WithParked: true), cancellation)).ToHashSet();
        var after = position.SubscriptionId;
        if (position.IsInside)
        {
            yield return new ScannedSubscription(after, IsCandidate: true, withParked.Contains(after), CanStop: true);
        }

        for (var isLast = false; !isLast;)
        {
            var batch = await journal.CheckNextAsync(records, after, withParked, cancellation);
            isLast = batch.IsLast;
            foreach (var id in batch.Ids)
            {
                var mustAsk = batch.InSnapshots.Contains(id);
                var isCandidate = mustAsk || batch.InRecords.Contains(id);
                yield return new ScannedSubscription(id, isCandidate, mustAsk, id == batch.Ids[^1] ? !isLast : isCandidate);
                after = id;
            }
        }
    }

    /// <summary>Returns the learner's queued and parked events; null if the subscription did not reply.</summary>
    public async Task<HeldByLearner?> HeldAsync(string id, LearnerKey learner, CancellationToken cancellation)
    {
        if (await client.AskAsync(new GetGenerationStart(id), cancellation) is not { Value: { } start })
        {
            return null;
        }

        var events = new List<EventView>();
        foreach (var isParked in new[] { false, true })
        {
            var reply = await client.GetHeldEventsAsync(
                new GetHeldEvents(id, isParked, After: 0, int.MaxValue) { Learner = learner }, cancellation);
            if (reply.IsRejected)
            {
                return null;
            }

            events.AddRange(reply.Value.Events);
        }

        return new HeldByLearner(events, start);
    }

    private async Task<List<string>> ListIdsAsync(SubscriptionListFilter filter, CancellationToken cancellation)
    {
        List<string> ids = [];
        while (await list.PageAsync(filter, ids.LastOrDefault(), before: null, PageSize, cancellation) is { Count: > 0 } page)
        {
            ids.AddRange(page.Select(row => row.Id));
        }

        return ids;
    }
}

/// <summary>A learner's queued and parked events, and the subscription's position just before it listed them.</summary>
internal sealed record HeldByLearner(List<EventView> Events, GenerationStart Start)
{
    /// <summary>
    /// The last record up to <paramref name="read"/> that the list accounts for. The journal can show an event before its
    /// subscription has learned that the write succeeded.
    /// </summary>
    public long CoversUntil(long read) => Math.Min(read, Start.Latest ?? read);
}

/// <summary>One subscription in the search for a learner.</summary>
/// <param name="Id">The subscription id.</param>
/// <param name="IsCandidate">False if the subscription is known to have no event of the learner.</param>
/// <param name="MustAsk">Whether to ask for its parked events even if no record matches.</param>
/// <param name="CanStop">
/// Whether a request that is out of time should stop after this subscription. Stopping elsewhere would waste a batch's result.
/// </param>
internal sealed record ScannedSubscription(string Id, bool IsCandidate, bool MustAsk, bool CanStop);

/// <summary>The cursor of a lookup or an erasure that ran out of time.</summary>
/// <param name="SubscriptionId">The last subscription scanned.</param>
/// <param name="Record">The last record scanned; 0 if there is none, or if that subscription is complete.</param>
/// <param name="Waits">How many calls have waited for that subscription's erasure; 0 if none is pending.</param>
public sealed record ScanPosition(string SubscriptionId, long Record, long Waits = 0)
{
    private const char Separator = ':';

    private const char UserIdsSeparator = '+';

    private const string ScopedSuffix = "only";

    /// <summary>Whether the request is limited to <see cref="SubscriptionId"/>, or to its customer's subscriptions.</summary>
    public bool IsScoped { get; init; }

    /// <summary>The scan for the learner's user ids in that subscription; null if none is known, or if it is complete.</summary>
    internal UserIdScan? UserIds { get; init; }

    /// <summary>Whether the search continues in <see cref="SubscriptionId"/>.</summary>
    internal bool IsInside => Record > 0 || UserIds is not null;

    /// <summary>Parses the output of <see cref="ToString"/>. Returns null for invalid text.</summary>
    public static ScanPosition? Parse(string text) => text.Split(UserIdsSeparator) switch
    {
        [var place] => ParsePlace(place),
        [var place, var ids] when ParsePlace(place) is { } position && UserIdScan.Parse(ids) is { } scan =>
            position with { UserIds = scan },
        _ => null,
    };

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{SubscriptionId}{Separator}{Record}")
        + (Waits > 0 ? string.Create(CultureInfo.InvariantCulture, $"{Separator}{Waits}") : "")
        + (IsScoped ? $"{Separator}{ScopedSuffix}" : "")
        + (UserIds is { FitsInCursor: true } ? $"{UserIdsSeparator}{UserIds}" : "");

    private static ScanPosition? ParsePlace(string text) => text.Split(Separator) switch
    {
        [{ Length: > 0 } id, ..] when Ids.CheckAnySubscriptionId(id) is not null => null,
        [var id, var number] when TryParse(number, out var record) => new ScanPosition(id, record),
        [var id, var number, var count] when TryParse(number, out var record) && TryParse(count, out var waits) =>
            new ScanPosition(id, record, waits),
        [_, _, .., ScopedSuffix] and { Length: <= 4 } when ParsePlace(text[..text.LastIndexOf(Separator)]) is { } position =>
            position with { IsScoped = true },
        _ => null,
    };

    private static bool TryParse(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
