using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Options;
using Webhook.Persistence;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// The Data Protection keys that encrypt secrets. They are stored next to the SQLite file, or in the shared database. Keys rotate
/// automatically every 90 days. Old keys are never deleted, because secrets can stay in the journal for years.
/// </summary>
public sealed class KeyRing : IXmlRepository
{
    /// <summary>The name of the key folder next to the SQLite file.</summary>
    public const string FolderName = "keys";

    /// <summary>
    /// The Data Protection application name. It must never change, because decryption depends on it, and the default is the
    /// installation path.
    /// </summary>
    private const string ApplicationName = "Webhook.Actors";

    private readonly SecretsOptions _options;
    private readonly KeyReader _reader;
    private readonly Database _database;

    /// <summary>Shared by all Data Protection providers, so it can restore a lost key that any of them has read.</summary>
    private readonly IKeyStore _store;

    /// <summary>Spares a locked-out node from searching the database at every readiness check.</summary>
    private volatile bool _hasFoundSecrets;

    /// <summary>Reads and writes nothing yet.</summary>
    /// <param name="options">The certificate that protects the keys.</param>
    /// <param name="dataFolder">The folder of the SQLite file; null for a database server.</param>
    /// <param name="database">Has the secrets, and also the keys if <paramref name="dataFolder"/> is null.</param>
    public KeyRing(SecretsOptions options, string? dataFolder, Database database)
    {
        _options = options;
        _reader = new KeyReader(options);
        _database = database;
        Folder = dataFolder is null ? null : Path.Combine(dataFolder, FolderName);
        _store = Folder is null ? new DatabaseKeyRepository(database, NewKeyIfNeeded) : new KeyFolder(Folder);
    }

    /// <summary>Whether a certificate protects the keys.</summary>
    internal bool IsProtected => _options.IsProtected;

    /// <summary>The key folder; null if the keys are in the database.</summary>
    internal string? Folder { get; }

    /// <summary>Creates a provider that reads the keys on first use.</summary>
    public IDataProtectionProvider Load(ILoggerFactory logs) => Services(logs).GetRequiredService<IDataProtectionProvider>();

    /// <summary>Returns the usable keys. Throws if the node is locked out, or Data Protection would create a key.</summary>
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        var keys = Read();
        return keys.LockOut is { } problem ? throw new CryptographicException(problem) : keys.Usable;
    }

    /// <inheritdoc />
    public void StoreElement(XElement element, string friendlyName) => _store.Add(friendlyName, element);

    /// <summary>
    /// Builds Data Protection's services for <paramref name="keys"/>. Data Protection decrypts nothing unless it also has an
    /// active key, so automatic key creation must stay on. Such a key exists only in memory.
    /// </summary>
    internal static ServiceProvider ServicesFor(MemoryKeys keys, SecretsOptions options)
    {
        var services = new ServiceCollection();
        AddProtection(services, keys, options);
        return services.BuildServiceProvider();
    }

    internal StoredKeys Read()
    {
        var stored = _store.ReadAll();
        var isMissing = Folder is not null && stored.Count == 0 && HasSecrets();
        return _reader.Read(stored) with { MissingFrom = isMissing ? Folder : null };
    }

    /// <summary>Restores keys that the database has lost.</summary>
    internal void RestoreLostKeys()
    {
        if (Folder is null)
        {
            _store.ReadAll();
        }
    }

    /// <summary>Adds a key even if no existing key is readable.</summary>
    internal void AddKey()
    {
        var (name, key) = NewKey();
        _store.Add(name, key);
    }

    /// <summary>Encrypts the keys that were created without a certificate, and returns their number.</summary>
    internal int EncryptKeys() => _store.Replace(xml => KeyEncryption.TryEncrypt(xml, _options));

    /// <summary>
    /// Builds a new service provider on each call, because Data Protection caches the key ring for a day and callers need the
    /// current keys.
    /// </summary>
    internal ServiceProvider Services(ILoggerFactory logs)
    {
        var services = new ServiceCollection();
        services.AddSingleton(logs);
        AddProtection(services, this, _options);
        return services.BuildServiceProvider();
    }

    /// <summary>Registers Data Protection with this key ring. Dashboard cookies, drafts and portal links also use it.</summary>
    internal void AddTo(IServiceCollection services)
    {
        // A folder that cannot be created fails the startup. A missing folder that has to be restored is not created, because
        // "cp" would put the restored folder inside it.
        if (_store is KeyFolder folder && !Directory.Exists(Folder) && !HasSecrets())
        {
            folder.Create();
        }

        AddProtection(services, this, _options);
    }

    private static void AddProtection(IServiceCollection services, IXmlRepository keys, SecretsOptions options)
    {
        var protection = services.AddDataProtection().SetApplicationName(ApplicationName);
        services.Configure<KeyManagementOptions>(management => management.XmlRepository = keys);
        if (options.Certificates is [var newest, ..] all)
        {
            protection.ProtectKeysWithCertificate(newest).UnprotectKeysWithAnyCertificate(all);
        }
    }

    private bool HasSecrets()
    {
        if (!_hasFoundSecrets && SecretSearch.HasAny(_database))
        {
            _hasFoundSecrets = true;
        }

        return _hasFoundSecrets;
    }

    private (string Name, XElement Key)? NewKeyIfNeeded(IReadOnlyList<string> stored) =>
        _reader.Read(stored) is { IsLockedOut: false } keys && !keys.HasActiveKey(DateTimeOffset.UtcNow) ? NewKey() : null;

    /// <summary>Creates a key in its stored form. Data Protection cannot create a key without storing it somewhere.</summary>
    private (string Name, XElement Key) NewKey()
    {
        var capture = new MemoryKeys();
        using var provider = ServicesFor(capture, _options);
        var now = DateTimeOffset.UtcNow;
        var key = provider.GetRequiredService<IKeyManager>()
            .CreateNewKey(now, now + provider.GetRequiredService<IOptions<KeyManagementOptions>>().Value.NewKeyLifetime);
        return ($"key-{key.KeyId:D}", capture.GetAllElements().Single());
    }
}
