using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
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
internal sealed class TimelineGuard(Func<ILogger> log) : ConnectionInterceptor
{
    /// <summary>
    /// A WAL file's name starts with the timeline. The control file has it only after the first checkpoint since the promotion.
    /// </summary>
    private const string Query = $"""
        {PostgreSqlConnections.PrimaryHint}SELECT pg_backend_pid(), system_identifier,
            CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END
        FROM pg_control_system()
        """;

    /// <summary>Longer than the time between two attempts to connect, even if each waits for a silent host.</summary>
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<long, long> _newestBySystem = new();
    private readonly ConditionalWeakTable<object, Timeline> _byPhysicalConnection = new();
    private long _refusedAt;

    /// <summary>Set if the server lacks or denies the functions, as some hosted services do.</summary>
    private bool _isUnsupported;

    /// <summary>Whether a server was recently refused for its timeline.</summary>
    public bool IsRefusing => Volatile.Read(ref _refusedAt) is not 0 and var at && Stopwatch.GetElapsedTime(at) < RefusalLifetime;

    /// <summary>Checks a connection that is about to be used, and remembers its timeline.</summary>
    /// <exception cref="OlderTimelineException">The server is a former primary.</exception>
    public async ValueTask CheckAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        // Npgsql keeps one such object per physical connection, so it serves as the connection's identity.
        if (!_byPhysicalConnection.TryGetValue(connection.PostgresParameters, out var timeline))
        {
            timeline = await QueryAsync(connection, cancellationToken);
            if (timeline is not null)
            {
                _newestBySystem.AddOrUpdate(timeline.System, timeline.Number, (_, newest) => Math.Max(newest, timeline.Number));
            }
        }

        if (IsOlder(timeline))
        {
            // Back in the pool, the connection would be reused even after DNS or a proxy leads to the current primary again.
            NpgsqlConnection.ClearPool(connection);
            await connection.CloseAsync();
            throw Refuse();
        }
    }

    /// <summary>Checks a server that this node might not use, so its timeline is not remembered.</summary>
    /// <exception cref="OlderTimelineException">The server is a former primary.</exception>
    public async Task ThrowIfOlderAsync(DbConnection connection)
    {
        if (IsOlder(await QueryAsync((NpgsqlConnection)connection, CancellationToken.None)))
        {
            throw Refuse();
        }
    }

    public override void ConnectionOpened(ConnectionEventData eventData, DbConnection connection) =>
        ConnectionOpenedAsync(eventData, connection, CancellationToken.None).GetAwaiter().GetResult();

    public override Task ConnectionOpenedAsync(
        ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken) =>
        CheckAsync((NpgsqlConnection)connection, cancellationToken).AsTask();

    private bool IsOlder(Timeline? timeline) =>
        timeline is not null && _newestBySystem.TryGetValue(timeline.System, out var newest) && timeline.Number < newest;

    private OlderTimelineException Refuse()
    {
        Volatile.Write(ref _refusedAt, Stopwatch.GetTimestamp());
        return new OlderTimelineException();
    }

    /// <summary>Returns null for a standby, which takes no writes and may be promoted while the connection is open.</summary>
    private async Task<Timeline?> QueryAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _isUnsupported))
        {
            return null;
        }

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

    private sealed record Timeline(long System, long Number);
}

/// <summary>The only available server is a former primary. Transient, because the current primary may come back.</summary>
internal sealed class OlderTimelineException()
    : DbException("The server is on an older timeline than this node has already used.")
{
    public override bool IsTransient => true;
}
