using System.Collections.Concurrent;
using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using LinqToDB.Interceptors;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// Keeps a node off a former primary. A promotion starts a new timeline, but the old server still calls itself a primary when it
/// restarts. Every connection is therefore checked against the newest timeline that this node has seen.
/// </summary>
internal sealed class TimelineGuard(string connectionString, Func<ILogger> log) : ConnectionInterceptor
{
    /// <summary>
    /// A WAL file's name starts with the timeline. The control file has it only after the first checkpoint since the promotion.
    /// </summary>
    private const string Query = $"""
        {PostgreSqlConnections.PrimaryHint}SELECT pg_backend_pid(), system_identifier,
            CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END
        FROM pg_control_system()
        """;

    private ConcurrentDictionary<long, long> _newestBySystem = new();
    private readonly ConditionalWeakTable<object, Timeline> _byPhysicalConnection = new();
    private readonly Lock _lock = new();
    private readonly int _hostCount = new NpgsqlConnectionStringBuilder(connectionString).Host?.Split(',').Length ?? 1;

    /// <summary>Set if the server lacks or denies the functions, as some hosted services do.</summary>
    private bool _isUnsupported;

    /// <summary>The connection string, with former primaries at the end of its hosts.</summary>
    public string ConnectionString { get; private set; } = connectionString;

    /// <summary>Makes both guards reject a timeline that either knows to be old. Call this before the first check.</summary>
    public void ShareTimelinesOf(TimelineGuard other) => _newestBySystem = other._newestBySystem;

    /// <summary>Moves an open connection to another of the listed hosts if its server is on an older timeline.</summary>
    /// <exception cref="OlderTimelineException">No other server is available.</exception>
    public async ValueTask CheckAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        for (var tries = 1; await IsOlderAsync(connection, cancellationToken); tries++)
        {
            // Back in the pool, the connection would be reused even after DNS or a proxy leads to the current primary again.
            NpgsqlConnection.ClearPool(connection);
            MoveToEnd(connection.Host!, connection.Port);
            await connection.CloseAsync();
            if (tries == _hostCount)
            {
                throw new OlderTimelineException();
            }

            connection.ConnectionString = ConnectionString;
            await connection.OpenAsync(cancellationToken);
        }
    }

    public override void ConnectionOpening(ConnectionEventData eventData, DbConnection connection) =>
        connection.ConnectionString = ConnectionString;

    public override Task ConnectionOpeningAsync(
        ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken)
    {
        ConnectionOpening(eventData, connection);
        return Task.CompletedTask;
    }

    public override void ConnectionOpened(ConnectionEventData eventData, DbConnection connection) =>
        ConnectionOpenedAsync(eventData, connection, CancellationToken.None).GetAwaiter().GetResult();

    public override Task ConnectionOpenedAsync(
        ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken) =>
        CheckAsync((NpgsqlConnection)connection, cancellationToken).AsTask();

    private async ValueTask<bool> IsOlderAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        // Npgsql keeps one such object per physical connection, so it serves as the connection's identity.
        if (!_byPhysicalConnection.TryGetValue(connection.PostgresParameters, out var timeline)
            && !Volatile.Read(ref _isUnsupported))
        {
            timeline = await QueryAsync(connection, cancellationToken);
        }

        return timeline is not null && timeline.Number < _newestBySystem[timeline.System];
    }

    /// <summary>Returns null for a standby, which takes no writes and may be promoted while the connection is open.</summary>
    private async Task<Timeline?> QueryAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            await using var command = new NpgsqlCommand(Query, connection);
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            await reader.ReadAsync(cancellationToken);
            if (reader.IsDBNull(2))
            {
                return null;
            }

            var timeline = new Timeline(
                reader.GetInt64(1), long.Parse(reader.GetString(2), NumberStyles.HexNumber, CultureInfo.InvariantCulture));
            _newestBySystem.AddOrUpdate(timeline.System, timeline.Number, (_, newest) => Math.Max(newest, timeline.Number));
            // A pooler sends a made-up process id, and can switch servers while the connection stays open.
            if (reader.GetInt32(0) == connection.ProcessID)
            {
                _byPhysicalConnection.AddOrUpdate(connection.PostgresParameters, timeline);
            }

            return timeline;
        }
        catch (PostgresException e) when (e.SqlState
            is PostgresErrorCodes.InsufficientPrivilege
            or PostgresErrorCodes.UndefinedFunction
            or PostgresErrorCodes.FeatureNotSupported
            or PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            if (!Interlocked.Exchange(ref _isUnsupported, true))
            {
                log().LogWarning(
                    "The timeline check is off, because the server rejected its query (SQLSTATE {SqlState}). After a failover, "
                        + "this node could write to a former primary, so always fence that server. To turn the check on, let the "
                        + "database user execute pg_control_system, pg_current_wal_lsn and pg_walfile_name, and restart the node",
                    e.SqlState);
            }

            return null;
        }
    }

    /// <summary>Npgsql uses the first listed host that is a primary, and keeps one pool for each connection string.</summary>
    private void MoveToEnd(string host, int port)
    {
        lock (_lock)
        {
            var settings = new NpgsqlConnectionStringBuilder(ConnectionString);
            var hosts = string.Join(',', settings.Host!.Split(',').OrderBy(entry => entry.Trim() is var name
                && (name == $"{host}:{port}" || name == $"[{host}]:{port}" || (name == host && port == settings.Port))));
            if (hosts != settings.Host)
            {
                PostgreSqlConnections.ClearPool(ConnectionString);
                settings.Host = hosts;
                ConnectionString = settings.ToString();
            }
        }
    }

    private sealed record Timeline(long System, long Number);
}

/// <summary>The only available server is a former primary. Transient, because the current primary may come back.</summary>
internal sealed class OlderTimelineException()
    : DbException("The server is on an older timeline than this node has already used.")
{
    public override bool IsTransient => true;
}
