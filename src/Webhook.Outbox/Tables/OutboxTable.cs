using System.Data.Common;
using System.Globalization;
using System.Text;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// Accesses the table <c>lesson_outbox</c>. Each row is an event, except row 0, which holds the dispatcher's lease, the
/// <see cref="BacklogAge"/>, the <see cref="FullQueues"/> and the <see cref="LocalCheckpoint"/>. <c>expires_at</c> is null until
/// an event is rejected.
/// </summary>
internal sealed class OutboxTable
{
    /// <summary>How long rejected events are kept.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    /// <summary>How long a lease lasts unless it is renewed.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of events that one query reads.</summary>
    public const int MaxEventsPerRead = 1_000;

    /// <summary>The maximum size of the payloads that one query reads.</summary>
    public const int MaxBytesPerRead = 16 << 20;

    /// <summary>Longer payloads are truncated. They are rejected as too large either way.</summary>
    public const int MaxPayloadBytes = (4 * Limits.PayloadBytes) + 1;

    private readonly OutboxDatabase _database;

    public OutboxTable(Func<DbConnection> connect, TimeSpan keepAccepted = default, ConnectionOpening? open = null)
        : this(new OutboxDatabase(connect, open), keepAccepted)
    {
    }

    public OutboxTable(OutboxDatabase database, TimeSpan keepAccepted)
    {
        _database = database;
        Kept = keepAccepted > TimeSpan.Zero ? new KeptTable(_database, keepAccepted) : null;
        Checkpoints = new CheckpointStore(_database, keepAccepted);
        Eraser = new LearnerEraser(_database, keepsEvents: Kept is not null);
        Rejected = new RejectedRows(_database);
        PublicAccess = new PublicAccess(_database);
        StrayTables = new StrayTables(_database);
    }

    public CheckpointStore Checkpoints { get; }

    public LearnerEraser Eraser { get; }

    public RejectedRows Rejected { get; }

    public PublicAccess PublicAccess { get; }

    public StrayTables StrayTables { get; }

    public FullQueues FullQueues { get; } = new();

    /// <summary>Null if <see cref="LessonOutboxOptions.KeepAccepted"/> is zero.</summary>
    public KeptTable? Kept { get; }

    /// <inheritdoc cref="OutboxDatabase.Name"/>
    public string? DatabaseName => _database.Name;

    /// <summary>
    /// Replaces everything but printable ASCII with question marks, so that any database encoding can store the text.
    /// </summary>
    public static string ToAscii(string text) =>
        text.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? string.Concat(text.Select(c => c is >= ' ' and <= '~' ? c : '?'))
            : text;

    /// <summary>Makes an id safe to store and to log. Only invalid ids are changed, and they remain invalid.</summary>
    public static string ToSafeId(string? id)
    {
        var text = ToAscii(id ?? "");
        return text.Length <= Limits.IdLength ? text : $"{text[..(Limits.IdLength - 1)]}?";
    }

