using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Messages;
using Webhook.Persistence;
using static Webhook.Cluster.Subscriptions.Rejections.RejectionRecord;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Changes stored rejections and their <see cref="RejectionCounts"/> in one transaction. All methods throw
/// <see cref="System.Data.Common.DbException"/> if the database is unavailable.
/// </summary>
internal sealed class RejectionLedger(Database database, int maxTracked = RejectionTable.MaxTracked)
{
    /// <summary>Small enough that a transaction holds SQLite's write lock for only a few milliseconds.</summary>
    public const int BatchSize = 100;

    /// <summary>Rejections that are not final are trimmed only above this count, so that most writes delete nothing.</summary>
    private const int TrimAbove = 150;

    /// <summary>An event that gets several of these reasons counts once. A conflict is a different event.</summary>
    private static readonly List<string> ResendableReasons =
    [
        nameof(RejectReason.Invalid), nameof(RejectReason.TooLarge), nameof(RejectReason.OutboxFull),
        nameof(RejectReason.NoSubscription),
    ];

    private static readonly List<string> ConflictReason = [nameof(RejectReason.Conflict)];

    public async Task EnsureAsync(CancellationToken cancellationToken)
    {
        await database.EnsureAsync(SubscriptionListTable.Definition, cancellationToken);
        await database.EnsureAsync(RejectionTable.Definition, cancellationToken);
        await database.EnsureAsync(RejectionCounts.Definition, cancellationToken);
    }

    /// <summary>Stores up to <see cref="BatchSize"/> rejections, without scanning those that are already stored.</summary>
    public Task AddAsync(
        IReadOnlyCollection<(string Subscription, RejectedEvent Event)> batch, HashKey? key, CancellationToken cancellationToken)
    {
        var ids = batch.Select(r => r.Subscription).Distinct().ToList();
        var eventIds = batch.Select(r => r.Event.EventId ?? "").Distinct().ToList();
        var reasons = batch.SelectMany(r => ReasonsLike(r.Event.Reason)).Distinct().ToList();
        return WriteAsync(ids, AddToAsync, cancellationToken);

        async Task AddToAsync(DataConnection connection, Dictionary<string, RejectionCounts> counts)
        {
            var table = connection.GetTable<RejectionRecord>();
            var warned = ids.FindAll(id => counts[id].Tracked is not null);
            var earlier = warned.Count == 0 ? [] : await table
                .Where(r => warned.Contains(r.Subscription) && reasons.Contains(r.Reason) && eventIds.Contains(r.EventId))
                .Where(r => r.Status == Unresolved).ToListAsync(cancellationToken);
            var rows = earlier.ToDictionary(r => r.Key);
            var changed = new HashSet<(string, string, string)>();
            foreach (var (id, rejected) in batch.OrderBy(r => r.Event.At))
            {
                var row = From(id, counts[id].Generation, rejected, key);
                var previous = ReasonsLike(rejected.Reason).Select(reason => rows.GetValueOrDefault((id, reason, row.EventId)))
                    .FirstOrDefault(r => r?.Status == Unresolved && IsSameEvent(r, row));
                var isTaken = rows.GetValueOrDefault(row.Key) is { Status: Unresolved } stored && !IsSameEvent(stored, row);
                foreach (var written in Apply(rejected, row, previous, isTaken, counts[id]))
                {
                    rows[written.Key] = written;
                    changed.Add(written.Key);
                }
            }

            await UpsertAsync(connection, database.Engine, changed.Select(k => rows[k]), cancellationToken);
            foreach (var kind in batch.Where(r => !r.Event.IsFinal).GroupBy(r => r.Event.Reason, r => r.Subscription))
            {
                await TrimAsync(table, kind.Key, [.. kind.Distinct()], cancellationToken);
            }
        }
    }

    /// <summary>Counts rejections that could not be stored. A commit whose confirmation is lost can count them twice.</summary>
    public Task AddUntrackedAsync(
        IReadOnlyCollection<KeyValuePair<string, RejectionTally>> tallies, CancellationToken cancellationToken) =>
        WriteAsync(
            [.. tallies.Select(t => t.Key)],
            (_, counts) =>
            {
                foreach (var (id, tally) in tallies)
                {
                    counts[id].AddUntracked(tally);
                }

                return Task.CompletedTask;
            },
            cancellationToken);

    /// <summary>Applies any change to one subscription's rows, recounts them, and returns the new counts.</summary>
    public async Task<RejectionCounts> ChangeAsync(
        string id, Func<IQueryable<RejectionRecord>, RejectionCounts, Task> change, CancellationToken cancellationToken)
    {
        RejectionCounts? result = null;
        await WriteAsync([id], (connection, counts) => RecountAsync(connection, result = counts[id]), cancellationToken);
        return result!;

        async Task RecountAsync(DataConnection connection, RejectionCounts counts)
        {
            var rows = connection.GetTable<RejectionRecord>().Where(r => r.Subscription == id);
            var tracked = rows.Where(r => r.Status == Unresolved && r.EventId != "");
            // old data: 0.7
            // Version 0.7.0 deletes all but 100 rows, and marks accepted events without changing their status.
            if (counts.Tracked is { } counted && counted.Count - await tracked.CountAsync(cancellationToken) is > 0 and var lost)
            {
                counts.AddUntracked(counted with { Count = lost });
            }

            await tracked.Where(r => r.AcceptedLater != null).Set(r => r.Status, (int?)null).UpdateAsync(cancellationToken);
            await change(rows, counts);
            counts.Tracked = await TallyAsync(tracked, cancellationToken);
            await KeepLatestAsync(rows.Where(r => r.Status != Unresolved), maxTracked, cancellationToken);
        }
    }

