using System.Data.Common;
using System.Globalization;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// Accesses the table <c>lesson_outbox_kept</c>, which holds events after their receipt. A row keeps its id from
/// <c>lesson_outbox</c>, so a copy that is put back there is sent in its original order. <c>accepted</c> is false as long as
/// every receipt was <see cref="RejectReason.NoSubscription"/>. A resend leaves the kept row, which marks the copy as resent.
/// </summary>
internal sealed class KeptTable(OutboxDatabase database, TimeSpan retention)
{
    /// <summary>
    /// An expression for the <see cref="KeptRow"/> of the outbox row <c>e</c>, or null. A scalar subquery, because PostgreSQL
    /// may run a join or <c>EXISTS</c> by reading the whole table.
    /// </summary>
    public const string KeptAs =
        $"(SELECT CASE WHEN {IsOtherEvent} THEN 3 WHEN k.accepted THEN 2 ELSE 1 END FROM lesson_outbox_kept k WHERE k.id = e.id)";

    /// <summary>Subtracted from a kept row's id when a new event needs it. Moved rows still sort first, and in order.</summary>
    private const long IdShift = 1L << 48;

    /// <summary>Spares the events outside the kept range the lookup in <see cref="KeptAs"/>.</summary>
    private const string MayBeKept =
        "e.id BETWEEN (SELECT min(id) FROM lesson_outbox_kept) AND (SELECT max(id) FROM lesson_outbox_kept)";

    private const string IsOtherEvent = "k.subscription_id <> e.subscription_id OR k.event_id <> e.event_id";

    private const string EventColumns = "id, subscription_id, event_id, payload, trace_parent";

    public TimeSpan Retention => retention;

    /// <inheritdoc cref="OutboxDatabase.Name"/>
    public string? DatabaseName => database.Name;

    /// <summary>Returns the statements that keep events. They must run before the events are deleted from the outbox.</summary>
    public static string Keep(SqlDialect sql, IReadOnlyCollection<SentEvent> events)
    {
        return sql.ForRows(Ids(isResent: false, isAccepted: true), rows => Insert(rows, "TRUE"))
            + sql.ForRows(Ids(isResent: false, isAccepted: false), rows => Insert(rows, "FALSE"))
            + sql.ForRows(Ids(isResent: true, isAccepted: true), rows => Renew(rows, "TRUE"))
            + sql.ForRows(Ids(isResent: true, isAccepted: false), rows => Renew(rows, "accepted"));

        // A backup from between two receipts may lack the event, so a checkpoint must be compared with the latest one.
        string Renew(string rows, string accepted) =>
            $"UPDATE lesson_outbox_kept SET accepted = {accepted}, received_at = {sql.Now} WHERE {rows}";

        IEnumerable<long> Ids(bool isResent, bool isAccepted) =>
            events.Where(sent => sent.Stored.IsResent == isResent && (sent.Receipt is not Rejected) == isAccepted)
                .Select(sent => sent.Stored.Id);

        // An id is already taken only if two dispatchers overlap. See MoveAsideAsync for ids that were reset.
        // The lock makes an erasure wait until the kept row is visible.
        string Insert(string rows, string accepted) => sql.InsertOrReplaceKept(
            $"lesson_outbox_kept ({EventColumns}, accepted, received_at) "
                + $"SELECT {EventColumns}, {accepted}, {sql.Now} FROM lesson_outbox WHERE {rows}{sql.LockRows}");
    }

    /// <exception cref="OutboxSetupException">This user can neither read nor create <c>lesson_outbox_kept</c>.</exception>
    public async Task CreateAsync(CancellationToken cancellation)
    {
        try
        {
            await database.CreateTableAsync("lesson_outbox_kept", sql => sql.CreateKeptTable, cancellation).ConfigureAwait(false);
        }
        catch (DbException e) when (!e.IsTransient)
        {
            throw new OutboxSetupException(
                "Events are waiting in lesson_outbox, because the table lesson_outbox_kept can be neither read nor created: "
                    + $"{e.Message.Split('\n')[0].TrimEnd('.', '\r')}. Run samples/outbox/{database.Dialect?.Script} as the "
                    + "database's owner, and grant this user SELECT, INSERT, UPDATE and DELETE on the table. To keep nothing, "
                    + "and lose events in a restore, set KeepAccepted to zero, or start the relay with --keep 0.",
                e);
        }
    }

