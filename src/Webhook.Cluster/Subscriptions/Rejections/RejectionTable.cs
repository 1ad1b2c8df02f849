using System.Linq.Expressions;
using LinqToDB;
using LinqToDB.Async;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Persistence;
using static Webhook.Cluster.Subscriptions.Rejections.RejectionRecord;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Stores each subscription's rejected events. Retries of one event share a row. Learners are stored only as keyed hashes. All
/// methods throw <see cref="System.Data.Common.DbException"/> if the database is unavailable.
/// </summary>
public sealed class RejectionTable(Database database, SubscriptionListTable list, HashKeys keys) : IExpiringTable
{
    public const string Name = "webhook_rejections";

    /// <summary>How many unresolved rejections a subscription stores. It keeps as many resolved ones.</summary>
    public const int MaxTracked = 10_000;

    /// <summary>How many rejections that cause no warning, such as retried ones, are kept for each reason.</summary>
    public const int Kept = 100;

    private const int LearnersPerScan = 500;

    public static readonly TableDefinition Definition = Define();

    internal RejectionLedger Ledger { get; init; } = new(database);

    /// <summary>Rejections expire once accepted events of the same age have left the history and the statements.</summary>
    public static TimeSpan GetLifetime(DeliveryPolicy policy) =>
        policy.Statement > policy.Retention ? policy.Statement : policy.Retention;

    /// <summary>
    /// Returns a subscription's latest rejections, newest first. <paramref name="generation"/>, if given, omits other
    /// generations, which may have belonged to another customer.
    /// </summary>
    public Task<IReadOnlyList<RejectedEvent>> LatestAsync(
        string subscriptionId, int? generation, int limit, CancellationToken cancellationToken) =>
        ReadEventsAsync(subscriptionId, generation, rows => NewestFirst(rows).Take(limit), cancellationToken);

    /// <summary>Returns the latest rejections that count toward a subscription's warning, newest first.</summary>
    public async Task<IReadOnlyList<RejectedEvent>> LatestUnresolvedAsync(
        string subscriptionId, int? generation, int limit, CancellationToken cancellationToken)
    {
        var active = await list.ReadAsync(
            connection => connection.GetTable<SubscriptionListRecord>()
                .Where(r => r.Id == subscriptionId && r.Phase != nameof(Phase.Cancelled)).Select(r => r.Generation)
                .FirstOrDefaultAsync(cancellationToken),
            cancellationToken);
        return await ReadEventsAsync(
            subscriptionId, generation,
            rows => NewestFirst(rows.Where(r => r.Status == Unresolved && r.Generation == active)).Take(limit),
            cancellationToken);
    }

    /// <summary>Returns an event's latest rejection; null if none is stored.</summary>
    public async Task<RejectedEvent?> GetAsync(
        string subscriptionId, int? generation, string eventId, CancellationToken cancellationToken) =>
        await ReadEventsAsync(
            subscriptionId, generation, rows => NewestFirst(rows.Where(r => r.EventId == eventId)), cancellationToken)
            is [var latest, ..] ? latest : null;

    /// <summary>Returns a subscription's rejections of a learner, or whose id, lesson or type matches, newest first.</summary>
    public async Task<IReadOnlyList<RejectedEvent>> SearchAsync(
        string subscriptionId, int? generation, string text, IReadOnlyCollection<LearnerKey> learners,
        CancellationToken cancellationToken)
    {
        var isLearner = IsOneOf(learners, learners.Count == 0 ? [] : await keys.ReadAsync(cancellationToken)).Compile();
        var query = new SearchQuery(text);
        var rows = await ReadAsync(table => NewestFirst(In(table, subscriptionId, generation)), cancellationToken);
        return
        [
            .. from row in rows
               let rejected = row.ToEvent()
               where isLearner(row) || query.Matches(row.EventId, 0, rejected.Fields)
               select rejected,
        ];
    }

