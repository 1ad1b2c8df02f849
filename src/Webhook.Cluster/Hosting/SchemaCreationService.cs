using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Sweeps;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// Creates the database tables before the actors start. If the database is unavailable, keeps retrying in the background.
/// </summary>
internal sealed partial class SchemaCreationService(Database database, ILogger<SchemaCreationService> log)
    : BackgroundService,
        ITableCreator
{
    /// <summary>
    /// The tables besides the journal's. The key ring creates its own table, which SQLite nodes normally don't need.
    /// </summary>
    private static readonly TableDefinition[] Tables =
    [
        SubscriptionListTable.Definition,
        SharedTotals.Definition,
        RejectionTable.Definition,
        RejectionCounts.Definition,
        HashKeys.Definition,
        MemberTable.Definition,
        SweepTable.Definition,
        DatabaseEpoch.Definition,
        CheckpointTable.Definition,
        LinkRevocations.Definition,
        SignOutTable.Definition,
        AuditTable.Definition,
        ReplayTable.Definition,
        CustomerOutageTable.Definition,
        ContactTable.Definition,
        JournalHealthCheck.Table,
    ];

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>How long startup waits for the tables before continuing without them.</summary>
    private static readonly TimeSpan StartupTimeout = TimeSpan.FromSeconds(10);

    private volatile bool _isCreating = true;

    /// <summary>Whether the node is still creating its tables, so that a missing table needs no operator.</summary>
    public bool IsCreating => _isCreating;

    /// <summary>All tables besides the journal's that any node may have.</summary>
    internal static IEnumerable<TableDefinition> AllTables => Tables.Append(DatabaseKeyRepository.Table);

    /// <inheritdoc />
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await base.StartAsync(cancellationToken);
        await Task.WhenAny(ExecuteTask!, Task.Delay(StartupTimeout, cancellationToken));
    }

    /// <inheritdoc />
    public async Task CreateAsync(CancellationToken cancellationToken)
    {
        await CreateAsync(database, cancellationToken);
        if (!database.Engine.IsEmbedded)
        {
            await database.EnsureAsync(DatabaseKeyRepository.Table, cancellationToken);
        }

        if (await SchemaCheck.FindProblemsAsync(database, TablesOf(database), cancellationToken) is { Count: > 0 } problems)
        {
            throw new InvalidDataException(
                $"A migration cannot repair this database: {string.Join("; ", problems)}. Restore a complete backup, or "
                    + "repeat an interrupted move.");
        }
    }

    /// <summary>All tables besides the journal's that a node on <paramref name="database"/> needs.</summary>
    internal static IEnumerable<TableDefinition> TablesOf(Database database) => database.Engine.IsEmbedded ? Tables : AllTables;

    /// <summary>Creates any missing tables.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable, or the user lacks permission.</exception>
    internal static async Task CreateAsync(Database database, CancellationToken cancellationToken)
    {
        // old data: 0.3
        // Version 0.3.0 did not overwrite deleted data. Its files are recognized by the absence of the sweep table.
        await database.Engine.VacuumIfMissingAsync(database, SweepTable.Name, cancellationToken);
        await DatabaseSchema.CreateAsync(database, Tables, cancellationToken);
    }

    /// <inheritdoc />
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                await CreateAsync(database, stoppingToken);
                _isCreating = false;
                return;
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                LogFailure(database.Describe(e), RetryDelay.TotalSeconds);
                // Another try cannot get the privileges that this one lacked.
                _isCreating = !DatabaseFault.IsSchemaError(e);
                await Task.Delay(RetryDelay, stoppingToken);
            }
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Failed to check or create the database tables: {Fault}. Retrying in {Seconds} s"
    )]
    private partial void LogFailure(string fault, double seconds);
}
