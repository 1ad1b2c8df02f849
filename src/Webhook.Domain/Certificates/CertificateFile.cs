using System.Buffers.Text;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>
/// The content of a certificate file, as PEM text. Reads PEM, DER, PKCS #7 and PKCS #12, also in base64. It recognizes the
/// format by content, because file extensions and PEM labels are used loosely.
/// </summary>
/// <param name="Certificates">The certificates in the file's order; empty if there are none.</param>
/// <param name="Key">The decrypted private key, if there is one.</param>
internal sealed partial record CertificateFile(string Certificates, Secret? Key)
{
    public const int MaxBytes = 64 * 1024;

    private const string Begin = "-----BEGIN ";
    private const string Damaged = "The content is damaged or incomplete. Export the file again.";
    private const string SeveralKeys = "There are several private keys. Provide only the client certificate's key.";

    /// <summary>Windows' ERROR_INVALID_PASSWORD, which .NET reports on every platform.</summary>
    private const int InvalidPassword = unchecked((int)0x80070056);

    private static readonly CertificateFile Empty = new("", null);

    private static readonly Pkcs12LoaderLimits Limits = new(Pkcs12LoaderLimits.Defaults)
    {
        MacIterationLimit = PrivateKeys.MaxIterations,
        IndividualKdfIterationLimit = PrivateKeys.MaxIterations,
        TotalKdfIterationLimit = 3 * PrivateKeys.MaxIterations,
    };

    private enum DerFormat
    {
        Other,
        Certificate,
        Pkcs7,
        Pkcs12,
        Key,
        EncryptedKey,
    }

    [GeneratedRegex(
        @"-----BEGIN (?<label>[A-Z0-9 #]+)-----(?:\s*Proc-Type: *4,ENCRYPTED\s*DEK-Info: *(?<cipher>[A-Z0-9-]+),"
        + @"(?<iv>(?:[0-9A-Fa-f]{16}){1,2}))?(?<data>[^-]*)-----END ")]
    private static partial Regex PemBlock { get; }

    /// <summary>Matches an escape sequence that remains when text is copied from JSON or an environment file.</summary>
    [GeneratedRegex(@"\\+(?<escape>[rnt/]|u00[0-9A-Fa-f]{2})")]
    private static partial Regex Escape { get; }

    /// <exception cref="CertificatePasswordException">The password is missing or wrong.</exception>
    /// <exception cref="FormatException">The file cannot be used. The message says why, and never quotes it.</exception>
    public static CertificateFile Read(byte[] content, string? password)
    {
        if (content.Length > MaxBytes)
        {
            throw new FormatException($"The file is larger than {MaxBytes / 1024} KiB. Choose the certificate's own file.");
        }

        try
        {
            var file = ReadAnyFormat(content, password);
            return file != Empty
                ? file
                : throw new FormatException(
                    "No certificate or private key was found. Expected PEM text, which starts with -----BEGIN.");
        }
        catch (Pkcs12LoadLimitExceededException)
        {
            throw new FormatException("The file has too many entries or iterations. Export it again with default settings.");
        }
        catch (CryptographicException e) when (e.HResult == InvalidPassword)
        {
            throw new CertificatePasswordException(password);
        }
        catch (Exception e) when (e is CryptographicException or AsnContentException)
        {
            throw new FormatException(Damaged);
        }
    }

    /// <summary>Combines the parts of one client certificate, or several CAs.</summary>
    /// <exception cref="FormatException">There are different private keys.</exception>
    public static CertificateFile Combine(IEnumerable<CertificateFile> files) => files.Aggregate(Empty, (all, next) =>
        all.Key is not null && next.Key is not null && all.Key != next.Key
            ? throw new FormatException(SeveralKeys)
            : new CertificateFile(all.Certificates + next.Certificates, all.Key ?? next.Key));