    /// <summary>
    /// Returns a learner's rejections by subscription. Without <paramref name="subscriptionId"/>, it scans the table, because an
    /// index would slow a flood.
    /// </summary>
    public async Task<ILookup<string, RejectedEvent>> FindAsync(
        LearnerKey learner, string? subscriptionId, CancellationToken cancellationToken)
    {
        var isLearner = IsOneOf([learner], await keys.ReadAsync(cancellationToken));
        var rows = await ReadAsync(table => InScope(table, subscriptionId).Where(isLearner), cancellationToken);
        return rows.ToLookup(r => r.Subscription, r => r.ToEvent(), StringComparer.Ordinal);
    }

    /// <summary>Returns a generation's rejections that have no email address, and one of the user ids.</summary>
    public async Task<List<(string UserId, RejectedEvent Event)>> FindWithoutAddressAsync(
        string subscriptionId, int generation, IReadOnlyCollection<string> userIds, CancellationToken cancellationToken)
    {
        var byHash = (await keys.ReadAsync(cancellationToken))
            .SelectMany(_ => userIds, (key, id) => (Hash: key.HashId(new LearnerKey(null, id)), Id: id))
            .Where(pair => pair.Hash is not null).ToLookup(pair => pair.Hash, pair => pair.Id);
        var hashes = byHash.Select(group => group.Key).ToList();
        var rows = await ReadAsync(
            table => In(table, subscriptionId, generation).Where(r => r.EmailHash == null && hashes.Contains(r.IdHash)),
            cancellationToken);
        return rows.ConvertAll(row => (byHash[row.IdHash].First(), row.ToEvent()));
    }

    /// <summary>Counts the rejections in a time range that <see cref="FindAsync"/> cannot check for this learner.</summary>
    public async Task<int> CountUnidentifiedAsync(
        LearnerKey learner, string? subscriptionId, DateTimeOffset? since, DateTimeOffset? until,
        CancellationToken cancellationToken)
    {
        var readable = (await keys.ReadAsync(cancellationToken)).ConvertAll(key => key.Id);
        var (from, to, byEmail) = (since?.UtcTicks ?? 0, until?.UtcTicks ?? long.MaxValue, learner.Email is not null);
        await database.EnsureAsync(Definition, cancellationToken);
        return await database.ReadAsync(
            connection => InScope(connection.GetTable<RejectionRecord>(), subscriptionId)
                .Where(r => r.RejectedAt >= from && r.RejectedAt < to)
                .Where(r => r.HashKey == null || !readable.Contains(r.HashKey) || (byEmail ? r.EmailHash : r.IdHash) == null)
                .CountAsync(cancellationToken),
            cancellationToken);
    }

    /// <summary>
    /// Deletes the learners' rejections, in all subscriptions if <paramref name="subscriptionId"/> is null. Hashes whose key this
    /// node cannot decrypt are cleared, since they may be a learner's.
    /// </summary>
    public async Task EraseAsync(
        IReadOnlyCollection<LearnerKey> learners, string? subscriptionId, CancellationToken cancellationToken)
    {
        var readable = await keys.ReadAsync(cancellationToken);
        var (ids, isLearner) = (readable.ConvertAll(key => key.Id), IsOneOf(learners, readable));
        var changed = await ChangeAllAsync(
            subscriptionId, isLearner, rows => rows.DeleteAsync(cancellationToken), cancellationToken);
        changed += await ChangeAllAsync(
            subscriptionId,
            r => r.HashKey != null && !ids.Contains(r.HashKey),
            rows => rows.Set(r => r.HashKey, (string?)null).Set(r => r.EmailHash, (string?)null).Set(r => r.IdHash, (string?)null)
                .UpdateAsync(cancellationToken),
            cancellationToken);
        if (changed > 0)
        {
            await database.WipeDeletedAsync();
        }
    }

