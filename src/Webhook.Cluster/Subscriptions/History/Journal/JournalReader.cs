using System.Runtime.CompilerServices;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Reads a subscription's records directly from the journal table, without waking its actor. Each page is a separate query, so
/// memory is bounded and a slow consumer holds no transaction open.
/// A page has <paramref name="pageSize"/> records by default. A record with payloads can reach 128 KiB.
/// </summary>
public sealed class JournalReader(Database database, int pageSize = 100)
{
    /// <summary>The maximum number of records that one statement scans.</summary>
    internal const int Window = 10_000;

    /// <summary>The tolerated clock skew between nodes that wrote consecutive records.</summary>
    internal static readonly TimeSpan ClockMargin = TimeSpan.FromHours(1);

    /// <summary>The manifests that a sweep can leave among its summaries, unless the record also has deliveries.</summary>
    private static readonly string[] KeptBySweeps =
    [
        JournalRecords.EventAccepted, JournalRecords.NumberedEventAccepted, JournalRecords.EventsAccepted,
        JournalRecords.Deleted, .. JournalRecords.Replays,
    ];

    private static readonly byte[] DeliveriesField = [.. "\"deliveries\":"u8];

    private static readonly byte[] HeaderEnd = [.. "\n"u8];

    public IAsyncEnumerable<JournalRow> ReadAsync(JournalQuery query, CancellationToken cancellationToken = default) =>
        PagesAsync(query, cancellationToken).SelectMany(page => page.Rows);

    public async Task<JournalRow?> FirstAsync(JournalQuery query, CancellationToken cancellationToken = default) =>
        await ReadAsync(query with { Paging = new(1, 1) }, cancellationToken).FirstOrDefaultAsync(cancellationToken);

    /// <summary>Streams the non-empty pages of a query. More records may follow a full page.</summary>
    internal async IAsyncEnumerable<(IReadOnlyList<JournalRow> Rows, bool IsFull)> PagesAsync(
        JournalQuery query, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        IEnumerable<RecordRange> windows = [new(query.From, query.To)];
        if (query.IsSparse)
        {
            var (lowest, highest) = await GetBoundsAsync(query.SubscriptionId, query.From, cancellationToken);
            windows = new RecordRange(lowest, Math.Min(highest, query.To)).Split(Window, query.Descending);
        }

        var paging = query.Paging ?? new Paging(pageSize, pageSize);
        var limit = paging.First;
        foreach (var window in windows)
        {
            var (rest, isFull) = (window, true);
            while (isFull && rest.First <= rest.Last
                && await QueryAsync(query, rest, limit, cancellationToken) is [.., var last] page)
            {
                isFull = page.Count == limit;
                yield return (page, isFull);
                (rest, limit) = (rest.After(last.Record, query.Descending), paging.LimitAfter(page));
            }
        }
    }

    /// <summary>Returns the next subscription id in the journal, or null at the end. Pass an empty string to start.</summary>
    public async Task<string?> NextSubscriptionAsync(string after, CancellationToken cancellationToken = default)
    {
        var (prefix, last) = (SubscriptionActor.PersistenceIdOf(""), SubscriptionActor.PersistenceIdOf(after));
        var next = await database.ReadAsync(
            connection => JournalRecord.ByKey(connection)
                .Where(r => r.PersistenceId.CompareTo(last) > 0)
                .OrderBy(r => r.PersistenceId)
                .Select(r => r.PersistenceId)
                .FirstOrDefaultAsync(cancellationToken),
            cancellationToken);
        return next?.StartsWith(prefix, StringComparison.Ordinal) == true ? next[prefix.Length..] : null;
    }

    private Task<IReadOnlyList<JournalRow>> QueryAsync(
        JournalQuery query, RecordRange range, int limit, CancellationToken cancellationToken) =>
        database.ReadAsync<IReadOnlyList<JournalRow>>(
            async connection =>
            {
                var (from, to) = range;
                var rows = RecordsOf(connection, query.SubscriptionId)
                    .Where(r => r.SequenceNumber >= from && r.SequenceNumber <= to && !r.Deleted);
                if (query.Manifests is { Count: > 0 } manifests)
                {
                    rows = rows.Where(r => manifests.Contains(r.Manifest));
                }

                if (query.Containing is { } bytes)
                {
                    rows = rows.Where(r => PositionOf(r.Message, bytes) > 0);
                }

                rows = query.Where is { } condition ? rows.Where(condition) : rows;
                rows = query.Descending ? rows.OrderByDescending(r => r.SequenceNumber) : rows.OrderBy(r => r.SequenceNumber);
                return await rows.Take(limit)
                    .Select(r => new JournalRow(r.SequenceNumber, r.Manifest, r.Message))
                    .ToListAsync(cancellationToken);
            },
            cancellationToken);

