using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.XmlEncryption;
using Microsoft.Extensions.Logging.Abstractions;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>Encrypts an existing key with the secrets certificate. Data Protection does that only for a new key.</summary>
internal static class KeyEncryption
{
    private static readonly XNamespace Namespace = "http://schemas.asp.net/2015/03/dataProtection";

    /// <summary>
    /// Returns the encrypted key; null if <paramref name="xml"/> is not a readable, unencrypted key, or there is no certificate.
    /// The result has expired, so that it encrypts nothing new: older backups still have this key unencrypted.
    /// </summary>
    /// <exception cref="CryptographicException">The result would not decrypt what the original key encrypted.</exception>
    public static XElement? TryEncrypt(string xml, SecretsOptions options)
    {
        // With a certificate, the reader expires an unencrypted key.
        if (!options.IsProtected || new KeyReader(options).Read([xml]).Usable is not [var key] || !StoredKeys.IsUnencrypted(key))
        {
            return null;
        }

        var sample = RandomNumberGenerator.GetBytes(16);
        var ciphertext = Use(key, options, encryptor => encryptor.Encrypt(sample, sample));
        var masterKey = key.Descendants("masterKey").Single();
        var secret = new CertificateXmlEncryptor(options.Certificates[0], NullLoggerFactory.Instance).Encrypt(new(masterKey));
        masterKey.ReplaceWith(new XElement(
            Namespace + "encryptedSecret",
            new XAttribute("decryptorType", secret.DecryptorType.AssemblyQualifiedName!),
            secret.EncryptedElement));

        // Authenticated decryption throws unless the key is the same.
        Use(XElement.Parse($"{key}"), options, encryptor => encryptor.Decrypt(ciphertext, sample));
        return key;
    }

    private static byte[] Use(XElement key, SecretsOptions options, Func<IAuthenticatedEncryptor, byte[]> use)
    {
        using var services = KeyRing.ServicesFor(new MemoryKeys(new XElement(key)), options);
        return use(services.GetRequiredService<IKeyManager>().GetAllKeys().Single().CreateEncryptor()!);
    }
}
