using System.Data.Common;
using System.Globalization;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// Accesses the table <c>lesson_outbox</c> with plain ADO.NET, because services bring their own driver and ORM. Each row is an
/// event, except row 0, which is the dispatcher's lease. <c>expires_at</c> is null until an event is rejected.
/// </summary>
internal sealed class OutboxTable(Func<DbConnection> connect)
{
    /// <summary>How long rejected events are kept.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    /// <summary>How long a lease lasts unless it is renewed.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of events that one query reads.</summary>
    public const int MaxEventsPerRead = 1_000;

    private const int MaxIdsPerDelete = 1_000;

    private SqlDialect? _dialect;

    /// <summary>Identifies the database in logs; null until the first connection is created.</summary>
    public string? DatabaseName { get; private set; }

    /// <summary>
    /// Replaces everything but printable ASCII with question marks, so that any database encoding can store the text.
    /// </summary>
    public static string ToAscii(string text) =>
        text.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? string.Concat(text.Select(c => c is >= ' ' and <= '~' ? c : '?'))
            : text;

    /// <summary>Inserts events as part of the caller's transaction.</summary>
    public static async Task InsertAsync(
        IReadOnlyList<RenderedEvent> events, DbTransaction transaction, CancellationToken cancellation)
    {
        using var command = CreateCommand(transaction.Connection!, transaction);
        command.CommandText =
            "INSERT INTO lesson_outbox (subscription_id, event_id, payload, trace_parent) VALUES "
                + string.Join(", ", events.Select((_, i) => $"(@s{i}, @e{i}, @p{i}, @t{i})"));
        for (var i = 0; i < events.Count; i++)
        {
            Add(command, $"s{i}", events[i].SubscriptionId);
            Add(command, $"e{i}", events[i].EventId);
            Add(command, $"p{i}", events[i].Payload.ToArray());
            Add(command, $"t{i}", events[i].TraceParent);
        }

        await command.ExecuteNonQueryAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Creates the table, unless it exists.</summary>
    public async Task CreateAsync(CancellationToken cancellation)
    {
        // On PostgreSQL, CREATE INDEX IF NOT EXISTS waits for open transactions and blocks new ones, even if the index exists.
        if (await ExistsAsync(cancellation).ConfigureAwait(false))
        {
            return;
        }

        try
        {
            await WriteAsync(sql => sql.CreateTable, [], cancellation).ConfigureAwait(false);
        }
        catch (DbException)
        {
            // Another instance may have created the table concurrently.
            if (!await ExistsAsync(cancellation).ConfigureAwait(false))
            {
                throw;
            }
        }
    }

    /// <summary>Acquires or renews the lease, unless another instance holds it.</summary>
    public async Task<bool> TryLeaseAsync(string owner, CancellationToken cancellation)
    {
        if (await TakeAsync().ConfigureAwait(false))
        {
            return true;
        }

        await WriteAsync(sql => sql.InsertLease, [], cancellation).ConfigureAwait(false);
        return await TakeAsync().ConfigureAwait(false);

        async Task<bool> TakeAsync() =>
            await WriteAsync(
                sql =>
                    $"UPDATE lesson_outbox SET event_id = @owner, expires_at = {sql.NowPlus(Lease)} "
                        + $"WHERE id = 0 AND (event_id = @owner OR expires_at < {sql.NowPlus(TimeSpan.Zero)})",
                [("owner", owner)], cancellation).ConfigureAwait(false) > 0;
    }

    /// <summary>Releases the lease, so that another instance can take over immediately.</summary>
    public Task ReleaseLeaseAsync(string owner, CancellationToken cancellation) =>
        WriteAsync(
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
            ids = await ReadIdsAsync(sql => $"id <> 0 AND expires_at < {sql.NowPlus(TimeSpan.Zero)}", cancellation)
                .ConfigureAwait(false);
            await DeleteAsync(ids, cancellation).ConfigureAwait(false);
        }
        while (ids.Count == MaxIdsPerDelete);
    }

