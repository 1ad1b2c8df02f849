using System.Collections.Concurrent;
using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>Decides which of the stored keys this node can use.</summary>
internal sealed class KeyReader(SecretsOptions options)
{
    private readonly ConcurrentDictionary<string, bool> _readable = new(StringComparer.Ordinal);

    /// <summary>Returns null if <paramref name="xml"/> is corrupt.</summary>
    public static XElement? TryParse(string xml)
    {
        try
        {
            return XElement.Parse(xml);
        }
        catch (XmlException)
        {
            return null;
        }
    }

    /// <exception cref="UnfinishedCopyException">The keys have not been copied yet.</exception>
    public StoredKeys Read(IEnumerable<string> stored)
    {
        var (usable, unreadable) = (new List<XElement>(), new List<string>());
        foreach (var xml in stored)
        {
            if (xml.StartsWith(CopyMarker.Prefix, StringComparison.Ordinal))
            {
                throw new UnfinishedCopyException();
            }

            var element = TryParse(xml);
            if (element?.Name == "revocation")
            {
                usable.Add(element);
            }
            else if (element is not null && (_readable.ContainsKey(xml) || CanDecrypt(element)))
            {
                _readable[xml] = true;
                usable.Add(options.IsProtected && StoredKeys.IsUnencrypted(element) ? Expire(element) : element);
            }
            else
            {
                unreadable.Add(Guid.TryParse((string?)element?.Attribute("id"), out var id) ? $"{id}" : "a corrupt key");
            }
        }

        return new StoredKeys(usable, unreadable);
    }

    /// <summary>Makes a key look long expired. Data Protection still decrypts with such a key, but never encrypts.</summary>
    private static XElement Expire(XElement key)
    {
        key.SetElementValue("activationDate", DateTimeOffset.UnixEpoch);
        key.SetElementValue("expirationDate", DateTimeOffset.UnixEpoch);
        return key;
    }

    private bool CanDecrypt(XElement key)
    {
        using var services = KeyRing.ServicesFor(new MemoryKeys(key), options);
        try
        {
            return services.GetRequiredService<IKeyManager>().GetAllKeys().SingleOrDefault()?.CreateEncryptor() is not null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Besides CryptographicException, corrupt XML causes many kinds of exception.
            return false;
        }
    }
}

/// <summary>The key ring as one node sees it.</summary>
/// <param name="Usable">The readable keys, and all revocations.</param>
/// <param name="Unreadable">The ids of the keys that are corrupt or need another certificate.</param>
internal sealed record StoredKeys(IReadOnlyList<XElement> Usable, IReadOnlyList<string> Unreadable)
{
    private const string UnreadableText =
        "None of the existing encryption keys can be read. Check Webhook:Secrets:CertificatePath and Webhook:Secrets:Previous, "
        + "and that the keys are intact and readable, then restart the node. If the keys or their certificate are lost for "
        + "good, run \"database add-key\".";

    /// <summary>The key folder, if it has no keys although the database has secrets; otherwise null.</summary>
    public string? MissingFrom { get; init; }

    /// <summary>Why the node is locked out, and how to fix that; null if it has a usable key or may create the first.</summary>
    public string? LockOut
    {
        get
        {
            if (MissingFrom is { } folder)
            {
                return $"The database has encrypted secrets, but their keys are missing from {folder}. Restore that folder from "
                    + "the database's previous location or from a backup. If the keys are lost for good, run "
                    + "\"database add-key\".";
            }

            // Unreadable keys usually mean a wrong certificate.
            return Unreadable.Count > 0 && !Usable.Any(element => element.Name == "key") ? UnreadableText : null;
        }
    }

    public bool IsLockedOut => LockOut is not null;

    public static bool IsUnencrypted(XElement key) => key.Descendants("masterKey").Any();

    /// <summary>Whether a key can encrypt at <paramref name="now"/>. Revocations have neither date.</summary>
    public bool HasActiveKey(DateTimeOffset now) => Usable.Any(key =>
        (DateTimeOffset?)key.Element("activationDate") <= now && (DateTimeOffset?)key.Element("expirationDate") > now);
}
