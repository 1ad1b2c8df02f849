using System.Security.Cryptography;
using Akka.Actor;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// Checks that the tables exist, the encryption keys are readable, and a new database's server syncs its commits. Until then, the
/// node is not ready, and does not join a cluster, which would give it shards. A member that fails a check keeps its shards, and
/// with them its queued events.
/// </summary>
/// <remarks>While the database is unavailable, each check keeps its last result.</remarks>
internal sealed partial class Prerequisites(
    Database database, KeyRing keys, SecretVault vault, JournalHealthCheck journal, JoinStatus join,
    SchemaCreationService creation, WebhookOptions options, TimeProvider clock, ILogger<Prerequisites> log) : BackgroundService
{
    private const string FolderProblem =
        "The encryption keys cannot be used. Give the node's user read and write access to the keys folder next to the database.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    // Null until the first check has finished.
    private volatile Result? _schema;
    private volatile Result? _keys;
    private volatile string? _lostCommits;
    private string _unreadable = "";

    /// <summary>The problem and its fix; null if none is known.</summary>
    public string? Problem => _schema?.Problem ?? _keys?.Problem;

    public HealthCheckResult SchemaHealth => ToHealth(_schema, "The tables have not been created or checked yet.");

    public HealthCheckResult KeysHealth => ToHealth(_keys, "The encryption keys have not been checked yet.");

    public HealthCheckResult DurabilityHealth =>
        _lostCommits is { } problem ? HealthCheckResult.Degraded(problem) : HealthCheckResult.Healthy();

    private bool AreMet => _schema is { Problem: null } && _keys is { Problem: null };

    /// <summary>Reports healthy if the prerequisites are met and the database is writable.</summary>
    public async Task<HealthCheckResult> CheckBeforeJoinAsync(ActorSystem system, CancellationToken cancellationToken)
    {
        if (Problem is not null || creation.IsCreating)
        {
            return HealthCheckResult.Unhealthy();
        }

        var result = await journal.CheckAsync(system, cancellationToken);
        return result.Status == HealthStatus.Healthy && !AreMet ? HealthCheckResult.Unhealthy() : result;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            // Reading the keys creates their table, so that check comes first.
            _keys = await Task.Run(CheckKeys, stoppingToken).WaitAsync(stoppingToken) ?? _keys;
            _schema = await CheckSchemaAsync(stoppingToken) ?? _schema;
            join.Blocker = Problem;
            await Task.Delay(AreMet ? Interval : RetryInterval, clock, stoppingToken);
        }
    }

    private static HealthCheckResult ToHealth(Result? result, string notChecked) =>
        result is { Problem: null } ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(result?.Problem ?? notChecked);

    private async Task<Result?> CheckSchemaAsync(CancellationToken stopping)
    {
        if (creation.IsCreating)
        {
            return null;
        }

        try
        {
            var problems = await SchemaCheck.FindProblemsAsync(database, SchemaCreationService.TablesOf(database), stopping);
            if (problems.Count > 0)
            {
                return new Result(
                    $"The database is not usable: {string.Join("; ", problems)}. Run \"webhook database migrate\" as the user "
                        + "that owns the tables. If a restore or a move was interrupted, repeat it instead.");
            }

            return await CheckDurabilityAsync(stopping);
        }
        catch (Exception e)
        {
            stopping.ThrowIfCancellationRequested();
            LogNotChecked("tables", database.Describe(e));
            return null;
        }
    }

    /// <summary>A cluster that is in use must be able to restart, so there the risk only degrades the node.</summary>
    private async Task<Result> CheckDurabilityAsync(CancellationToken stopping)
    {
        var problem = await CommitDurability.FindProblemAsync(options.Persistence, database.FindDurabilityRiskAsync, stopping);
        if (problem is not null && !await CommitDurability.IsInUseAsync(database, stopping))
        {
            return new Result(problem);
        }

        _lostCommits = problem;
        return new Result(null);
    }

    private Result? CheckKeys()
    {
        try
        {
            var stored = keys.Read();
            if (stored.LockOut is { } problem)
            {
                return new Result(problem);
            }

            var unreadable = string.Join(", ", stored.Unreadable.Order(StringComparer.Ordinal));
            if (unreadable != _unreadable && unreadable.Length > 0)
            {
                LogUnreadable(unreadable);
            }

            _unreadable = unreadable;
            // Data Protection decrypts nothing until it has a key for encryption, which it may have to create.
            vault.Encrypt(new Secret("check"));
            return new Result(null);
        }
        catch (UnfinishedCopyException e)
        {
            return new Result(e.Message);
        }
        catch (Exception e) when (keys.Folder is not null && e is CryptographicException or UnauthorizedAccessException)
        {
            return new Result(FolderProblem);
        }
        catch (Exception e)
        {
            LogNotChecked("encryption keys", database.Describe(e));
            return null;
        }
    }

    [LoggerMessage(LogLevel.Debug, "Failed to check the {Subject}; will retry: {Fault}")]
    private partial void LogNotChecked(string subject, string fault);

    [LoggerMessage(
        LogLevel.Warning,
        "Some encryption keys cannot be read: {Keys}. Deliveries that need them will fail; \"database verify\" names the "
            + "subscriptions. Check Webhook:Secrets:CertificatePath and Webhook:Secrets:Previous"
    )]
    private partial void LogUnreadable(string keys);

    private sealed record Result(string? Problem);
}
