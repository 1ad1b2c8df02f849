using System.Diagnostics.CodeAnalysis;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Webhook.Domain;

/// <summary>Converts RSA and ECDSA private keys to one form: unencrypted PKCS #8 in PEM text.</summary>
internal static class PrivateKeys
{
    /// <summary>Bounds the CPU time that decrypting an uploaded file can take. OWASP recommends this many iterations.</summary>
    public const int MaxIterations = 600_000;

    public const string Unsupported = "The private key is damaged or has an unsupported type. Use an RSA or ECDSA key.";

    private const int MaxParameterDepth = 6;
    private const int SaltBytes = 8;

    /// <summary>Reads PKCS #8, PKCS #1 or SEC 1. Returns null for anything else.</summary>
    public static string? Read(byte[] der) =>
        Import(RSA.Create, key => key.ImportPkcs8PrivateKey(der, out _))
        ?? Import(ECDsa.Create, key => key.ImportPkcs8PrivateKey(der, out _))
        ?? Import(RSA.Create, key => key.ImportRSAPrivateKey(der, out _))
        ?? Import(ECDsa.Create, key => key.ImportECPrivateKey(der, out _));

    /// <summary>Reads the key of a certificate from a PKCS #12 file. Returns null for an unsupported type.</summary>
    public static string? Read(X509Certificate2 certificate)
    {
        // Windows exports such a key only in encrypted form.
        const string password = "export";
        using var key = (AsymmetricAlgorithm?)certificate.GetRSAPrivateKey() ?? certificate.GetECDsaPrivateKey();
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, iterationCount: 1);
        return key is null ? null : Decrypt(key.ExportEncryptedPkcs8PrivateKey(password, encryption), password);
    }

    /// <summary>Reads encrypted PKCS #8. Returns null if the password is wrong.</summary>
    /// <exception cref="AsnContentException">The key is malformed.</exception>
    /// <exception cref="FormatException">Decrypting the key would take too long.</exception>
    public static string? Decrypt(byte[] der, string password) =>
        IsTooSlow(new AsnReader(der, AsnEncodingRules.BER).ReadSequence().ReadSequence(), MaxParameterDepth)
            ? throw new FormatException(
                $"The private key is encrypted with over {MaxIterations} iterations. Export it again with default settings.")
            : Import(RSA.Create, key => key.ImportEncryptedPkcs8PrivateKey(password, der, out _))
                ?? Import(ECDsa.Create, key => key.ImportEncryptedPkcs8PrivateKey(password, der, out _));

    /// <summary>
    /// Reads OpenSSL's traditional encryption, whose <c>DEK-Info</c> header names the cipher and the initialization vector. .NET
    /// does not support it. Returns null if the password is wrong.
    /// </summary>
    /// <exception cref="FormatException">The cipher is unsupported.</exception>
    [SuppressMessage("Security", "CA5350", Justification = "The file format prescribes the algorithm, and is only read.")]
    [SuppressMessage("Security", "CA5351", Justification = "The file format prescribes the algorithm, and is only read.")]
    public static string? DecryptTraditional(byte[] encrypted, string cipher, byte[] iv, string password)
    {
        var keyBytes = (cipher, iv.Length) switch
        {
            ("AES-128-CBC", 16) => 16,
            ("AES-192-CBC", 16) or ("DES-EDE3-CBC", 8) => 24,
            ("AES-256-CBC", 16) => 32,
            _ => throw new FormatException("The private key's encryption is not supported. Encrypt it with AES, or not at all."),
        };

        // OpenSSL's EVP_BytesToKey, with MD5 and one iteration.
        byte[] salted = [.. Encoding.UTF8.GetBytes(password), .. iv[..SaltBytes]];
        var first = MD5.HashData(salted);
        byte[] derived = [.. first, .. MD5.HashData([.. first, .. salted])];
        using SymmetricAlgorithm algorithm = iv.Length == SaltBytes ? TripleDES.Create() : Aes.Create();
        try
        {
            algorithm.Key = derived[..keyBytes];
            return Read(algorithm.DecryptCbc(encrypted, iv));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <summary>Whether <paramref name="key"/> is the private key of <paramref name="certificate"/>.</summary>
    public static bool Matches(string key, X509Certificate2 certificate)
    {
        try
        {
            using var pair = X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key);
            return true;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    private static string? Import<T>(Func<T> create, Action<T> import)
        where T : AsymmetricAlgorithm
    {
        using var key = create();
        try
        {
            import(key);
            return $"{key.ExportPkcs8PrivateKeyPem()}\n";
        }
        catch (Exception e) when (e is CryptographicException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>In every password-based encryption scheme, the iteration count is the parameters' only large integer.</summary>
    private static bool IsTooSlow(AsnReader parameters, int depth)
    {
        while (parameters.HasData)
        {
            if (parameters.PeekTag() == Asn1Tag.Sequence)
            {
                if (depth == 0 || IsTooSlow(parameters.ReadSequence(), depth - 1))
                {
                    return true;
                }
            }
            else if (parameters.PeekTag() != Asn1Tag.Integer)
            {
                parameters.ReadEncodedValue();
            }
            else if (parameters.ReadInteger() > MaxIterations)
            {
                return true;
            }
        }

        return false;
    }
}
