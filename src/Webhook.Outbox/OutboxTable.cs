using System.Data.Common;
using System.Globalization;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// The table <c>lesson_outbox</c>. Each row is an event, except for row 0, which is the lease of the instance that hands events
/// over. <c>expires_at</c> is null while an event waits.
/// </summary>
internal sealed class OutboxTable(Func<DbConnection> connect)
{
    /// <summary>How long refused events stay.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    /// <summary>How long an instance that died keeps the lease.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(10);

    /// <summary>Events that are read at once.</summary>
    public const int EventsOfARead = 1_000;

    private const int MaxIdsPerDelete = 1_000;

    private SqlDialect? _dialect;

    /// <summary>Identifies the database in logs; null until the first connection is created.</summary>
    public string? DatabaseName { get; private set; }

    /// <summary>
    /// Printable ASCII, which every database stores, whatever its encoding. Other characters become question marks.
    /// </summary>
    public static string ToAscii(string text) =>
        text.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? string.Concat(text.Select(c => c is >= ' ' and <= '~' ? c : '?'))
            : text;

    /// <summary>Adds events in a transaction of the service.</summary>
    public static async Task InsertAsync(
        IReadOnlyList<RenderedEvent> events, DbTransaction transaction, CancellationToken cancellation)
    {
        using var command = CommandOf(transaction.Connection!, transaction);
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
            // Another instance may have created it at this moment.
            if (!await ExistsAsync(cancellation).ConfigureAwait(false))
            {
                throw;
            }
        }
    }

    /// <summary>Takes or renews the lease, unless another instance has it.</summary>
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
                    $"UPDATE lesson_outbox SET event_id = @owner, expires_at = {sql.Later(Lease)} "
                        + $"WHERE id = 0 AND (event_id = @owner OR expires_at < {sql.Later(TimeSpan.Zero)})",
                [("owner", owner)], cancellation).ConfigureAwait(false) > 0;
    }

    /// <summary>Lets another instance go on at once.</summary>
    public Task EndLeaseAsync(string owner, CancellationToken cancellation) =>
        WriteAsync(
            sql => $"UPDATE lesson_outbox SET event_id = '', expires_at = {sql.Later(-Lease)} WHERE id = 0 AND event_id = @owner",
            [("owner", owner)], cancellation);

    /// <summary>Deletes refused events whose time is over.</summary>
    public async Task DeleteExpiredAsync(CancellationToken cancellation)
    {
        // A DELETE with this condition would lock the rows that it scans; see SqlDialect.MySql.
        List<long> ids;
        do
        {
            ids = await ReadIdsAsync(sql => $"id <> 0 AND expires_at < {sql.Later(TimeSpan.Zero)}", cancellation)
                .ConfigureAwait(false);
            await DeleteAsync(ids, cancellation).ConfigureAwait(false);
        }
        while (ids.Count == MaxIdsPerDelete);
    }

    /// <summary>The oldest events that wait, without those of some subscriptions.</summary>
    public async Task<List<StoredEvent>> ReadAsync(IReadOnlyCollection<string> without, CancellationToken cancellation)
    {
        using var connection = await OpenAsync(cancellation).ConfigureAwait(false);
        using var command = CommandOf(connection);
        var exception =
            without.Count == 0 ? "" : $"AND subscription_id NOT IN ({string.Join(", ", without.Select((_, i) => $"@s{i}"))}) ";
        // First in the index alone, since a subscription that is left out may have very many events.
        command.CommandText =
            "SELECT e.id, e.subscription_id, e.event_id, e.payload, e.trace_parent FROM lesson_outbox e JOIN (SELECT id "
                + $"FROM lesson_outbox WHERE expires_at IS NULL {exception}ORDER BY id LIMIT {EventsOfARead}) next "
                + "ON next.id = e.id ORDER BY e.id";
        foreach (var (i, subscription) in without.Index())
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

    /// <summary>Deletes events by their ids, which are numbers and so need no parameters.</summary>
    public async Task DeleteAsync(IReadOnlyCollection<long> ids, CancellationToken cancellation)
    {
        // Sorted, so that two instances cannot deadlock while the lease changes hands.
        foreach (var chunk in ids.Order().Select(id => id.ToString(CultureInfo.InvariantCulture)).Chunk(MaxIdsPerDelete))
        {
            await WriteAsync(sql => sql.Delete(chunk), [], cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Keeps an event that was refused for good, with the reason.</summary>
    public Task KeepRefusedAsync(long id, Rejected refusal, CancellationToken cancellation)
    {
        var field = string.IsNullOrEmpty(refusal.Field) ? "" : $" ({refusal.Field})";
        return WriteAsync(
            sql => $"UPDATE lesson_outbox SET reason = @reason, expires_at = {sql.Later(Retention)} WHERE id = @id",
            [("reason", ToAscii($"{refusal.Reason}{field}: {refusal.Detail}")), ("id", id)], cancellation);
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
        _dialect ??= await SqlDialect.OfAsync(connection, cancellation).ConfigureAwait(false);
        using var command = CommandOf(connection);
        command.CommandText = $"SELECT id FROM lesson_outbox WHERE {condition(_dialect)} LIMIT {MaxIdsPerDelete}";
        var ids = new List<long>();
        using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        while (await reader.ReadAsync(cancellation).ConfigureAwait(false))
        {
            ids.Add(reader.GetInt64(0));
        }

        return ids;
    }

    /// <summary>Executes a statement in a transaction, since some servers commit nothing by themselves.</summary>
    private async Task<int> WriteAsync(
        Func<SqlDialect, string> statement, IEnumerable<(string Name, object Value)> values, CancellationToken cancellation)
    {
        using var connection = await OpenAsync(cancellation).ConfigureAwait(false);
        _dialect ??= await SqlDialect.OfAsync(connection, cancellation).ConfigureAwait(false);
        using var transaction = await connection.BeginTransactionAsync(cancellation).ConfigureAwait(false);
        using var command = CommandOf(connection, transaction);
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

    private static DbCommand CommandOf(DbConnection connection, DbTransaction? transaction = null)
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

/// <summary>An event in the table.</summary>
/// <param name="Id">The row's.</param>
/// <param name="Event">The event.</param>
internal sealed record StoredEvent(long Id, RenderedEvent Event);
