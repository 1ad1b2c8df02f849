using System.Data.Common;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Security.Encryption;
using Webhook.Persistence;
using static Webhook.Cluster.Security.Encryption.DatabaseKeyRepository;

namespace Webhook.Cluster.Hosting;

/// <summary>The SQLite file and the key folder that <c>database copy</c> reads.</summary>
internal sealed class CopySource(string file)
{
    /// <summary>The result changes with each heartbeat, bootstrap, journal record and audited change.</summary>
    private const string ActivityQuery = """
        SELECT json_array((SELECT SUM(seen_at) FROM webhook_members), (SELECT epoch FROM webhook_epoch),
          (SELECT MAX(ordering) FROM journal), (SELECT MAX(id) FROM webhook_audit))
        """;

    private List<string> _activity = [];

    /// <summary>Whether the file lists a member, which a graceful shutdown would have deleted.</summary>
    public bool HasMembers { get; private set; }

    public string Folder => Path.GetDirectoryName(file) ?? file;

    public ReadOnlyDatabase Connect() =>
        new(DatabaseProvider.Sqlite, new DbConnectionStringBuilder { ["Data Source"] = file }.ConnectionString);

    /// <summary>Throws unless the file is the database of a stopped node, in a version that this program can copy.</summary>
    public async Task CheckAsync(IEnumerable<string> knownTables, CancellationToken cancellation)
    {
        var tables = await QueryAsync("SELECT name FROM sqlite_master WHERE type = 'table'", cancellation);
        if (!tables.Contains("journal"))
        {
            throw new InvalidDataException($"{file} is not a node's database, or its -wal file is missing.");
        }

        // old data: 0.8
        var columns = await QueryAsync("SELECT name FROM pragma_table_info('webhook_subscriptions')", cancellation);
        if (!columns.Contains("facts_sequence"))
        {
            throw new InvalidDataException($"{file} is from a version before 0.9.0. Upgrade its node first, then stop it.");
        }

        if (tables.Except(knownTables).FirstOrDefault(name => name.StartsWith("webhook_", StringComparison.Ordinal)) is { } table)
        {
            throw new InvalidDataException($"{file} has the unknown table {table}. Copy it with the version that created it.");
        }

        _activity = await QueryAsync(ActivityQuery, cancellation);
        HasMembers = await QueryAsync("SELECT address FROM webhook_members", cancellation) is not [];
        var wal = $"{File.ResolveLinkTarget(file, returnFinalTarget: true)?.FullName ?? file}-wal";
        if (HasMembers && !File.Exists(wal))
        {
            throw new InvalidDataException(
                $"The source shows no graceful shutdown, and {wal} is missing, so the latest events could be lost. Copy that "
                    + "file from the node's data folder. If the node has none, or this is a backup, create it as an empty file.");
        }

        if (HasMembers)
        {
            // A crashed node leaves its row too, so wait for a heartbeat.
            await Task.Delay(LiveHeartbeats.Validity, cancellation);
            await CheckUnchangedAsync(cancellation);
        }
    }

    /// <summary>Throws if a node has used the file since <see cref="CheckAsync"/>.</summary>
    public async Task CheckUnchangedAsync(CancellationToken cancellation)
    {
        if (!_activity.SequenceEqual(await QueryAsync(ActivityQuery, cancellation)))
        {
            throw new InvalidDataException($"A node is using {file}. Stop the node, and keep it from restarting.");
        }
    }

    /// <summary>Throws unless a node with <paramref name="secrets"/> can read every key. Encrypts them if it can.</summary>
    public List<KeyRecord> ReadKeys(SecretsOptions secrets)
    {
        var folder = Path.Combine(Folder, KeyRing.FolderName);
        if (!Directory.Exists(folder) || Directory.GetFiles(folder, "*.xml") is not [_, ..] paths)
        {
            throw new InvalidDataException($"{folder} has no encryption keys. Put the node's keys folder next to its database.");
        }

        return [.. paths.Select(path => ReadKey(path, secrets))];
    }

    private static KeyRecord ReadKey(string path, SecretsOptions secrets)
    {
        var xml = File.ReadAllText(path);
        if (new KeyReader(secrets).Read([xml]).Unreadable.Count > 0)
        {
            throw new InvalidDataException(
                $"The key {path} is corrupt, or needs a certificate that is not configured. Restore the file, or add the old "
                    + "node's certificate to Webhook:Secrets. If the key is lost for good, move the file out of its folder.");
        }

        var key = KeyEncryption.TryEncrypt(xml, secrets) ?? KeyReader.TryParse(xml)!;
        return KeyRecord.Create(Path.GetFileNameWithoutExtension(path), key);
    }

    /// <summary>Uses a new connection, because one that found the file unused never sees later writes.</summary>
    private async Task<List<string>> QueryAsync(string sql, CancellationToken cancellation)
    {
        await using var database = Connect();
        await database.OpenAsync(cancellation);
        return await database.QueryAsync(sql, [], row => row.GetString(0), cancellation).ToListAsync(cancellation);
    }
}