    private static CertificateFile ReadAnyFormat(byte[] content, string? password)
    {
        // JKS and JCEKS.
        if (content is [0xFE, 0xED, 0xFE, 0xED, ..] or [0xCE, 0xCE, 0xCE, 0xCE, ..])
        {
            throw new FormatException(
                "This is a Java keystore. Convert it to PKCS #12: "
                + "keytool -importkeystore -srckeystore FILE -destkeystore converted.p12 -deststoretype PKCS12");
        }

        // The reader detects UTF-16, which Windows PowerShell writes.
        using var reader = new StreamReader(new MemoryStream(content), Encoding.UTF8);
        var text = Escape.Replace(reader.ReadToEnd(), match => Regex.Unescape($"\\{match.Groups["escape"].Value}"));
        if (text.Contains(Begin, StringComparison.Ordinal))
        {
            return ReadPem(text, password);
        }

        return FromBase64(text.Trim().Trim('"', '\'')) is { } decoded
            ? ReadAnyFormat(decoded, password)
            : ReadDer(content, password);
    }

    private static byte[]? FromBase64(string text)
    {
        // URLs and some secret stores use other punctuation, and no padding.
        var base64Url = InvisibleCharacters.Remove(text).Replace('+', '-').Replace('/', '_');
        return Base64Url.IsValid(base64Url, out var length) && length > 0 ? Base64Url.DecodeFromChars(base64Url) : null;
    }

    private static CertificateFile ReadPem(string text, string? password)
    {
        var matches = PemBlock.Matches(text);
        if (matches.Count != text.AsSpan().Count(Begin))
        {
            throw new FormatException(Damaged);
        }

        // Keys are slow to decrypt, so check their number first.
        var blocks = matches.DistinctBy(match => match.Value).Select(PemContent.From).ToList();
        if (blocks.Count(block => block.IsKey || FormatOf(block.Der) is DerFormat.Pkcs12 or DerFormat.EncryptedKey) > 1)
        {
            throw new FormatException(SeveralKeys);
        }

        var file = Combine(blocks.Select(block => ReadBlock(block, password)));
        return file == Empty && text.Contains("CERTIFICATE REQUEST", StringComparison.Ordinal)
            ? throw new FormatException(
                "This is a certificate signing request (CSR). Use the certificate that your CA issued for it.")
            : file;
    }

    private static CertificateFile ReadBlock(PemContent block, string? password)
    {
        if (block.Label is "DSA PRIVATE KEY" or "OPENSSH PRIVATE KEY")
        {
            throw PrivateKeys.Unsupported(block.Label.Split(' ')[0]);
        }

        if (block.Cipher.Length > 0)
        {
            return Decrypted(PrivateKeys.DecryptTraditional(block.Der, block.Cipher, block.Iv, password ?? ""), password);
        }

        // Parameters look like a private key.
        if (block.Label.EndsWith("PARAMETERS", StringComparison.Ordinal))
        {
            return Empty;
        }

        var file = ReadDer(block.Der, password);
        return file == Empty && (block.IsKey || block.Label.EndsWith("CERTIFICATE", StringComparison.Ordinal))
            ? throw new FormatException(Damaged)
            : file;
    }

    private static CertificateFile ReadDer(byte[] der, string? password) => FormatOf(der) switch
    {
        DerFormat.Certificate => ReadCertificate(der),
        DerFormat.Pkcs7 => ReadPkcs7(der),
        DerFormat.Pkcs12 => ReadPkcs12(der, password),
        DerFormat.Key => OfKey(PrivateKeys.Read(der)),
        DerFormat.EncryptedKey => Decrypted(PrivateKeys.Decrypt(der, password ?? ""), password),
        _ => Empty,
    };