    /// <summary>
    /// Returns the part of a range that has its first (or last) <paramref name="size"/> records. Deleted records do not count,
    /// so a scan crosses the gaps that retention leaves in one step.
    /// </summary>
    internal async Task<RecordRange> GetWindowAsync(
        string subscriptionId, RecordRange range, int size, bool descending, CancellationToken cancellationToken)
    {
        var (from, to) = range;
        var end = to - from < size ? null : await database.ReadAsync(
            connection =>
            {
                var rows = RecordsOf(connection, subscriptionId).Where(r => r.SequenceNumber >= from && r.SequenceNumber <= to);
                rows = descending ? rows.OrderByDescending(r => r.SequenceNumber) : rows.OrderBy(r => r.SequenceNumber);
                return rows.Select(r => (long?)r.SequenceNumber).Skip(size - 1).FirstOrDefaultAsync(cancellationToken);
            },
            cancellationToken);
        return descending ? new RecordRange(end ?? from, to) : new RecordRange(from, end ?? to);
    }

    /// <summary>
    /// Returns a record number after which all records were written later than <paramref name="until"/>, by binary search.
    /// </summary>
    internal async Task<long> FindLastUntilAsync(
        string subscriptionId, long from, DateTimeOffset until, CancellationToken cancellationToken)
    {
        var (lowest, highest) = await GetBoundsAsync(subscriptionId, from, cancellationToken);
        var limit = until.UtcTicks + ClockMargin.Ticks;
        return (await BisectAsync(subscriptionId, lowest, highest, pageSize, written => written < limit, cancellationToken)).High;
    }

    /// <summary>
    /// Returns the number of the last record in <paramref name="range"/> that was written before <paramref name="time"/>, by
    /// binary search. If there is none, returns the number that precedes the range.
    /// </summary>
    internal async Task<long> FindLastBeforeAsync(
        string subscriptionId, RecordRange range, DateTimeOffset time, CancellationToken cancellationToken)
    {
        var (firstLater, _) = await BisectAsync(
            subscriptionId, range.First, range.Last + 1, tolerance: 0, written => written < time.UtcTicks, cancellationToken);
        return firstLater - 1;
    }

    /// <summary>
    /// Returns the summaries in <paramref name="range"/> into which a sweep may have moved events from later records, newest
    /// first. That is the last summary and, if the sweep had to put it before the records of held events, the one before it.
    /// Sweeps work oldest first, so there are none before a record that a sweep would have deleted.
    /// </summary>
    internal async Task<List<SummaryVersion>> GetLastSummariesAsync(
        string subscriptionId, RecordRange range, CancellationToken cancellationToken)
    {
        var (from, to) = range;
        var last = await database.ReadAsync(
            connection => RecordsOf(connection, subscriptionId)
                .Where(r => r.SequenceNumber >= from && r.SequenceNumber <= to && !r.Deleted)
                .Where(r => !KeptBySweeps.Contains(r.Manifest)
                    || (r.Manifest == JournalRecords.EventsAccepted
                        && PositionOf(r.Message, DeliveriesField).Between(1, PositionOf(r.Message, HeaderEnd))))
                .OrderByDescending(r => r.SequenceNumber)
                .Take(2)
                .Select(r => new { r.SequenceNumber, r.Manifest, Bytes = SizeOf(r.Message) })
                .ToListAsync(cancellationToken),
            cancellationToken);
        var summaries = last.TakeWhile(r => JournalRecords.Summaries.Contains(r.Manifest));
        return [.. summaries.Select(r => new SummaryVersion(r.SequenceNumber, r.Bytes))];
    }

    /// <summary>Returns the existing records with the given record numbers. Pass at most one page of numbers.</summary>
    public Task<IReadOnlyList<JournalRow>> RowsAsync(
        string subscriptionId, IReadOnlyCollection<long> numbers, CancellationToken cancellationToken = default) =>
        database.ReadAsync<IReadOnlyList<JournalRow>>(
            async connection => await RecordsOf(connection, subscriptionId)
                .Where(r => numbers.Contains(r.SequenceNumber) && !r.Deleted)
                .Select(r => new JournalRow(r.SequenceNumber, r.Manifest, r.Message))
                .ToListAsync(cancellationToken),
            cancellationToken);