    /// <summary>Counts rows; null if there are none.</summary>
    public static async Task<RejectionTally?> TallyAsync(IQueryable<RejectionRecord> rows, CancellationToken cancellationToken)
    {
        if (await rows.OrderByDescending(r => r.RejectedAt).FirstOrDefaultAsync(cancellationToken) is not { } latest)
        {
            return null;
        }

        var all = await rows.GroupBy(r => r.Subscription)
            .Select(g => new { Count = g.Count(), FirstAt = g.Min(r => r.FirstRejectedAt ?? r.RejectedAt) })
            .FirstAsync(cancellationToken);
        return new RejectionTally(all.Count, new DateTimeOffset(all.FirstAt, TimeSpan.Zero), latest.ToEvent());
    }

    private static List<string> ReasonsLike(RejectReason reason) =>
        reason == RejectReason.Conflict ? ConflictReason : ResendableReasons;

    /// <summary>Compares rows with the same event id. Invalid ids share one row.</summary>
    private static bool IsSameEvent(RejectionRecord a, RejectionRecord b) =>
        a.EventId.Length == 0 || RejectedEvent.IsSameType(a.EventType, b.EventType);

    private static async Task TrimAsync(
        IQueryable<RejectionRecord> table, RejectReason reason, List<string> ids, CancellationToken cancellationToken)
    {
        var name = reason.ToString();
        var rows = table.Where(r =>
            r.Reason == name && r.Status == null && (r.Retryable == 1 || r.Reason == nameof(RejectReason.NoSubscription)));
        var crowded = await rows.Where(r => ids.Contains(r.Subscription)).GroupBy(r => r.Subscription)
            .Where(g => g.Count() > TrimAbove).Select(g => g.Key).ToListAsync(cancellationToken);
        foreach (var id in crowded)
        {
            await KeepLatestAsync(rows.Where(r => r.Subscription == id), RejectionTable.Kept, cancellationToken);
        }
    }

    private static async Task KeepLatestAsync(IQueryable<RejectionRecord> rows, int count, CancellationToken cancellationToken)
    {
        var oldestKept = await rows.OrderByDescending(r => r.RejectedAt).Select(r => r.RejectedAt).Skip(count - 1)
            .FirstOrDefaultAsync(cancellationToken);
        if (oldestKept > 0)
        {
            await rows.DeleteAsync(r => r.RejectedAt < oldestKept, cancellationToken);
        }
    }

    /// <summary>
    /// Counts a rejection, given its event's unresolved row if there is one. Returns the rows to write.
    /// <paramref name="isTaken"/> says that the row's key belongs to an unresolved event of another type, whose row must stay.
    /// </summary>
    private RejectionRecord[] Apply(
        RejectedEvent rejected, RejectionRecord row, RejectionRecord? previous, bool isTaken, RejectionCounts counts)
    {
        if (!rejected.IsFinal)
        {
            // A request to retry does not resolve an earlier final rejection.
            return isTaken || previous?.Reason == row.Reason ? [] : [row];
        }

        var tally = RejectionTally.From(rejected);
        if (rejected.EventId is null || isTaken || (previous is null && counts.Tracked?.Count >= maxTracked))
        {
            // Invalid ids share one row, as an example.
            counts.AddUntracked(tally);
            return rejected.EventId is null ? [row] : [];
        }

        if (tally.HasMore)
        {
            counts.AddUntracked(tally with { Count = 0 });
        }

        counts.Tracked = RejectionTally.Add(counts.Tracked, tally with { Count = previous is null ? 1 : 0, HasMore = false });
        if (previous is null)
        {
            return [row];
        }

        row.FirstRejectedAt = Math.Min(previous.FirstRejectedAt ?? previous.RejectedAt, row.RejectedAt);
        previous.Status = null;
        return [previous, row];
    }

    private async Task WriteAsync(
        List<string> ids, Func<DataConnection, Dictionary<string, RejectionCounts>, Task> change,
        CancellationToken cancellationToken)
    {
        await EnsureAsync(cancellationToken);
        await database.WriteAsync(
            async connection =>
            {
                var counts = await RejectionCounts.LockAsync(connection, database.Engine, ids, cancellationToken);
                await change(connection, counts);
                await RejectionCounts.SaveAsync(connection, database.Engine, counts.Values, cancellationToken);
            },
            cancellationToken);
    }
}
