using System.Security.Cryptography;
using System.Text;

namespace Webhook.Cluster.Security;

/// <summary>The configured API keys, stored as SHA-256 hashes.</summary>
public sealed class ApiKeyRing
{
    private readonly (byte[] Hash, KnownKey Key)[] _keys;

    /// <summary>Creates the ring from <paramref name="keys"/>, which must already be validated.</summary>
    public ApiKeyRing(IEnumerable<ApiKeyOptions> keys) =>
        _keys = [.. keys.Select(k => (ComputeHash(k), new KnownKey(k.Name, k.Role!.Value, ComputeFingerprint(ComputeHash(k)))))];

    /// <summary>
    /// Whether no API keys are configured. The node then listens on loopback only and treats every caller as an operator.
    /// </summary>
    public bool IsEmpty => _keys.Length == 0;

    /// <summary>Looks up <paramref name="key"/> in constant time. Returns null if the key is unknown.</summary>
    public KnownKey? Find(string key)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(key));
        KnownKey? found = null;
        foreach (var candidate in _keys)
        {
            if (CryptographicOperations.FixedTimeEquals(candidate.Hash, hash))
            {
                found = candidate.Key;
            }
        }

        return found;
    }

    /// <summary>
    /// Returns the current configuration of the key with <paramref name="fingerprint"/>, or null if the key has been removed.
    /// </summary>
    public KnownKey? FindByFingerprint(string fingerprint) =>
        _keys.Select(k => k.Key).FirstOrDefault(k => k.Fingerprint == fingerprint);

    internal static byte[] ComputeHash(ApiKeyOptions key) =>
        key.KeyHash is { Length: > 0 } hash ? Convert.FromHexString(hash) : SHA256.HashData(Encoding.UTF8.GetBytes(key.Key!));

    private static string ComputeFingerprint(byte[] hash) => Convert.ToHexStringLower(SHA256.HashData(hash));
}

/// <summary>Describes a configured API key without revealing it.</summary>
/// <param name="Name">Identifies the key in logs.</param>
/// <param name="Role">The key's permissions.</param>
/// <param name="Fingerprint">
/// Identifies the key's value, so a rotated key with the same name has a different fingerprint. Neither the key nor its hash can
/// be derived from the fingerprint.
/// </param>
public sealed record KnownKey(string Name, ApiRole Role, string Fingerprint);
