using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>
/// The content of a certificate file, as PEM text. Reads PEM, DER, PKCS #7 and PKCS #12, and recognizes the format by content,
/// because file extensions are used loosely.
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

    [GeneratedRegex(
        @"-----BEGIN (?<label>[A-Z0-9 ]+)-----(?:\s*Proc-Type: *4,ENCRYPTED\s*DEK-Info: *(?<cipher>[A-Z0-9-]+),"
        + @"(?<iv>(?:[0-9A-Fa-f]{16}){1,2}))?(?<data>[^-]*)-----END ")]
    private static partial Regex PemBlock { get; }

    /// <exception cref="CertificatePasswordException">The password is missing or wrong.</exception>
    /// <exception cref="FormatException">The file cannot be used. The message says why, and never quotes it.</exception>
    public static CertificateFile Read(byte[] content, string? password)
    {
        if (content.Length > MaxBytes)
        {
            throw new FormatException($"The file is larger than {MaxBytes / 1024} KiB. Choose the certificate's own file.");
        }

        // The reader detects UTF-16, which Windows PowerShell writes.
        using var reader = new StreamReader(new MemoryStream(content), Encoding.UTF8);
        var text = reader.ReadToEnd();
        try
        {
            return (text.Contains(Begin, StringComparison.Ordinal) ? ReadPem(text, password) : ReadDer(content, password))
                is var file && file != Empty
                    ? file
                    : throw new FormatException(
                        text.Contains("CERTIFICATE REQUEST", StringComparison.Ordinal)
                            ? "This is a certificate signing request (CSR). Use the certificate that your CA issued for it."
                            : "No certificate or private key was found. Expected PEM text, which starts with -----BEGIN.");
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

    private static CertificateFile ReadPem(string text, string? password)
    {
        var blocks = PemBlock.Matches(text);
        if (blocks.Count != text.AsSpan().Count(Begin))
        {
            throw new FormatException(Damaged);
        }

        // Keys are slow to decrypt, so check their number first.
        return blocks.Where(IsKey).DistinctBy(block => block.Value).Count() > 1
            ? throw new FormatException(SeveralKeys)
            : Combine(blocks.DistinctBy(block => block.Value).Select(block => ReadBlock(block.Groups, password)));

        static bool IsKey(Match block) => block.Groups["label"].Value.EndsWith("PRIVATE KEY", StringComparison.Ordinal);
    }

    private static CertificateFile ReadBlock(GroupCollection block, string? password)
    {
        var der = new byte[block["data"].Length];
        der = Convert.TryFromBase64String(InvisibleCharacters.Remove(block["data"].Value), der, out var length) && length > 0
            ? der[..length]
            : throw new FormatException(Damaged);
        return block["label"].Value switch
        {
            "CERTIFICATE" or "X509 CERTIFICATE" or "TRUSTED CERTIFICATE" => ReadCertificate(der),
            "PKCS7" => ReadPkcs7(der),
            "ENCRYPTED PRIVATE KEY" => Decrypted(PrivateKeys.Decrypt(der, password ?? ""), password),
            _ when block["cipher"].Success => Decrypted(
                PrivateKeys.DecryptTraditional(
                    der, block["cipher"].Value, Convert.FromHexString(block["iv"].Value), password ?? ""),
                password),
            var label when label.EndsWith("PRIVATE KEY", StringComparison.Ordinal) => OfKey(PrivateKeys.Read(der)),
            _ => Empty,
        };
    }

    /// <summary>Each format is a sequence, and the types of its first two elements tell which.</summary>
    private static CertificateFile ReadDer(byte[] der, string? password)
    {
        if (der is not [0x30, ..])
        {
            return Empty;
        }

        var content = new AsnReader(der, AsnEncodingRules.BER).ReadSequence();
        var first = content.PeekTag();
        if (first == Asn1Tag.Integer)
        {
            return content.ReadInteger() == 3 ? ReadPkcs12(der, password) : OfKey(PrivateKeys.Read(der));
        }

        content.ReadEncodedValue();
        return first == Asn1Tag.ObjectIdentifier ? ReadPkcs7(der)
            : content.PeekTag() == Asn1Tag.PrimitiveOctetString ? Decrypted(PrivateKeys.Decrypt(der, password ?? ""), password)
            : ReadCertificate(der);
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
        var (certificates, files) = (signedData.ReadSetOf(explicitZero), new List<CertificateFile>());
        while (certificates.HasData)
        {
            files.Add(ReadCertificate(certificates.ReadEncodedValue().ToArray()));
        }

        return Combine(files);
    }

    private static CertificateFile ReadPkcs12(byte[] der, string? password)
    {
        using CertificateList certificates =
            [.. X509CertificateLoader.LoadPkcs12Collection(der, password, X509KeyStorageFlags.Exportable, Limits)];
        return Combine(certificates.Where(c => c.HasPrivateKey).Select(c => OfKey(PrivateKeys.Read(c)))) with
        {
            Certificates = CertificateList.ToPem(certificates),
        };
    }

    private static CertificateFile Decrypted(string? key, string? password) =>
        OfKey(key ?? throw new CertificatePasswordException(password));

    private static CertificateFile OfKey(string? key) =>
        new("", new Secret(key ?? throw new FormatException(PrivateKeys.Unsupported)));
}

/// <summary>An encrypted certificate file cannot be read with the given password.</summary>
internal sealed class CertificatePasswordException(string? password) : FormatException(
    string.IsNullOrEmpty(password) ? "The file is protected by a password." : "The password is wrong.");