    /// <summary>
    /// Finds a record written at or shortly before <paramref name="since"/>, by binary search.
    /// Returns the first record if the records have no timestamps.
    /// </summary>
    public async Task<long> FindFirstSinceAsync(
        string subscriptionId, long from, DateTimeOffset since, CancellationToken cancellationToken = default)
    {
        var (lowest, highest) = await GetBoundsAsync(subscriptionId, from, cancellationToken);
        var limit = since.UtcTicks - ClockMargin.Ticks;
        var (first, _) = await BisectAsync(
            subscriptionId, lowest, highest + 1, pageSize, written => written > 0 && written < limit, cancellationToken);
        return first;
    }

    /// <summary>
    /// Searches by time, which is not indexed. Records before <c>Low</c> are early, and those from <c>High</c> on are not. The
    /// search ends when the two are at most <paramref name="tolerance"/> apart.
    /// </summary>
    private async Task<(long Low, long High)> BisectAsync(
        string subscriptionId, long low, long high, int tolerance, Func<long, bool> isEarly, CancellationToken cancellationToken)
    {
        while (high - low > tolerance)
        {
            var middle = low + ((high - low) / 2);
            if (isEarly(await WrittenAtAsync(subscriptionId, middle, cancellationToken)))
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return (low, high);
    }

    /// <summary>
    /// Returns the time of the first record at or after <paramref name="number"/> in UTC ticks, or 0 if unknown.
    /// </summary>
    internal Task<long> WrittenAtAsync(string subscriptionId, long number, CancellationToken cancellationToken) =>
        database.ReadAsync(
            connection => RecordsOf(connection, subscriptionId)
                .Where(r => r.SequenceNumber >= number)
                .OrderBy(r => r.SequenceNumber)
                .Select(r => r.Created)
                .FirstOrDefaultAsync(cancellationToken),
            cancellationToken);

    /// <summary>
    /// Returns the lowest and highest existing record numbers at or after <paramref name="from"/>, so that scans can skip
    /// deleted records. Returns <c>(from, 0)</c> if there are no records.
    /// </summary>
    internal Task<(long Lowest, long Highest)> GetBoundsAsync(
        string subscriptionId, long from, CancellationToken cancellationToken) =>
        database.ReadAsync(
            async connection =>
            {
                var lowest = await RecordsOf(connection, subscriptionId)
                    .Where(r => r.SequenceNumber >= from)
                    .OrderBy(r => r.SequenceNumber)
                    .Select(r => (long?)r.SequenceNumber)
                    .FirstOrDefaultAsync(cancellationToken);
                return lowest is null
                    ? (from, 0)
                    : (lowest.Value, await QueryHighestAsync(connection, subscriptionId, cancellationToken));
            },
            cancellationToken);

    /// <summary>Returns the highest record number, or 0 if there are no records.</summary>
    internal Task<long> GetHighestAsync(string subscriptionId, CancellationToken cancellationToken) =>
        database.ReadAsync(connection => QueryHighestAsync(connection, subscriptionId, cancellationToken), cancellationToken);

    /// <summary>For <c>MAX</c>, PostgreSQL may read all of a subscription's records if it expects only a few.</summary>
    private static Task<long> QueryHighestAsync(
        DataConnection connection, string subscriptionId, CancellationToken cancellationToken) =>
        RecordsOf(connection, subscriptionId)
            .OrderByDescending(r => r.SequenceNumber)
            .Select(r => r.SequenceNumber)
            .FirstOrDefaultAsync(cancellationToken);

    internal static IQueryable<JournalRecord> RecordsOf(DataConnection connection, string subscriptionId)
    {
        var persistenceId = SubscriptionActor.PersistenceIdOf(subscriptionId);
        return JournalRecord.ByKey(connection).Where(r => r.PersistenceId == persistenceId);
    }

    /// <summary>The 1-based position of <paramref name="part"/> in <paramref name="bytes"/>, or 0 if it is absent.</summary>
    [Sql.Expression("instr({0}, {1})", ServerSideOnly = true)]
    [Sql.Expression(ProviderName.PostgreSQL, "position({1} in {0})", ServerSideOnly = true)]
    internal static int PositionOf(byte[] bytes, byte[] part) =>
        throw new NotSupportedException("This function runs only in the database.");

    [Sql.Expression("length({0})", ServerSideOnly = true)]
    private static int SizeOf(byte[] bytes) => throw new NotSupportedException("This function runs only in the database.");
}

/// <summary>A raw journal record. <paramref name="Record"/> is its record number, starting at 1.</summary>
public sealed record JournalRow(long Record, string Manifest, byte[] Message);
