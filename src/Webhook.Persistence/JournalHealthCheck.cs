using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Sql;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Mapping;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence;

/// <summary>
/// Checks the journal's health. It also probes the database with a write and a read, because the circuit breaker notices a full
/// disk or a demoted primary only after a record has failed.
/// </summary>
public sealed class JournalHealthCheck(Database database)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>The table that the probe writes to, with one row per node.</summary>
    public static readonly TableDefinition Table = new(ProbeTable, _ =>
        "node varchar(300) NOT NULL PRIMARY KEY, seen_at bigint NOT NULL");

    private const string ProbeTable = "webhook_probe";

    /// <summary>How long a probe result is cached, so that unauthenticated callers cannot put load on the database.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long the probe retries: enough to replace a closed idle connection. Longer outages are reported as failures.
    /// </summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task<string?>? _latest;
    private long _startedAt;

    /// <summary>Records the outcome of a repair, which writes records without the journal actor.</summary>
    public static void RecordRepair(ActorSystem system, Exception? failure)
    {
        if (failure is null || DatabaseFault.IsDiskFull(failure))
        {
            InFlightWrites.Get(system).RecordOutcome(failure);
        }
    }

    /// <summary>Reports healthy if records can be written. Failure descriptions contain no connection details.</summary>
    public async Task<HealthCheckResult> CheckAsync(ActorSystem system, CancellationToken cancellationToken)
    {
        var plugin = await Akka.Persistence.Persistence.Instance.Apply(system)
            .CheckJournalHealthAsync(SqlPersistence.JournalConfigPath, cancellationToken)
            .WaitAsync(Timeout, cancellationToken);
        var error = InFlightWrites.Get(system).PersistentFailure is { } failure
            ? $"Journal writes are failing: {database.Describe(failure)}."
            : await GetProbeErrorAsync(((ExtendedActorSystem)system).Provider.DefaultAddress, cancellationToken);
        if (plugin.Status != PersistenceHealthStatus.Healthy)
        {
            // The breaker does not know the cause, such as a refused login, so any other error says more.
            error ??= "The journal's circuit breaker has tripped.";
        }

        return error is null ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(error);
    }

    private async Task<string?> GetProbeErrorAsync(Address node, CancellationToken cancellationToken)
    {
        try
        {
            return await GetOrStartProbe($"{node.Host}:{node.Port}").WaitAsync(Timeout, cancellationToken);
        }
        catch (TimeoutException e)
        {
            return $"The database read/write check failed after {Timeout.TotalSeconds:0.#} s: {database.Describe(e)}.";
        }
    }

    /// <summary>Returns the running or cached probe, or starts a new one. Probes never pile up on a hung database.</summary>
    private Task<string?> GetOrStartProbe(string node)
    {
        lock (_lock)
        {
            if (_latest is null || (_latest.IsCompleted && Environment.TickCount64 - _startedAt >= CacheTime.TotalMilliseconds))
            {
                _startedAt = Environment.TickCount64;
                _latest = Task.Run(() => ProbeAsync(node));
            }

            return _latest;
        }
    }

    private async Task<string?> ProbeAsync(string node)
    {
        try
        {
            return await CanReadOwnWriteAsync(node)
                ? null
                : "Reads return stale data, so a proxy is routing them to a replica. Route all of this user's "
                    + "statements to the primary (Pgpool-II: load_balance_mode = off; MaxScale: readconnroute).";
        }
        catch (Exception e)
        {
            if (DatabaseFault.IsSchemaError(e))
            {
                // Not cached, because a starting node may be about to create the table.
                lock (_lock)
                {
                    _latest = null;
                }
            }

            return $"The database read/write check failed: {database.Describe(e)}.";
        }
    }

    private async Task<bool> CanReadOwnWriteAsync(string node)
    {
        await database.EnsureAsync(Table);
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await database
            .WriteAsync(connection => connection.InsertOrReplaceAsync(new ProbeRow { Node = node, SeenAt = now }), RetryTimeout);
        var seen = await database
            .ReadAsync(
                async connection =>
                {
                    // Order by the key, so that the query is fast regardless of the journal's size.
                    _ = await connection.GetTable<JournalRecord>().OrderBy(r => r.PersistenceId).ThenBy(r => r.SequenceNumber)
                        .Select(r => r.SequenceNumber).FirstOrDefaultAsync();
                    return await connection.GetTable<ProbeRow>().Where(r => r.Node == node).Select(r => r.SeenAt)
                        .FirstOrDefaultAsync();
                },
                RetryTimeout);
        return seen >= now;
    }

    [Table(ProbeTable)]
    private sealed class ProbeRow
    {
        [Column("node"), PrimaryKey, NotNull]
        public string Node { get; set; } = "";

        [Column("seen_at")]
        public long SeenAt { get; set; }
    }
}
