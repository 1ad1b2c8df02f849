using System.Data;
using System.Data.Common;

namespace Webhook.Outbox;

/// <summary>Replaces the driver's <c>OpenAsync</c>, for example to select a host first.</summary>
internal delegate Task ConnectionOpening(DbConnection connection, CancellationToken cancellation);

/// <summary>Runs SQL in a service's database with plain ADO.NET, because services bring their own driver and ORM.</summary>
internal sealed class OutboxDatabase(Func<IConnectionScope> createScope, ConnectionOpening? open = null)
{
    /// <summary>The maximum number of rows that one transaction writes.</summary>
    public const int BatchSize = 1_000;

    public OutboxDatabase(Func<DbConnection> connect, ConnectionOpening? open = null)
        : this(() => new OwnedConnectionScope(connect), open)
    {
    }

    /// <summary>Identifies the database in logs and metrics; null until the first connection is created.</summary>
    public string? Name { get; private set; }

    /// <summary>Null until the first connection is open.</summary>
    public SqlDialect? Dialect { get; private set; }

    public static DbCommand CreateCommand(
        DbConnection connection, DbTransaction? transaction, string text, IEnumerable<(string Name, object? Value)> values)
    {
        var command = connection.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = text;
        foreach (var (name, value) in values)
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = name;
            parameter.Value = value ?? DBNull.Value;
            command.Parameters.Add(parameter);
        }

        return command;
    }

    /// <summary>Creates a table, unless it exists.</summary>
    public async Task CreateTableAsync(string table, Func<SqlDialect, string> statement, CancellationToken cancellation)
    {
        // On PostgreSQL, CREATE INDEX IF NOT EXISTS waits for open transactions and blocks new ones, even if the index exists.
        if (await ExistsAsync(table, cancellation).ConfigureAwait(false))
        {
            return;
        }

        try
        {
            await WriteAsync(statement, [], cancellation).ConfigureAwait(false);
        }
        catch (DbException)
        {
            // Another instance may have created the table concurrently.
            if (!await ExistsAsync(table, cancellation).ConfigureAwait(false))
            {
                throw;
            }
        }
    }

    public async Task<List<T>> ReadAsync<T>(
        Func<SqlDialect, string> query, IEnumerable<(string Name, object? Value)> values, Func<DbDataReader, T> read,
        CancellationToken cancellation)
    {
        using var activity = UnsampledActivity.Start();
        var scope = createScope();
        await using var release = scope.ConfigureAwait(false);
        var connection = await OpenAsync(scope, cancellation).ConfigureAwait(false);
        Dialect ??= await SqlDialect.DetectAsync(connection, cancellation).ConfigureAwait(false);
        using var command = CreateCommand(connection, null, query(Dialect), values);
        using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellation).ConfigureAwait(false))
        {
            rows.Add(read(reader));
        }

        return rows;
    }

    public Task<List<long>> ReadIdsAsync(Func<SqlDialect, string> query, CancellationToken cancellation) =>
        ReadAsync(query, [], row => row.GetInt64(0), cancellation);

    /// <summary>Returns an error message if row-level security may hide rows from this user; otherwise null.</summary>
    public async Task<string?> DescribeHiddenRowsAsync(CancellationToken cancellation)
    {
        var tables = await ReadAsync(sql => sql.FindTablesWithHiddenRows, [], row => row.GetString(0), cancellation)
            .ConfigureAwait(false);
        return tables.Count == 0
            ? null
            : $"Row-level security can hide rows of {string.Join(" and ", tables)} from this database user. Connect as the "
                + "tables' owner or as a user with BYPASSRLS, or give this user a policy FOR ALL with USING (true).";
    }

    /// <summary>Call this before an operation that would otherwise report success for rows that it cannot see.</summary>
    /// <exception cref="InvalidOperationException">Row-level security may hide rows from this user.</exception>
    public async Task RequireAllRowsAsync(CancellationToken cancellation)
    {
        if (await DescribeHiddenRowsAsync(cancellation).ConfigureAwait(false) is { } problem)
        {
            throw new InvalidOperationException(problem);
        }
    }

    /// <summary>Executes statements in an explicit transaction, because autocommit may be disabled.</summary>
    /// <returns>The number of affected rows.</returns>
    public async Task<int> WriteAsync(
        Func<SqlDialect, string> statement, IEnumerable<(string Name, object? Value)> values, CancellationToken cancellation)
    {
        using var activity = UnsampledActivity.Start();
        var scope = createScope();
        await using var release = scope.ConfigureAwait(false);
        var connection = await OpenAsync(scope, cancellation).ConfigureAwait(false);
        Dialect ??= await SqlDialect.DetectAsync(connection, cancellation).ConfigureAwait(false);
        using var transaction = await connection.BeginTransactionAsync(cancellation).ConfigureAwait(false);
        using var command = CreateCommand(connection, transaction, Dialect.LimitLocks(statement(Dialect)), values);
        var rows = await command.ExecuteNonQueryAsync(cancellation).ConfigureAwait(false);
        await transaction.CommitAsync(cancellation).ConfigureAwait(false);
        return rows;
    }

    private async Task<bool> ExistsAsync(string table, CancellationToken cancellation)
    {
        try
        {
            await ReadIdsAsync(_ => $"SELECT id FROM {table} WHERE id = 0", cancellation).ConfigureAwait(false);
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }

    private async Task<DbConnection> OpenAsync(IConnectionScope scope, CancellationToken cancellation)
    {
        var connection = scope.Connect();
        Name ??= $"{connection.DataSource}/{connection.Database}".TrimStart('/');
        // Many services register a connection that their container has already opened.
        if (connection.State != ConnectionState.Open)
        {
            await (open?.Invoke(connection, cancellation) ?? connection.OpenAsync(cancellation)).ConfigureAwait(false);
        }

        return connection;
    }
}