    /// <summary>Copies kept events to the outbox.</summary>
    /// <param name="since">The earliest receipt.</param>
    /// <param name="subscriptions">The subscriptions whose events to copy, accepted or not; null for all accepted events.</param>
    /// <param name="cancellation">Cancels the remaining batches.</param>
    /// <returns>The number of events that were not in the outbox already, and of those left out, by subscription.</returns>
    public async Task<(int Queued, Dictionary<string, int> Skipped)> ResendAsync(
        DateTimeOffset since, IReadOnlySet<string>? subscriptions, CancellationToken cancellation)
    {
        await database.RequireAllRowsAsync(cancellation).ConfigureAwait(false);
        var skipped = new Dictionary<string, int>(StringComparer.Ordinal);
        return (await CopyAsync(since, DateTimeOffset.MaxValue, IsWanted, cancellation).ConfigureAwait(false), skipped);

        bool IsWanted(string subscription, bool wasAccepted)
        {
            var isWanted = subscriptions?.Contains(subscription) ?? wasAccepted;
            if (!isWanted)
            {
                skipped[subscription] = skipped.GetValueOrDefault(subscription) + 1;
            }

            return isWanted;
        }
    }

    /// <summary>Copies all events of a period to the outbox, accepted or not. Returns how many were not there already.</summary>
    public Task<int> ResendAllAsync(DateTimeOffset since, DateTimeOffset until, CancellationToken cancellation) =>
        CopyAsync(since, until, (_, _) => true, cancellation);

    public async Task<bool> HasReceiptsAsync(DateTimeOffset since, DateTimeOffset until, CancellationToken cancellation) =>
        await database.ReadIdsAsync(
            sql => $"SELECT id FROM lesson_outbox_kept WHERE {Between(sql, since, until)} ORDER BY received_at LIMIT 1",
            cancellation).ConfigureAwait(false) is not [];

    /// <summary>Counts the resent events that have no receipt yet, from a row id on. Each row costs a lookup.</summary>
    public async Task<long> CountUnsentCopiesAsync(long from, CancellationToken cancellation) =>
        (await database.ReadAsync(
            _ => "SELECT count(*) FROM lesson_outbox e WHERE e.expires_at IS NULL AND e.id >= @from "
                + $"AND {MayBeKept} AND {KeptAs} < {(int)KeptRow.OtherEvent}",
            [("from", from)], row => row.GetInt64(0), cancellation).ConfigureAwait(false))[0];