    /// <summary>
    /// Deletes the learner's rejections of <paramref name="eventIds"/> up to <paramref name="until"/>, which a database failover
    /// may have brought back. Later rejections stay.
    /// </summary>
    public async Task EraseAgainAsync(
        string subscriptionId, LearnerKey learner, IEnumerable<string> eventIds, DateTimeOffset until,
        CancellationToken cancellationToken)
    {
        var isLearner = IsOneOf([learner], await keys.ReadAsync(cancellationToken));
        var ticks = until.UtcTicks;
        foreach (var chunk in eventIds.Chunk(1_000).Select(ids => ids.ToList()))
        {
            await ChangeAllAsync(
                subscriptionId, isLearner,
                rows => rows.Where(r => chunk.Contains(r.EventId) && r.RejectedAt <= ticks).DeleteAsync(cancellationToken),
                cancellationToken);
        }
    }

    /// <summary>Erases many learners' rejections in all subscriptions, and returns each learner's count, in order.</summary>
    public async Task<IReadOnlyList<int>> EraseEverywhereAsync(
        IEnumerable<LearnerKey> learners, CancellationToken cancellationToken)
    {
        var readable = await keys.ReadAsync(cancellationToken);
        var counts = new List<int>();
        foreach (var batch in learners.Chunk(LearnersPerScan))
        {
            var rows = await ReadAsync(table => table.Where(IsOneOf(batch, readable)), cancellationToken);
            await EraseAsync(batch, subscriptionId: null, cancellationToken);
            // A rejection counts once, even if both its email address and its id are listed.
            counts.AddRange(batch.Select(learner => rows.RemoveAll(IsOneOf([learner], readable).Compile().Invoke)));
        }

        return counts;
    }

    /// <summary>Stores and counts rejections of existing subscriptions.</summary>
    public async Task AddAsync(
        IEnumerable<(string Subscription, RejectedEvent Event)> rejections, CancellationToken cancellationToken)
    {
        foreach (var batch in rejections.Chunk(RejectionLedger.BatchSize))
        {
            var key = batch.Any(r => r.Event.Learner is not null) ? await keys.GetOrCreateAsync(cancellationToken) : null;
            await Ledger.AddAsync(batch, key, cancellationToken);
        }
    }

    /// <summary>
    /// Resolves the rejections up to <paramref name="until"/> of events that were accepted since. <paramref name="type"/> is the
    /// type that the rejections have, or null for lessons.
    /// </summary>
    public Task MarkAcceptedAsync(
        string subscriptionId, string? type, IEnumerable<string> eventIds, DateTimeOffset until,
        CancellationToken cancellationToken) =>
        Ledger.ChangeAsync(
            subscriptionId,
            async (rows, _) =>
            {
                var ticks = until.UtcTicks;
                foreach (var chunk in eventIds.Chunk(1_000).Select(ids => ids.ToList()))
                {
                    await rows.Where(r => r.Reason != nameof(Messages.RejectReason.Conflict) && chunk.Contains(r.EventId))
                        .Where(r => r.EventType == type && r.RejectedAt <= ticks)
                        .Set(r => r.AcceptedLater, 1).Set(r => r.Status, (int?)null).UpdateAsync(cancellationToken);
                }
            },
            cancellationToken);

    /// <summary>
    /// Marks rejections up to <paramref name="until"/> as resolved: those of <paramref name="eventIds"/>, or all if null.
    /// Untracked rejections are resolved only together, once the latest of them is included.
    /// </summary>
    public async Task<RejectionsResolved> ResolveAsync(
        string subscriptionId, IReadOnlyList<string>? eventIds, DateTimeOffset? until, CancellationToken cancellationToken)
    {
        var (ticks, resolved) = (until?.UtcTicks ?? long.MaxValue, 0L);
        List<string> notFound = [];
        var remaining = await Ledger.ChangeAsync(subscriptionId, ResolveRowsAsync, cancellationToken);
        return new RejectionsResolved(resolved, remaining.Total, notFound);

        async Task ResolveRowsAsync(IQueryable<RejectionRecord> all, RejectionCounts counts)
        {
            var rows = all.Where(r => r.Status == Unresolved && r.RejectedAt <= ticks);
            var tracked = rows.Where(r => r.EventId != "");
            if (eventIds is not null)
            {
                tracked = tracked.Where(r => eventIds.Contains(r.EventId));
                notFound = [.. eventIds.Except(await tracked.Select(r => r.EventId).ToListAsync(cancellationToken))];
            }

            resolved = await tracked.Set(r => r.Status, Resolved).UpdateAsync(cancellationToken);
            if (eventIds is null && counts.Untracked is { } untracked && untracked.Latest.At.UtcTicks <= ticks)
            {
                await rows.Set(r => r.Status, Resolved).UpdateAsync(cancellationToken);
                (resolved, counts.Untracked) = (resolved + untracked.Count, null);
            }
        }
    }