    /// <summary>Inserts events as part of the caller's transaction, which is null if it is ambient.</summary>
    public static async Task InsertAsync(
        IReadOnlyList<RenderedEvent> events, DbConnection connection, DbTransaction? transaction, CancellationToken cancellation)
    {
        using var command = OutboxDatabase.CreateCommand(
            connection, transaction,
            "INSERT INTO lesson_outbox (subscription_id, event_id, payload, trace_parent) VALUES "
                + string.Join(", ", events.Select((_, i) => $"(@s{i}, @e{i}, @p{i}, @t{i})")),
            events.SelectMany((e, i) => new (string, object?)[]
            {
                ($"s{i}", e.SubscriptionId), ($"e{i}", e.EventId), ($"p{i}", e.Payload.ToArray()), ($"t{i}", e.TraceParent),
            }));
        await command.ExecuteNonQueryAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Creates the table, and the table for kept events if needed, unless they exist.</summary>
    /// <inheritdoc cref="KeptTable.CreateAsync"/>
    public async Task CreateAsync(CancellationToken cancellation)
    {
        await _database.CreateTableAsync("lesson_outbox", sql => sql.CreateTable, cancellation).ConfigureAwait(false);
        if (Kept is not null)
        {
            await Kept.CreateAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Creates the table for kept events if it is needed, and is the only table that is missing.</summary>
    /// <inheritdoc cref="KeptTable.CreateAsync"/>
    public async Task AddKeptTableAsync(CancellationToken cancellation)
    {
        if (Kept is null)
        {
            return;
        }

        // Fails without lesson_outbox. A table in an empty database would make EF Core's EnsureCreated do nothing.
        await _database.ReadIdsAsync(_ => "SELECT id FROM lesson_outbox WHERE id = 0", cancellation).ConfigureAwait(false);
        await Kept.CreateAsync(cancellation).ConfigureAwait(false);
    }

    public Task<List<string>> DescribeWrongPayloadTypesAsync(CancellationToken cancellation) =>
        _database.ReadAsync(
            sql => sql.FindWrongPayloadTypes, [],
            row => $"The column {row.GetString(0)}.payload has the type {row.GetString(1)}. Change it to {row.GetString(2)}, "
                + "and insert the JSON as UTF-8 bytes.",
            cancellation);

    /// <inheritdoc cref="OutboxDatabase.DescribeHiddenRowsAsync"/>
    public Task<string?> DescribeHiddenRowsAsync(CancellationToken cancellation) =>
        _database.DescribeHiddenRowsAsync(cancellation);

    /// <summary>Acquires or renews the lease, unless another instance holds it.</summary>
    public async Task<bool> TryLeaseAsync(string owner, CancellationToken cancellation)
    {
        if (await TakeAsync().ConfigureAwait(false))
        {
            return true;
        }

        await _database.WriteAsync(sql => sql.InsertLease, [], cancellation).ConfigureAwait(false);
        return await TakeAsync().ConfigureAwait(false);

        async Task<bool> TakeAsync() =>
            await _database.WriteAsync(
                sql =>
                    $"UPDATE lesson_outbox SET event_id = @owner, expires_at = {sql.NowPlus(Lease)} "
                        + $"WHERE id = 0 AND (event_id = @owner OR expires_at IS NULL "
                        + $"OR expires_at < {sql.NowPlus(TimeSpan.Zero)} "
                        // A lease that ends this late was written before the database's clock was set back.
                        + $"OR expires_at > {sql.NowPlus(2 * Lease)})",
                [("owner", owner)], cancellation).ConfigureAwait(false) > 0;
    }

    /// <summary>Releases the lease, so that another instance can take over immediately.</summary>
    public Task ReleaseLeaseAsync(string owner, CancellationToken cancellation) =>
        _database.WriteAsync(
            sql => $"UPDATE lesson_outbox SET event_id = '', expires_at = {sql.NowPlus(-Lease)} "
                + "WHERE id = 0 AND event_id = @owner",
            [("owner", owner)], cancellation);

    /// <summary>Deletes rejected events whose retention has expired.</summary>
    public async Task DeleteExpiredAsync(CancellationToken cancellation)
    {
        // Select the ids first: a DELETE with this condition would lock every row that it scans. See SqlDialect.MySql.
        List<long> ids;
        do
        {
            ids = await _database.ReadIdsAsync(
                sql => $"SELECT id FROM lesson_outbox WHERE id <> 0 AND {IsExpired(sql)} LIMIT {OutboxDatabase.BatchSize}",
                cancellation).ConfigureAwait(false);
            if (ids.Count > 0)
            {
                // The condition is repeated, because a retry may have queued a row again meanwhile.
                await _database.WriteAsync(
                    sql => sql.ForRows(ids, rows => $"DELETE FROM lesson_outbox WHERE {rows} AND {IsExpired(sql)}"), [],
                    cancellation).ConfigureAwait(false);
            }
        }
        while (ids.Count == OutboxDatabase.BatchSize);

        static string IsExpired(SqlDialect sql) => $"expires_at < {sql.NowPlus(TimeSpan.Zero)}";
    }

    /// <summary>Reads the oldest unsent events from a row id on, except the <paramref name="excluded"/> subscriptions'.</summary>
    public async Task<List<StoredEvent>> ReadAsync(
        long from, IReadOnlyCollection<string> excluded, CancellationToken cancellation)
    {
        // The subquery reads only the index, because an excluded subscription may have a large backlog to skip.
        var sizes = await _database.ReadAsync(
            sql => $"SELECT e.id, length(payload) FROM lesson_outbox e JOIN (SELECT id FROM lesson_outbox "
                + $"WHERE expires_at IS NULL AND id >= @from AND {IsNotAmong(sql, excluded)} "
                + $"ORDER BY id LIMIT {MaxEventsPerRead}) next ON next.id = e.id ORDER BY e.id",
            [("from", from), .. ToParameters(excluded)],
            row => (Id: row.GetInt64(0), Bytes: Math.Min(row.GetInt64(1), MaxPayloadBytes)), cancellation).ConfigureAwait(false);
        var total = 0L;
        var ids = sizes.Where(row => row.Id != 0).TakeWhile(row => (total += row.Bytes) <= MaxBytesPerRead)
            .Select(row => row.Id).ToList();
        return ids.Count == 0 ? [] : await ReadRowsAsync(ids, cancellation).ConfigureAwait(false);
    }

    /// <summary>Reads the given rows in order, if they are still unsent.</summary>
    public async Task<List<StoredEvent>> ReadRowsAsync(IEnumerable<long> ids, CancellationToken cancellation)
    {
        var list = string.Join(',', ids.Select(id => id.ToString(CultureInfo.InvariantCulture)));
        var keptAs = Kept is null ? "NULL" : KeptTable.KeptAs;
        var events = await _database.ReadAsync(
            sql => $"SELECT id, subscription_id, event_id, {sql.TruncatedPayload}, trace_parent, {keptAs}, expires_at IS NULL "
                + $"FROM lesson_outbox e WHERE id IN ({list})",
            [], row => row.GetBoolean(6) ? ToEvent(row) : null, cancellation).ConfigureAwait(false);
        // Sorted here, because a large payload may not fit into MySQL's sort buffer.
        return [.. events.OfType<StoredEvent>().OrderBy(stored => stored.Id)];

        StoredEvent ToEvent(DbDataReader row)
        {
            // SQLite's substr returns null for an empty payload.
            var payload = row.IsDBNull(3) ? null : row.GetFieldValue<byte[]>(3);
            var rendered = new RenderedEvent(row.GetString(1), row.GetString(2), payload)
            {
                TraceParent = row.IsDBNull(4) ? null : row.GetString(4),
            }.AsOutboxRow(FullQueues.Observe);
            var kept = row.IsDBNull(5) ? KeptRow.None : (KeptRow)row.GetInt32(5);
            return new StoredEvent(row.GetInt64(0), kept == KeptRow.Accepted ? rendered.AsOnceAccepted() : rendered, kept);
        }
    }

    /// <summary>Reads each subscription's oldest unsent row and its number of unsent rows, within a range of ids.</summary>
    public Task<List<(string Subscription, long Id, long Count)>> ReadOldestAsync(
        long from, long before, int limit, CancellationToken cancellation) =>
        _database.ReadAsync(
            _ => "SELECT subscription_id, min(id), count(*) FROM lesson_outbox "
                + $"WHERE expires_at IS NULL AND id >= @from AND id < @before GROUP BY subscription_id ORDER BY 2 LIMIT {limit}",
            [("from", from), ("before", before)], row => (row.GetString(0), row.GetInt64(1), row.GetInt64(2)), cancellation);

    /// <summary>Returns the id of the unsent row before the newest <paramref name="count"/>; null if there is none.</summary>
    public async Task<long?> FindIdBeforeNewestAsync(int count, CancellationToken cancellation) =>
        await _database.ReadIdsAsync(
            _ => $"SELECT id FROM lesson_outbox WHERE expires_at IS NULL ORDER BY id DESC LIMIT 1 OFFSET {count}",
            cancellation).ConfigureAwait(false) is [var id] ? id : null;

    /// <summary>Deletes events that have a receipt. If events are kept, the same transaction keeps them.</summary>
    public async Task RemoveAsync(IEnumerable<SentEvent> events, CancellationToken cancellation)
    {
        // Sorted, so that two instances cannot deadlock while the lease changes hands.
        foreach (var batch in events.OrderBy(sent => sent.Stored.Id).Chunk(OutboxDatabase.BatchSize))
        {
            await _database.WriteAsync(
                sql => (Kept is null ? "" : KeptTable.Keep(sql, batch)) + Delete(sql, batch.Select(sent => sent.Stored.Id)),
                [], cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Marks events as permanently rejected, each with its own reason, in one command.</summary>
    public Task MarkRejectedAsync(IEnumerable<SentEvent> events, CancellationToken cancellation)
    {
        // Sorted, so that two instances cannot deadlock. Each statement names one id; see SqlDialect.MySql.
        var sorted = events.OrderBy(sent => sent.Stored.Id).ToList();
        // A resent event's receipt renews its kept row, so that the next restore resends and reports it again.
        var resent = sorted.FindAll(sent => sent.Stored.IsResent);
        return _database.WriteAsync(
            sql => KeptTable.Keep(sql, resent) + string.Concat(sorted.Select((sent, i) => sql.ForRows(
                [sent.Stored.Id],
                row => $"UPDATE lesson_outbox SET reason = @r{i}, expires_at = {sql.NowPlus(Retention)} WHERE {row}"))),
            sorted.Select((sent, i) => ($"r{i}", (object?)Describe((Rejected)sent.Receipt))), cancellation);

        static string Describe(Rejected rejection)
        {
            var field = string.IsNullOrEmpty(rejection.Field) ? "" : $" ({rejection.Field})";
            return ToAscii($"{rejection.Reason}{field}: {rejection.Detail}");
        }
    }

    /// <summary>Counts the unsent events, and updates the <see cref="BacklogAge"/> and the full queues in row 0.</summary>
    public async Task<Backlog> MeasureBacklogAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        var stored = (await _database.ReadAsync(
            _ => "SELECT payload FROM lesson_outbox WHERE id = 0", [],
            row => Encoding.ASCII.GetString(row.GetFieldValue<byte[]>(0)), cancellation).ConfigureAwait(false)).FirstOrDefault();
        var (full, fullText) = FullQueues.Merge(stored ?? "", now);
        var rows = await _database.ReadAsync(
            sql => "SELECT count(*), coalesce(min(id), 0), coalesce(max(id), 0), "
                + $"min(CASE WHEN {IsNotAmong(sql, full)} THEN id END) FROM lesson_outbox WHERE expires_at IS NULL",
            ToParameters(full),
            row => (row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), row.IsDBNull(3) ? (long?)null : row.GetInt64(3)),
            cancellation).ConfigureAwait(false);
        var (count, oldest, newest, stalled) = rows[0];
        var age = count == 0 ? BacklogAge.Empty : BacklogAge.Parse(stored ?? "").Observe(oldest, newest, now);
        var state = $"{age}{fullText}";
        if (stored is not null && state != stored)
        {
            await _database.WriteAsync(
                _ => "UPDATE lesson_outbox SET payload = @state WHERE id = 0",
                [("state", Encoding.ASCII.GetBytes(state))], cancellation).ConfigureAwait(false);
        }

        return new Backlog(count, age.OldestSeenAt, stalled is { } id ? age.SeenAt(id) : null);
    }

    /// <summary>A condition on the subscription, for use with <see cref="ToParameters"/>.</summary>
    private static string IsNotAmong(SqlDialect sql, IReadOnlyCollection<string> subscriptions) =>
        subscriptions.Count == 0
            ? "TRUE"
            : $"{sql.SubscriptionId} NOT IN ({string.Join(", ", subscriptions.Select((_, i) => $"@s{i}"))})";

    private static IEnumerable<(string, object?)> ToParameters(IEnumerable<string> subscriptions) =>
        subscriptions.Select((subscription, i) => ($"s{i}", (object?)subscription));

    private static string Delete(SqlDialect sql, IEnumerable<long> ids) =>
        sql.ForRows(ids, rows => $"DELETE FROM lesson_outbox WHERE {rows}");
}

/// <summary>An event with its row id in the outbox table. A resent event is a copy of a kept event.</summary>
internal sealed record StoredEvent(long Id, RenderedEvent Event, KeptRow Kept)
{
    public bool IsResent => Kept is KeptRow.Accepted or KeptRow.NeverAccepted;

    /// <summary>Null for a lesson.</summary>
    public string? Type { get; } = TypedEvent.TypeOf(Event);
}

/// <summary>What <c>lesson_outbox_kept</c> holds under an outbox row's id.</summary>
internal enum KeptRow
{
    None,

    /// <summary>The same event, which has only ever been rejected as <see cref="RejectReason.NoSubscription"/>.</summary>
    NeverAccepted,

    /// <summary>The same event, which the cluster has accepted before.</summary>
    Accepted,

    /// <summary>Another event, because the outbox's id sequence was reset.</summary>
    OtherEvent,
}

/// <summary>An event with its final receipt.</summary>
internal sealed record SentEvent(StoredEvent Stored, Receipt Receipt)
{
    /// <summary>Whether the row stays in <c>lesson_outbox</c>, marked as rejected.</summary>
    public bool StaysRejected => Receipt switch
    {
        Rejected { Reason: RejectReason.NoSubscription } => IsUnselected(Receipt) && Stored.Kept == KeptRow.Accepted,
        // A rejected copy is deleted: its kept row remains, and 30 more days would extend the event's life.
        Rejected => !Stored.IsResent,
        _ => false,
    };

    /// <summary>Whether the subscription exists, but has not selected the event's type.</summary>
    public static bool IsUnselected(Receipt receipt) =>
        receipt is Rejected { Reason: RejectReason.NoSubscription, Field: "type" };
}

/// <param name="Count">The number of unsent events.</param>
/// <param name="OldestSeenAt">When the oldest of them was first seen.</param>
/// <param name="StalledSeenAt">When the oldest event that is not waiting for a full queue was first seen.</param>
internal sealed record Backlog(long Count, DateTimeOffset? OldestSeenAt, DateTimeOffset? StalledSeenAt);
