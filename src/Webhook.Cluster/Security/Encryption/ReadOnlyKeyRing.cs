using System.Buffers.Text;
using System.Security.Cryptography;
using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Webhook.Persistence;
using Secret = Webhook.Domain.Secret;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>Tests whether secrets can be decrypted. Unlike <see cref="KeyRing"/>, it never stores anything.</summary>
/// <param name="options">The certificate that protects the keys.</param>
/// <param name="dataFolder">The folder of the SQLite file; null for a database server.</param>
/// <param name="database">Stores the keys if <paramref name="dataFolder"/> is null.</param>
internal sealed class ReadOnlyKeyRing(SecretsOptions options, string? dataFolder, ReadOnlyDatabase database) : IDisposable
{
    /// <summary>A Data Protection payload starts with a four-byte header, followed by the key id.</summary>
    private static readonly Range KeyIdBytes = 4..20;

    private readonly Dictionary<Guid, (SecretVault? Vault, string? Problem)> _keys = [];
    private readonly List<ServiceProvider> _services = [];

    private string? Folder => dataFolder is null ? null : Path.Combine(dataFolder, KeyRing.FolderName);

    /// <summary>Returns why <paramref name="secret"/> cannot be decrypted, or null if it can.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    /// <exception cref="UnauthorizedAccessException">The key folder may not be read.</exception>
    public async Task<string?> CheckAsync(Secret secret, CancellationToken cancellation)
    {
        const string corrupt = "the stored value is corrupt";
        if (!Base64Url.IsValid(secret.Value, out var length) || length < KeyIdBytes.End.Value)
        {
            return corrupt;
        }

        var id = new Guid(Base64Url.DecodeFromChars(secret.Value).AsSpan(KeyIdBytes));
        if (!_keys.TryGetValue(id, out var key))
        {
            // Each key is loaded on first use, because a running cluster may have just created it.
            key = _keys[id] = await LoadAsync(id, cancellation);
        }

        try
        {
            key.Vault?.Decrypt(secret);
            return key.Problem;
        }
        catch (CryptographicException)
        {
            return corrupt;
        }
    }

    /// <summary>Returns the keys as a node with these settings would see them.</summary>
    public async Task<StoredKeys> ReadAsync(CancellationToken cancellation)
    {
        var stored = await ReadKeysAsync(cancellation);
        var isMissing = Folder is not null && stored.Count == 0 && await SecretSearch.HasAnyAsync(database, cancellation);
        return new KeyReader(options).Read(stored) with { MissingFrom = isMissing ? Folder : null };
    }

    public void Dispose() => _services.ForEach(services => services.Dispose());

    private async Task<(SecretVault? Vault, string? Problem)> LoadAsync(Guid id, CancellationToken cancellation)
    {
        var location = Folder ?? $"the table {DatabaseKeyRepository.Name}";
        try
        {
            var stored = (await ReadKeysAsync(cancellation)).ConvertAll(KeyReader.TryParse);
            var needed = stored.OfType<XElement>().Where(e => e.Name != "key" || (string?)e.Attribute("id") == $"{id}");
            var services = KeyRing.ServicesFor(new MemoryKeys(needed), options);
            _services.Add(services);
            return services.GetRequiredService<IKeyManager>().GetAllKeys().FirstOrDefault(key => key.KeyId == id) switch
            {
                null when stored.Contains(null) => (null, $"a key in {location} is corrupt"),
                null => (null, $"key {id} is missing from {location}"),
                { IsRevoked: true } => (null, $"key {id} was revoked"),
                var key when key.CreateEncryptor() is null => throw new CryptographicException(),
                _ => (new SecretVault(services.GetRequiredService<IDataProtectionProvider>, TimeProvider.System), null),
            };
        }
        catch (CryptographicException)
        {
            return (null, $"key {id} needs a certificate that is not configured in Webhook:Secrets");
        }
        catch (Exception e) when (e is XmlException or FormatException or ArgumentException or InvalidOperationException)
        {
            return (null, $"a key in {location} is corrupt");
        }
    }

    private async Task<List<string>> ReadKeysAsync(CancellationToken cancellation)
    {
        if (Folder is { } folder)
        {
            return Directory.Exists(folder) ? [.. Directory.EnumerateFiles(folder, "*.xml").Select(File.ReadAllText)] : [];
        }

        const string sql = $"SELECT xml FROM {DatabaseKeyRepository.Name}";
        return await database.HasTableAsync(DatabaseKeyRepository.Name, cancellation)
            ? await database.QueryAsync(sql, [], row => row.GetString(0), cancellation).ToListAsync(cancellation)
            : [];
    }
}