    public async Task DeleteBeforeAsync(DateTimeOffset cutoff, CancellationToken cancellationToken)
    {
        var ticks = cutoff.UtcTicks;
        await ChangeAllAsync(
            subscriptionId: null, r => r.RejectedAt < ticks, rows => rows.DeleteAsync(cancellationToken), cancellationToken);
        await database.WriteAsync(
            connection => connection.GetTable<RejectionCounts.CountRecord>()
                .DeleteAsync(r => r.LatestAt < ticks, cancellationToken),
            cancellationToken);
    }

    private static IQueryable<RejectionRecord> In(IQueryable<RejectionRecord> table, string subscriptionId, int? generation) =>
        table.Where(r => r.Subscription == subscriptionId && (generation == null || r.Generation == generation));

    private static IQueryable<RejectionRecord> InScope(IQueryable<RejectionRecord> table, string? subscriptionId) =>
        subscriptionId is null ? table : In(table, subscriptionId, generation: null);

    private static IQueryable<RejectionRecord> NewestFirst(IQueryable<RejectionRecord> rows) =>
        rows.OrderByDescending(r => r.RejectedAt);

    private static Expression<Func<RejectionRecord, bool>> IsOneOf(IReadOnlyCollection<LearnerKey> learners, List<HashKey> keys)
    {
        var spellings = learners.SelectMany(learner => learner.ListSpellings()).ToList();
        var emails = keys.SelectMany(key => spellings.Select(key.HashEmail)).OfType<string>().ToList();
        var ids = keys.SelectMany(key => learners.Select(key.HashId)).OfType<string>().ToList();
        return r => emails.Contains(r.EmailHash!) || ids.Contains(r.IdHash!);
    }

    /// <summary>Changes matching rows one subscription at a time, so that no write scans the table. Returns how many.</summary>
    private async Task<int> ChangeAllAsync(
        string? subscriptionId, Expression<Func<RejectionRecord, bool>> matches, Func<IQueryable<RejectionRecord>, Task> change,
        CancellationToken cancellationToken)
    {
        var ids = await ReadAsync(
            table => InScope(table, subscriptionId).Where(matches).Select(r => r.Subscription).Distinct(), cancellationToken);
        foreach (var id in ids)
        {
            await Ledger.ChangeAsync(id, (rows, _) => change(rows.Where(matches)), cancellationToken);
        }

        return ids.Count;
    }

    private async Task<IReadOnlyList<RejectedEvent>> ReadEventsAsync(
        string subscriptionId, int? generation, Func<IQueryable<RejectionRecord>, IQueryable<RejectionRecord>> query,
        CancellationToken cancellationToken) =>
        (await ReadAsync(table => query(In(table, subscriptionId, generation)), cancellationToken)).ConvertAll(r => r.ToEvent());

    private async Task<List<T>> ReadAsync<T>(
        Func<IQueryable<RejectionRecord>, IQueryable<T>> query, CancellationToken cancellationToken)
    {
        await Ledger.EnsureAsync(cancellationToken);
        return await database.ReadAsync(
            connection => query(connection.GetTable<RejectionRecord>()).ToListAsync(cancellationToken), cancellationToken);
    }
}

/// <summary>The result of marking a subscription's rejections as resolved.</summary>
/// <param name="Resolved">The number of rejections that this request resolved.</param>
/// <param name="Remaining">The number of rejections that are still unresolved.</param>
/// <param name="NotFound">The requested event ids that have no unresolved rejection.</param>
public sealed record RejectionsResolved(long Resolved, long Remaining, IReadOnlyList<string> NotFound);