    /// <summary>Reads the oldest unsent events, excluding the subscriptions in <paramref name="excluded"/>.</summary>
    public async Task<List<StoredEvent>> ReadAsync(IReadOnlyCollection<string> excluded, CancellationToken cancellation)
    {
        using var connection = await OpenAsync(cancellation).ConfigureAwait(false);
        using var command = CreateCommand(connection);
        var filter =
            excluded.Count == 0
                ? ""
                : $"AND subscription_id NOT IN ({string.Join(", ", excluded.Select((_, i) => $"@s{i}"))}) ";
        // The subquery reads only the index, because an excluded subscription may have a large backlog to skip.
        command.CommandText =
            "SELECT e.id, e.subscription_id, e.event_id, e.payload, e.trace_parent FROM lesson_outbox e JOIN (SELECT id "
                + $"FROM lesson_outbox WHERE expires_at IS NULL {filter}ORDER BY id LIMIT {MaxEventsPerRead}) next "
                + "ON next.id = e.id ORDER BY e.id";
        foreach (var (i, subscription) in excluded.Index())
        {
            Add(command, $"s{i}", subscription);
        }

        var events = new List<StoredEvent>();
        using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        while (await reader.ReadAsync(cancellation).ConfigureAwait(false))
        {
            var rendered = new RenderedEvent(reader.GetString(1), reader.GetString(2), reader.GetFieldValue<byte[]>(3))
            {
                TraceParent = reader.IsDBNull(4) ? null : reader.GetString(4),
            };
            events.Add(new StoredEvent(reader.GetInt64(0), rendered));
        }

        return events;
    }

    /// <summary>Deletes events by row id. The ids are numbers, so they are safe to inline in the SQL.</summary>
    public async Task DeleteAsync(IReadOnlyCollection<long> ids, CancellationToken cancellation)
    {
        // Sorted, so that two instances cannot deadlock while the lease changes hands.
        foreach (var chunk in ids.Order().Select(id => id.ToString(CultureInfo.InvariantCulture)).Chunk(MaxIdsPerDelete))
        {
            await WriteAsync(sql => sql.Delete(chunk), [], cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Marks an event as permanently rejected and stores the reason.</summary>
    public Task MarkRejectedAsync(long id, Rejected rejection, CancellationToken cancellation)
    {
        var field = string.IsNullOrEmpty(rejection.Field) ? "" : $" ({rejection.Field})";
        return WriteAsync(
            sql => $"UPDATE lesson_outbox SET reason = @reason, expires_at = {sql.NowPlus(Retention)} WHERE id = @id",
            [("reason", ToAscii($"{rejection.Reason}{field}: {rejection.Detail}")), ("id", id)], cancellation);
    }

    private async Task<bool> ExistsAsync(CancellationToken cancellation)
    {
        try
        {
            await ReadIdsAsync(_ => "id = 0", cancellation).ConfigureAwait(false);
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }

    private async Task<List<long>> ReadIdsAsync(Func<SqlDialect, string> condition, CancellationToken cancellation)
    {
        using var connection = await OpenAsync(cancellation).ConfigureAwait(false);
        _dialect ??= await SqlDialect.DetectAsync(connection, cancellation).ConfigureAwait(false);
        using var command = CreateCommand(connection);
        command.CommandText = $"SELECT id FROM lesson_outbox WHERE {condition(_dialect)} LIMIT {MaxIdsPerDelete}";
        var ids = new List<long>();
        using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        while (await reader.ReadAsync(cancellation).ConfigureAwait(false))
        {
            ids.Add(reader.GetInt64(0));
        }

        return ids;
    }

    /// <summary>Executes a statement in an explicit transaction, because autocommit may be disabled.</summary>
    private async Task<int> WriteAsync(
        Func<SqlDialect, string> statement, IEnumerable<(string Name, object Value)> values, CancellationToken cancellation)
    {
        using var connection = await OpenAsync(cancellation).ConfigureAwait(false);
        _dialect ??= await SqlDialect.DetectAsync(connection, cancellation).ConfigureAwait(false);
        using var transaction = await connection.BeginTransactionAsync(cancellation).ConfigureAwait(false);
        using var command = CreateCommand(connection, transaction);
        command.CommandText = statement(_dialect);
        foreach (var (name, value) in values)
        {
            Add(command, name, value);
        }

        var rows = await command.ExecuteNonQueryAsync(cancellation).ConfigureAwait(false);
        await transaction.CommitAsync(cancellation).ConfigureAwait(false);
        return rows;
    }

    private async Task<DbConnection> OpenAsync(CancellationToken cancellation)
    {
        var connection = connect();
        try
        {
            DatabaseName ??= $"{connection.DataSource}/{connection.Database}".TrimStart('/');
            await connection.OpenAsync(cancellation).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private static DbCommand CreateCommand(DbConnection connection, DbTransaction? transaction = null)
    {
        var command = connection.CreateCommand();
        command.Transaction = transaction;
        return command;
    }

    private static void Add(DbCommand command, string name, object? value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value ?? DBNull.Value;
        command.Parameters.Add(parameter);
    }
}

/// <summary>An event with its row id in the outbox table.</summary>
internal sealed record StoredEvent(long Id, RenderedEvent Event);