    /// <summary>Frees the ids of kept rows for new events, which got the same ids after the id sequence was reset.</summary>
    public async Task MoveAsideAsync(IReadOnlyCollection<long> ids, CancellationToken cancellation)
    {
        var targets = string.Join(',', ids.Select(id => (id - IdShift).ToString(CultureInfo.InvariantCulture)));
        var taken = await database.ReadIdsAsync(_ => $"SELECT id FROM lesson_outbox_kept WHERE id IN ({targets})", cancellation)
            .ConfigureAwait(false);
        if (taken.Count > 0)
        {
            // The sequence was reset before.
            await MoveAsideAsync(taken, cancellation).ConfigureAwait(false);
        }

        await database.WriteAsync(
            sql => sql.ForRows(ids, rows => $"UPDATE lesson_outbox_kept SET id = id - {IdShift} WHERE {rows}"), [], cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Reads one batch of the events whose receipt is before a time, oldest first.</summary>
    public Task<List<(long Id, DateTimeOffset ReceivedAt)>> ReadExpiredAsync(
        DateTimeOffset before, CancellationToken cancellation) =>
        // Spare rows whose copy is unsent, or waits for its type to be selected. The copy would otherwise look like a new event.
        // PostgreSQL could run NOT EXISTS by reading the outbox's whole backlog.
        database.ReadAsync(
            sql => $"SELECT id, {sql.InMilliseconds("received_at")} AS received FROM lesson_outbox_kept k "
                + $"WHERE received_at < {sql.Literal(before)} "
                + "AND (SELECT 1 FROM lesson_outbox e WHERE e.id = k.id "
                + $"AND (e.expires_at IS NULL OR {RejectedRows.IsUnselected})) IS NULL "
                + $"ORDER BY received_at LIMIT {OutboxDatabase.BatchSize}",
            [], row => (row.GetInt64(0), DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(1))), cancellation);

    public Task DeleteAsync(IEnumerable<long> ids, CancellationToken cancellation) =>
        database.WriteAsync(sql => sql.ForRows(ids, rows => $"DELETE FROM lesson_outbox_kept WHERE {rows}"), [], cancellation);

    /// <summary>Copies events oldest first, in short transactions that do not hold up the service.</summary>
    private async Task<int> CopyAsync(
        DateTimeOffset since, DateTimeOffset until, Func<string, bool, bool> isWanted, CancellationToken cancellation)
    {
        // Fix the range first, or events that are kept meanwhile could prolong the loop indefinitely.
        var (next, last) = await FindRangeAsync(since, until, cancellation).ConfigureAwait(false);
        if (await FreeIdsAsync(next, last, cancellation).ConfigureAwait(false))
        {
            (next, last) = await FindRangeAsync(since, until, cancellation).ConfigureAwait(false);
        }

        var queued = 0;
        while (next <= last)
        {
            // Filtering the batch here rather than in SQL bounds the rows that each query reads.
            var batch = await database.ReadAsync(
                sql => $"SELECT id, subscription_id, accepted, {Between(sql, since, until)} FROM lesson_outbox_kept "
                    + $"WHERE id BETWEEN @next AND @last ORDER BY id LIMIT {OutboxDatabase.BatchSize}",
                [("next", next), ("last", last)],
                row => (Id: row.GetInt64(0), IsWanted: row.GetBoolean(3) && isWanted(row.GetString(1), row.GetBoolean(2))),
                cancellation).ConfigureAwait(false);
            var ids = batch.Where(row => row.IsWanted).Select(row => row.Id).ToList();
            if (ids.Count > 0)
            {
                queued += await database.WriteAsync(sql => Copy(sql, ids), [], cancellation).ConfigureAwait(false);
                queued += await QueueUnselectedAsync(ids, cancellation).ConfigureAwait(false);
            }

            next = (batch.Count == 0 ? last : batch[^1].Id) + 1;
        }

        return queued;
    }

    /// <summary>Queues the copies that an earlier resend has left in the outbox, because their type was not selected.</summary>
    private async Task<int> QueueUnselectedAsync(List<long> ids, CancellationToken cancellation)
    {
        // Reads first, because the role of a tool that only resends may lack the right to update.
        var list = string.Join(',', ids.Select(id => id.ToString(CultureInfo.InvariantCulture)));
        var rejected = await database.ReadIdsAsync(
            _ => $"SELECT id FROM lesson_outbox WHERE id IN ({list}) AND {RejectedRows.IsUnselected}", cancellation)
            .ConfigureAwait(false);
        return rejected.Count == 0
            ? 0
            : await database.WriteAsync(sql => sql.ForRows(rejected, RejectedRows.Queue), [], cancellation).ConfigureAwait(false);
    }

    /// <summary>Counting makes PostgreSQL use the index on received_at, instead of scanning by id for the first match.</summary>
    private async Task<(long First, long Last)> FindRangeAsync(
        DateTimeOffset since, DateTimeOffset until, CancellationToken cancellation) =>
        (await database.ReadAsync(
            sql => "SELECT coalesce(min(id), 1), coalesce(max(id), 0), count(*) FROM lesson_outbox_kept "
                + $"WHERE {Between(sql, since, until)}",
            [], row => (row.GetInt64(0), row.GetInt64(1)), cancellation).ConfigureAwait(false))[0];

    /// <summary>Renumbers kept rows whose id another event has, which would block their copy. Returns whether any were.</summary>
    private async Task<bool> FreeIdsAsync(long first, long last, CancellationToken cancellation)
    {
        var hasMoved = false;
        while (await database.ReadAsync(
                _ => $"SELECT e.id FROM lesson_outbox e WHERE e.id BETWEEN @first AND @last "
                    + $"AND {KeptAs} = {(int)KeptRow.OtherEvent} LIMIT {OutboxDatabase.BatchSize}",
                [("first", first), ("last", last)], row => row.GetInt64(0),
                cancellation).ConfigureAwait(false) is { Count: > 0 } taken)
        {
            await MoveAsideAsync(taken, cancellation).ConfigureAwait(false);
            hasMoved = true;
        }

        return hasMoved;
    }

    private static string Between(SqlDialect sql, DateTimeOffset since, DateTimeOffset until) =>
        $"(received_at >= {sql.Literal(since)} AND received_at <= {sql.Literal(until)})";

    private static string Copy(SqlDialect sql, List<long> ids) => sql.ForRows(
        ids,
        rows => sql.InsertOrIgnore($"lesson_outbox ({EventColumns}) SELECT {EventColumns} FROM lesson_outbox_kept WHERE {rows}"));
}
