using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cli;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Sweeps;
using Webhook.Domain.Verification;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Implements <c>database copy</c>.</summary>
internal sealed class DatabaseCopy(WebhookOptions options, CopySource source) : IDatabaseCopy
{
    public static readonly string[] LeftOut =
    [
        // Nodes never tag records.
        "tags",
        // The keys come from the key folder.
        DatabaseKeyRepository.Name,
        // These describe the old node and its database.
        MemberTable.Definition.Name, JournalHealthCheck.Table.Name, DatabaseEpoch.Definition.Name,
        // A cache.
        SharedTotals.Definition.Name,
    ];

    public static readonly TableDefinition[] Copied =
    [
        .. TableCopy.JournalTables.ExceptBy(LeftOut, table => table.Name),
        SubscriptionListTable.Definition, RejectionTable.Definition, RejectionCounts.Definition, HashKeys.Definition,
        SweepTable.Definition, CheckpointTable.Definition, LinkRevocations.Definition, AuditTable.Definition,
        CustomerOutageTable.Definition, ContactTable.Definition, SignOutTable.Definition, ReplayTable.Definition,
    ];

    public IDatabaseVerifier Verifier { get; } = Node.CreateVerifier(options, source.Folder);

    /// <inheritdoc cref="INodeHost.CreateCopy"/>
    public static IDatabaseCopy Create(string[] settings, string file)
    {
        var options = Node.ReadCommandOptions(settings, Node.IgnoreNetwork, leavesSqlite: true);
        if (DatabaseEngine.Get(options.Persistence.Provider).IsEmbedded)
        {
            throw new InvalidSettingsException(
                "The target must be PostgreSQL or MySQL. Set Webhook:Persistence:Provider and ConnectionString, and run this "
                    + "command in the folder with those settings, such as /etc/webhook.");
        }

        return new DatabaseCopy(options, new CopySource(file));
    }

    public async Task<CopyResult> RunAsync(Action<CopyProgress> onProgress, Func<Task> verify, CancellationToken cancellation)
    {
        await source.CheckAsync(LeftOut.Concat(Copied.Select(table => table.Name)), cancellation);
        var keys = source.ReadKeys(options.Secrets);
        await CommitDurability.RequireAsync(options.Persistence, cancellation);
        var target = Database.Open(options.Persistence.Provider, ConnectionStrings.Resolve(options.Persistence));
        var marker = new CopyMarker(target);
        if (!await marker.TrySetAsync(await IsTargetEmptyAsync(cancellation), cancellation))
        {
            throw new InvalidDataException(
                "The target is not empty: a node has used it, or an earlier copy has finished. Check "
                    + "Webhook:Persistence:ConnectionString, or create a new database. Nothing was changed.");
        }

        using var schema = new SchemaCreationService(target, NullLogger<SchemaCreationService>.Instance);
        await DatabaseSchema.RetryAsync(target, () => schema.CreateAsync(cancellation), cancellation);
        await CopyTablesAsync(target, marker, onProgress, cancellation);
        await verify();
        await source.CheckUnchangedAsync(cancellation);
        await marker.ReplaceWithKeysAsync(keys, cancellation);
        return new CopyResult(keys.Exists(key => StoredKeys.IsUnencrypted(KeyReader.TryParse(key.Xml)!)), source.HasMembers);
    }

    /// <summary>Ignores the encryption keys, and the sweeps' rows, which <c>database migrate</c> creates.</summary>
    public static async Task<bool> IsEmptyAsync(ReadOnlyDatabase database, CancellationToken cancellation)
    {
        foreach (var table in Copied.Except([SweepTable.Definition]).Append(MemberTable.Definition))
        {
            if (await database.HasTableAsync(table.Name, cancellation)
                && await CountAsync(database, $"(SELECT 1 FROM {table.Name} LIMIT 1) t", cancellation) > 0)
            {
                return false;
            }
        }

        return true;
    }

    private static ValueTask<long> CountAsync(ReadOnlyDatabase database, string rows, CancellationToken cancellation) =>
        database.QueryAsync($"SELECT COUNT(*) FROM {rows}", [], row => row.GetInt64(0), cancellation).SingleAsync(cancellation);

    private async Task<bool> IsTargetEmptyAsync(CancellationToken cancellation)
    {
        await using var target = Node.OpenReadOnly(options.Persistence);
        await target.OpenAsync(cancellation);
        return await IsEmptyAsync(target, cancellation);
    }

    private async Task CopyTablesAsync(
        Database target, CopyMarker marker, Action<CopyProgress> onProgress, CancellationToken cancellation)
    {
        await using var reader = source.Connect();
        await reader.OpenAsync(cancellation);
        var copy = new TableCopy(reader, target, connection => marker.HoldAsync(connection, cancellation));
        var counts = new Dictionary<string, long>();
        foreach (var table in Copied)
        {
            // old data: 0.21
            // 0.21.0 has no table of replays, and older versions have no table of sign-outs either.
            if ((table == SignOutTable.Definition || table == ReplayTable.Definition)
                && !await reader.HasTableAsync(table.Name, cancellation))
            {
                continue;
            }

            // The rows are read through an index, so a corrupt index must not supply the count too.
            var total = await CountAsync(reader, $"{table.Name} NOT INDEXED", cancellation);
            await copy.ReplaceAsync(table, rows => onProgress(new CopyProgress(table.Name, rows, total)), cancellation);
            await source.CheckUnchangedAsync(cancellation);
            counts[table.Name] = total;
        }

        await using var result = Node.OpenReadOnly(options.Persistence);
        await result.OpenAsync(cancellation);
        foreach (var (table, expected) in counts)
        {
            var actual = await CountAsync(result, table, cancellation);
            if (actual != expected)
            {
                throw new InvalidDataException($"{table} has {expected} rows in the source, but {actual} in the target.");
            }
        }
    }
}