    /// <summary>Each format is a sequence, and its first elements tell which.</summary>
    private static DerFormat FormatOf(byte[] der)
    {
        if (der is not [0x30, ..])
        {
            return DerFormat.Other;
        }

        var content = new AsnReader(der, AsnEncodingRules.BER).ReadSequence();
        if (content.PeekTag() == Asn1Tag.ObjectIdentifier)
        {
            return DerFormat.Pkcs7;
        }

        if (content.PeekTag() == Asn1Tag.Integer)
        {
            var version = content.ReadInteger();
            if (version == 3)
            {
                return DerFormat.Pkcs12;
            }

            // An RSA public key starts with its modulus instead.
            return version <= 1 ? DerFormat.Key : DerFormat.Other;
        }

        var first = content.ReadSequence();
        if (content.PeekTag() == Asn1Tag.PrimitiveOctetString)
        {
            return DerFormat.EncryptedKey;
        }

        // Requests and revocation lists are signed too, but only a certificate's body has five sequences.
        var sequences = 0;
        for (; first.HasData; first.ReadEncodedValue())
        {
            sequences += first.PeekTag() == Asn1Tag.Sequence ? 1 : 0;
        }

        return sequences == 5 ? DerFormat.Certificate : DerFormat.Other;
    }

    private static CertificateFile ReadCertificate(byte[] der)
    {
        using var certificate = X509CertificateLoader.LoadCertificate(der);
        return new CertificateFile(CertificateList.ToPem([certificate]), null);
    }

    /// <summary>Reads the certificates of SignedData (RFC 5652, section 5.1), the form in which Windows exports chains.</summary>
    private static CertificateFile ReadPkcs7(byte[] der)
    {
        var explicitZero = new Asn1Tag(TagClass.ContextSpecific, 0);
        var content = new AsnReader(der, AsnEncodingRules.BER).ReadSequence();
        content.ReadObjectIdentifier();
        var signedData = content.ReadSequence(explicitZero).ReadSequence();
        signedData.ReadInteger();
        signedData.ReadSetOf();
        signedData.ReadSequence();
        var certificates = signedData.ReadSetOf(explicitZero);
        var files = new List<CertificateFile>();
        while (certificates.HasData)
        {
            files.Add(ReadCertificate(certificates.ReadEncodedValue().ToArray()));
        }

        return Combine(files);
    }

    private static CertificateFile ReadPkcs12(byte[] der, string? password)
    {
        try
        {
            using var certificates = Load(Limits);
            var keys = Combine(certificates.Where(c => c.HasPrivateKey).Select(c => OfKey(PrivateKeys.Read(c))));
            return keys with { Certificates = CertificateList.ToPem(certificates) };
        }
        catch (CryptographicException e) when (e.HResult != InvalidPassword && e is not Pkcs12LoadLimitExceededException)
        {
            // The loader fails in the same way for a damaged key and for a type that it does not know.
            using var certificates = Load(new Pkcs12LoaderLimits(Limits) { IgnorePrivateKeys = true });
            var types = certificates.Select(c => PrivateKeys.UnsupportedType(c.GetKeyAlgorithm()));
            throw PrivateKeys.Unsupported(types.FirstOrDefault(type => type is not null));
        }

        CertificateList Load(Pkcs12LoaderLimits limits) =>
            [.. X509CertificateLoader.LoadPkcs12Collection(der, password, X509KeyStorageFlags.Exportable, limits)];
    }

    private static CertificateFile Decrypted(string? key, string? password) =>
        OfKey(key ?? throw new CertificatePasswordException(password));

    private static CertificateFile OfKey(string key) => new("", new Secret(key));

    /// <summary>A decoded PEM block. The cipher is empty unless the block has OpenSSL's traditional encryption.</summary>
    private sealed record PemContent(string Label, byte[] Der, string Cipher, byte[] Iv)
    {
        public bool IsKey => Cipher.Length > 0 || Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal);

        public static PemContent From(Match block) => new(
            block.Groups["label"].Value, FromBase64(block.Groups["data"].Value) ?? throw new FormatException(Damaged),
            block.Groups["cipher"].Value, Convert.FromHexString(block.Groups["iv"].Value));
    }
}

/// <summary>An encrypted certificate file cannot be read with the given password.</summary>
internal sealed class CertificatePasswordException(string? password) : FormatException(
    string.IsNullOrEmpty(password) ? "The file is protected by a password." : "The password is wrong.");
