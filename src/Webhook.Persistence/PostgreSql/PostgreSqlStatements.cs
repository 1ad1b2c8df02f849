using System.Data;
using System.Runtime.CompilerServices;
using Npgsql;

namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// Runs hot-path statements on PostgreSQL, with one round trip and one transaction per call. Statements are prepared unless a
/// pooler is detected. They are retried on transient errors, so they must be idempotent.
/// </summary>
/// <param name="database">Opens pooled connections, and retries.</param>
/// <param name="slots">One slot per connection in the pool.</param>
public sealed class PostgreSqlStatements(Database database, ConnectionSlots slots)
{
    /// <summary>
    /// Precedes every write. It also disables sequential scans for the transaction: while a table is small, the planner would
    /// choose a sequential scan per record and keep that plan as the table grows.
    /// </summary>
    private const string WriteSettings = $"SELECT {DurableCommit.Settings}, set_config('enable_seqscan', 'off', true)";

    private const string ReadSettings = $"SELECT {IndexPlans.Settings}";

    private readonly SessionCheck _session = new();

    /// <summary>
    /// Runs write statements, which are durable when this returns. <paramref name="statements"/> is called again for each try.
    /// </summary>
    /// <returns>The number of affected rows.</returns>
    /// <exception cref="PostgresException">The server returned an error.</exception>
    /// <exception cref="NpgsqlException">The server did not respond.</exception>
    /// <exception cref="UnconfirmedCommitException">The synchronous standby did not respond.</exception>
    public Task<int> ExecuteAsync(Func<NpgsqlBatchCommand[]> statements, CancellationToken cancellationToken = default) =>
        database.RetryWriteAsync(
            remaining => TryAsync(
                [new NpgsqlBatchCommand(WriteSettings), .. statements()],
                async batch =>
                {
                    using var commit = new DurableCommit(batch.Connection);
                    var rows = await batch.ExecuteNonQueryAsync(cancellationToken);
                    commit.ThrowIfUnconfirmed();
                    return rows;
                },
                remaining, cancellationToken),
            cancellationToken);

    /// <summary>
    /// Runs queries with <see cref="IndexPlans"/>. Both <paramref name="statements"/> and <paramref name="read"/> are called
    /// again for each try.
    /// </summary>
    /// <exception cref="PostgresException">The server returned an error.</exception>
    /// <exception cref="NpgsqlException">The server did not respond.</exception>
    public Task<T> ReadAsync<T>(
        Func<NpgsqlBatchCommand[]> statements,
        Func<NpgsqlDataReader, Task<T>> read,
        CancellationToken cancellationToken = default
    ) =>
        ReadAsync(statements, read, CommandBehavior.Default, cancellationToken);

    internal Task<T> ReadAsync<T>(
        Func<NpgsqlBatchCommand[]> statements,
        Func<NpgsqlDataReader, Task<T>> read,
        CommandBehavior behavior,
        CancellationToken cancellationToken
    ) =>
        database.RetryAsync(
            remaining => TryAsync(
                [new NpgsqlBatchCommand(ReadSettings), .. statements()],
                async batch =>
                {
                    await using var reader = await batch.ExecuteReaderAsync(behavior, cancellationToken);
                    await reader.NextResultAsync(cancellationToken);
                    return await read(reader);
                },
                remaining, cancellationToken),
            database.Timeout,
            cancellationToken);

    private async Task<T> TryAsync<T>(
        NpgsqlBatchCommand[] statements, Func<NpgsqlBatch, Task<T>> run, TimeSpan timeLeft, CancellationToken cancellationToken)
    {
        var connection = await OpenAsync(timeLeft, cancellationToken);
        try
        {
            return await RunAsync(connection, statements, run, timeLeft, cancellationToken);
        }
        finally
        {
            await connection.DisposeAsync();
            slots.Release();
        }
    }

    private async Task<T> RunAsync<T>(
        NpgsqlConnection connection, NpgsqlBatchCommand[] statements, Func<NpgsqlBatch, Task<T>> run, TimeSpan timeLeft,
        CancellationToken cancellationToken)
    {
        await using var batch = new NpgsqlBatch(connection) { Timeout = (int)Math.Ceiling(timeLeft.TotalSeconds) };
        foreach (var statement in statements)
        {
            statement.CommandText = PostgreSqlConnections.PrimaryHint + statement.CommandText;
            TextSanitizer.Sanitize(connection, statement.Parameters);
            batch.BatchCommands.Add(statement);
        }

        if (!await _session.IsPooledAsync(connection, cancellationToken))
        {
            // Preparing costs one round trip per physical connection.
            await batch.PrepareAsync(cancellationToken);
        }

        return await run(batch);
    }

    /// <summary>Acquires a slot and a connection. If the server is out of connections, waits for one of this node's.</summary>
    private async Task<NpgsqlConnection> OpenAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        linked.CancelAfter(timeout);
        var ticket = slots.TakeTicket();
        try
        {
            while (true)
            {
                await slots.WaitAsync(ticket, linked.Token);
                try
                {
                    return await database.OpenPostgreSqlAsync(linked.Token);
                }
                catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.TooManyConnections && slots.TryClose())
                {
                    // The server allows fewer connections than there are slots. Wait for another slot.
                }
                catch
                {
                    slots.Release();
                    throw;
                }
            }
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException("Timed out waiting for a database connection.", e);
        }
    }

    /// <summary>
    /// Detects a connection pooler. Behind a pooler, each transaction may run in a different session, where a prepared
    /// statement is missing or belongs to another client.
    /// </summary>
    private sealed class SessionCheck
    {
        private static readonly object Seen = new();

        private const string Query = $"{PostgreSqlConnections.PrimaryHint}SELECT pg_backend_pid()";

        private readonly ConditionalWeakTable<object, object> _direct = new();

        /// <summary>
        /// Whether a pooler was detected. Never reset, because another pooled connection could look direct by coincidence.
        /// </summary>
        private volatile bool _isPooled;

        /// <summary>
        /// Whether <paramref name="connection"/> may be behind a pooler. Queries the server once per physical connection.
        /// </summary>
        public async ValueTask<bool> IsPooledAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
        {
            // Npgsql keeps one such object per physical connection, so it serves as the connection's identity.
            var physical = connection.PostgresParameters;
            if (!_isPooled && !_direct.TryGetValue(physical, out _))
            {
                await using var command = new NpgsqlCommand(Query, connection);
                await using var reader = await command.ExecuteReaderAsync(cancellationToken);
                await reader.ReadAsync(cancellationToken);
                // PostgreSQL sends its real process id at session startup; a pooler sends a made-up id.
                if (reader.GetInt32(0) == connection.ProcessID)
                {
                    _direct.AddOrUpdate(physical, Seen);
                }
                else
                {
                    _isPooled = true;
                }
            }

            return _isPooled;
        }
    }
}
