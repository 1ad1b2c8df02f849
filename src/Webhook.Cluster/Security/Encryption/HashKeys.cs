using System.Security.Cryptography;
using System.Text;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Mapping;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// The keys for hashing learners' email addresses and ids. They are stored encrypted, like secrets, so all nodes share them and
/// they outlive the rotation of encryption keys. There is more than one if nodes create the first at the same time, or if an
/// encryption key was lost. Keys are read on each use, because a failover can lose one.
/// </summary>
public sealed class HashKeys(Database database, SecretVault vault)
{
    public const string Name = "webhook_hash_keys";

    public static readonly TableDefinition Definition = new(
        Name, engine => $"id varchar({HashKey.IdLength}) NOT NULL PRIMARY KEY, secret {engine.LongTextType} NOT NULL");

    /// <summary>Returns the keys that this node can decrypt.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    internal async Task<List<HashKey>> ReadAsync(CancellationToken cancellation)
    {
        await database.EnsureAsync(Definition, cancellation);
        var rows = await database.ReadAsync(
            connection => connection.GetTable<HashKeyRecord>().OrderBy(r => r.Id).ToListAsync(cancellation), cancellation);
        return [.. rows.Select(Decrypt).OfType<HashKey>()];
    }

    /// <summary>Returns the key for new hashes, creating it if necessary. Returns null if encryption is unavailable.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    internal async Task<HashKey?> GetOrCreateAsync(CancellationToken cancellation)
    {
        if (await ReadAsync(cancellation) is [var first, ..])
        {
            return first;
        }

        var key = new HashKey(RandomNumberGenerator.GetHexString(HashKey.IdLength), RandomNumberGenerator.GetBytes(32));
        HashKeyRecord record;
        try
        {
            record = new() { Id = key.Id, Secret = vault.Encrypt(new Secret(Convert.ToBase64String(key.Bytes))).Value };
        }
        catch (CryptographicException)
        {
            return null;
        }

        await database.WriteAsync(connection => connection.InsertOrReplaceAsync(record, token: cancellation), cancellation);
        return key;
    }

    private HashKey? Decrypt(HashKeyRecord row)
    {
        try
        {
            return new HashKey(row.Id, Convert.FromBase64String(vault.Decrypt(new(row.Secret) { IsEncrypted = true }).Value));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    [Table(Name)]
    private sealed class HashKeyRecord
    {
        [Column("id"), PrimaryKey, NotNull]
        public string Id { get; set; } = "";

        [Column("secret"), NotNull]
        public string Secret { get; set; } = "";
    }
}

/// <summary>Ignores the case of an address. For its spellings, see <see cref="LearnerKey.ListSpellings"/>.</summary>
internal sealed record HashKey(string Id, byte[] Bytes)
{
    public const int IdLength = 16;

    /// <summary>The length of a hash, which is the first half of an HMAC-SHA256 in hexadecimal.</summary>
    public const int HashLength = 32;

    public string? HashEmail(LearnerKey? learner) => Hash("email", learner?.Email?.ToUpperInvariant());

    public string? HashId(LearnerKey? learner) => Hash("id", learner?.Id);

    private string? Hash(string field, string? value) =>
        string.IsNullOrEmpty(value)
            ? null
            : Convert.ToHexString(HMACSHA256.HashData(Bytes, Encoding.UTF8.GetBytes($"{field}:{value}")), 0, HashLength / 2);
}
