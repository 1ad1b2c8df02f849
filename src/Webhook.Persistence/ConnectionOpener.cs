using System.Data;
using System.Data.Common;
using System.Diagnostics;
using LinqToDB.Data;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Persistence;

/// <summary>Opens connections and begins transactions, and limits the wait for both.</summary>
/// <param name="connect">Creates a connection that is not open yet.</param>
/// <param name="timeout">How long beginning a transaction may take.</param>
/// <param name="hasShortTimeout">Whether we have shortened the connect timeout, because there are several hosts.</param>
/// <param name="fallback">Provides a connection if this opener cannot.</param>
internal sealed class ConnectionOpener(
    Func<DataConnection> connect, TimeSpan timeout, bool hasShortTimeout, ConnectionOpener? fallback)
{
    /// <summary>When to ask the fallback too, since a firewall or a pooler can keep a new connection waiting.</summary>
    private static readonly TimeSpan FallbackDelay = TimeSpan.FromSeconds(1);

    /// <summary>The drivers' default time to wait for a pooled connection.</summary>
    private static readonly TimeSpan PoolTimeout = TimeSpan.FromSeconds(15);

    /// <exception cref="DbException">The database is unavailable.</exception>
    public async Task<DataConnection> OpenAsync(CancellationToken cancellationToken)
    {
        var own = OpenOwnAsync(cancellationToken);
        if (fallback is null)
        {
            return await own;
        }

        await ((Task)own).WaitAsync(FallbackDelay, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (own.IsCompletedSuccessfully)
        {
            return await own;
        }

        var other = fallback.OpenAsync(cancellationToken);
        await foreach (var opened in Task.WhenEach(own, other))
        {
            if (opened.IsCompletedSuccessfully)
            {
                _ = DisposeWhenDoneAsync(opened == own ? other : own);
                return await opened;
            }
        }

        return await own;
    }

    /// <inheritdoc cref="Database.InTransactionAsync"/>
    public async Task<T> InTransactionAsync<T>(
        IsolationLevel isolation, Func<DataConnection, Task<T>> work, CancellationToken cancellationToken)
    {
        var begin = BeginAsync(await OpenAsync(cancellationToken), isolation, cancellationToken);
        try
        {
            // MySqlConnector applies neither its timeout nor the token here, so a silent server would block this for minutes.
            await begin.WaitAsync(timeout, cancellationToken);
        }
        catch
        {
            _ = DisposeWhenDoneAsync(begin);
            throw;
        }

        await using var connection = await begin;
        try
        {
            return await work(connection);
        }
        finally
        {
            await connection.DisposeTransactionAsync();
        }
    }

    private static async Task<DataConnection> BeginAsync(
        DataConnection connection, IsolationLevel isolation, CancellationToken cancellationToken)
    {
        try
        {
            await connection.BeginTransactionAsync(isolation, cancellationToken);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    private static async Task DisposeWhenDoneAsync(Task<DataConnection> unused)
    {
        await ((Task)unused).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (unused.IsCompletedSuccessfully)
        {
            await (await unused).DisposeAsync();
        }
    }

    private async Task<DataConnection> OpenOwnAsync(CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            var connection = connect();
            try
            {
                await connection.OpenDbConnectionAsync(cancellationToken);
                return connection;
            }
            catch (Exception e)
            {
                await connection.DisposeAsync();
                // Npgsql applies the short connect timeout to the wait for the pool as well.
                var waitsForPool = hasShortTimeout && PostgreSqlConnections.IsPoolExhausted(e);
                if (!waitsForPool || Stopwatch.GetElapsedTime(startedAt) >= PoolTimeout)
                {
                    throw;
                }
            }
        }
    }
}
