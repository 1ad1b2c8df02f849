using System.Data.Common;
using Webhook.Cli;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security.Encryption;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>
/// Creates a new cluster's certificates, first encryption key and settings. Each step keeps what an interrupted run has left.
/// The settings come last, because they mark the job as done.
/// </summary>
/// <param name="folder">Gets the files that every node needs.</param>
/// <param name="privateFolder">Gets the CA and all certificates.</param>
/// <param name="persistence">The cluster's database.</param>
/// <param name="output">Gets warnings and the API keys.</param>
internal sealed class ClusterCreation(string folder, string privateFolder, PersistenceOptions persistence, TextWriter output)
{
    public const string ExistingDataAdvice = "see \"Use a database that already has data\" in docs/production.md.";

    private static readonly string[] Certificates = ["node", "sender", "secrets"];
    private static readonly string[] NodeFiles = ["authority.pem", "node.pfx", "secrets.pfx"];

    private readonly DatabaseEngine _engine = DatabaseEngine.Get(persistence.Provider);
    private readonly string _connectionString = ConnectionStrings.Resolve(persistence);

    public int KeyBits { get; init; } = CertificateAuthority.DefaultKeyBits;

    private string Location => _engine.DescribeLocation(_connectionString);

    public async Task RunAsync(string[] seedNodes)
    {
        CheckExistingCertificates();
        await CheckDatabaseAsync();
        WriteWarnings(seedNodes);
        CreateCertificates();
        await ClaimDatabaseAsync();
        CopyNodeFiles();
        FirstSettings.Write(folder, FirstSettings.ForCluster(folder, seedNodes, persistence), output);
        // After the settings, because an operator who accepts the risk says so there.
        await CommitDurability.RequireAsync(persistence, CancellationToken.None);
    }

    /// <summary>Only this machine's secrets certificate can decrypt a key that this machine wrote.</summary>
    private static bool HasForeignKey(StoredKeys keys) => keys.Unreadable.Count > 0 || keys.Usable.Any(StoredKeys.IsUnencrypted);

    private void CheckExistingCertificates()
    {
        if (CertificateCommands.HasCertificatesWithoutCa(privateFolder))
        {
            throw new InvalidSettingsException(
                $"{privateFolder} has certificates, but not their CA's private key. Put authority.pfx back, or move the folder "
                    + "away.");
        }

        foreach (var name in NodeFiles.Where(name => File.Exists(Path.Combine(folder, name))))
        {
            var copy = Path.Combine(folder, name);
            var original = Path.Combine(privateFolder, name);
            if (!File.Exists(original) || !File.ReadAllBytes(original).SequenceEqual(File.ReadAllBytes(copy)))
            {
                throw new InvalidSettingsException(
                    $"{copy} already exists, and --cluster never replaces a certificate. To join that certificate's cluster, "
                        + "copy its settings too, and run the script without --cluster. Otherwise move the file away.");
            }
        }
    }

    private async Task CheckDatabaseAsync()
    {
        await using var database = Node.OpenReadOnly(persistence);
        try
        {
            await database.OpenAsync(CancellationToken.None);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A driver that reaches the other kind of server can fail with any exception, but gets no SQLSTATE.
            var hint = e is DbException { SqlState: not null } ? "" : ClusterInput.ProviderHint(persistence);
            throw new InvalidSettingsException(
                $"Cannot connect to the {Location}: {DatabaseFault.Describe(e)}.{hint}", ClusterInput.Forms);
        }

        using var keys = new ReadOnlyKeyRing(FindSecrets(), dataFolder: null, database);
        if (HasForeignKey(await keys.ReadAsync(CancellationToken.None))
            || !await DatabaseCopy.IsEmptyAsync(database, CancellationToken.None))
        {
            throw InUse();
        }
    }

    private void WriteWarnings(string[] seedNodes)
    {
        var path = Path.Combine(folder, SettingsFiles.Name);
        if (seedNodes.Length > 1 && ClusterInput.IsLocal(persistence))
        {
            output.WriteLine(
                "Warning: The connection string names localhost, so each node will look for the database on its own machine. "
                    + $"Unless each node has a proxy there, put the server's host name in {path}, and run this script again.");
        }

        if (_engine.FindUnverifiedHosts(_connectionString) is var (_, fix))
        {
            output.WriteLine(
                $"Warning: The connection string does not verify the database's certificate. Add {fix} to it in {path}, and "
                    + "run this script again.");
        }
    }

    private void CreateCertificates()
    {
        DurableFiles.CreateFolder(privateFolder, ownerOnly: true);
        using var authority = CertificateAuthority.Open(privateFolder, keyBits: KeyBits);
        foreach (var name in Certificates.Where(name => !File.Exists(CertificateAuthority.PathOf(privateFolder, name))))
        {
            authority.Issue(name);
        }
    }

    /// <summary>Reading the key ring creates its first key under the schema lock, so only one machine can succeed.</summary>
    private Task ClaimDatabaseAsync()
    {
        var database = Database.Open(persistence.Provider, _connectionString);
        var keys = new KeyRing(FindSecrets(), dataFolder: null, database);
        return DatabaseSchema.RetryAsync(
            database, () => HasForeignKey(keys.Read()) ? throw InUse() : Task.CompletedTask, CancellationToken.None);
    }

    private void CopyNodeFiles()
    {
        DurableFiles.CreateFolder(folder, ownerOnly: true);
        foreach (var name in NodeFiles.Where(name => !File.Exists(Path.Combine(folder, name))))
        {
            DurableFiles.Write(Path.Combine(folder, name), File.ReadAllBytes(Path.Combine(privateFolder, name)), ownerOnly: true);
        }
    }

    private SecretsOptions FindSecrets()
    {
        var path = CertificateAuthority.PathOf(privateFolder, "secrets");
        return new SecretsOptions { CertificatePath = File.Exists(path) ? path : null };
    }

    private InvalidSettingsException InUse() => new(
        $"The {Location} is already in use: it has encryption keys, records or members. --cluster needs an empty database.",
        $"  To add this machine to that cluster, copy {folder} from its first node, and run the script without --cluster.",
        $"  To build a new cluster on this data, {ExistingDataAdvice}");
}
