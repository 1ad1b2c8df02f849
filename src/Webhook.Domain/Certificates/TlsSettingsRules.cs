using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>Validates a subscription's client certificate and trusted CA, and converts them to their stored form.</summary>
internal static class TlsSettingsRules
{
    public const string CertificateField = "client_certificate";
    public const string KeyField = "client_key";
    public const string TrustedCaField = "trusted_ca";

    /// <summary>The limit of each setting in its stored form, in characters: about eight certificates.</summary>
    private const int MaxLength = 16_384;

    private const int MinRsaBits = 2_048;

    /// <summary>A certificate that was just issued may start slightly in the future.</summary>
    private static readonly TimeSpan ToleratedSkew = TimeSpan.FromHours(1);

    /// <summary>The OIDs of clientAuth and anyExtendedKeyUsage.</summary>
    private static readonly string[] ClientUsages = ["1.3.6.1.5.5.7.3.2", "2.5.29.37.0"];

    /// <summary>The OIDs of RSA with MD5, RSA with SHA-1, and ECDSA with SHA-1. OpenSSL refuses to send them.</summary>
    private static readonly string[] WeakSignatures = ["1.2.840.113549.1.1.4", "1.2.840.113549.1.1.5", "1.2.840.10045.4.1"];

    /// <summary>Whether the change sets a certificate or a key that may have to be paired with the stored other half.</summary>
    public static bool SetsHalfOfPair(SettingsChange change) =>
        (change.ClientCertificate.Value is not null && !change.ClientKey.IsGiven)
        || (change.ClientKey.Value is not null && !change.ClientCertificate.IsGiven);

    /// <summary>
    /// Returns the change in its stored form. It then sets or removes the certificate and its key together, so concurrent changes
    /// cannot leave a pair that does not match.
    /// </summary>
    /// <param name="change">A change with a plaintext key.</param>
    /// <param name="stored">The current settings with a plaintext key; null if unknown, which allows half a pair.</param>
    /// <param name="now">The time at which the certificates must be valid.</param>
    public static Result<SettingsChange> Normalize(SettingsChange change, TlsSettings? stored, DateTimeOffset now)
    {
        var field = TrustedCaField;
        try
        {
            change = change with { TrustedCa = change.TrustedCa.Select(text => NormalizeTrust(Read(text), now)) };
            field = KeyField;
            var key = Read(change.ClientKey.Value?.Value);
            if (key is { Key: null })
            {
                return Invalid(KeyField, "No private key was found. Expected PEM text with BEGIN PRIVATE KEY.");
            }

            field = CertificateField;
            var certificate = Read(change.ClientCertificate.Value);
            if (certificate is null && key is null)
            {
                return change.ClientCertificate.IsGiven || change.ClientKey.IsGiven ? WithPair(change, null, null) : change;
            }

            return Pair(change, CertificateFile.Combine(new[] { certificate, key }.OfType<CertificateFile>()), stored, now);
        }
        catch (CertificatePasswordException)
        {
            return Invalid(
                field, "The private key is encrypted. Decrypt it first, or use the CLI or the portal, which take its password.");
        }
        catch (FormatException e)
        {
            return Invalid(field, e.Message);
        }
        catch (CryptographicException)
        {
            return Invalid(field, "A certificate has a malformed extension or public key. Ask its CA for a new certificate.");
        }
    }

    /// <summary>Applies a normalized change. Returns null if neither a certificate nor a CA remains.</summary>
    public static TlsSettings? After(TlsSettings? old, SettingsChange change)
    {
        var settings = new TlsSettings(
            change.ClientCertificate.Or(old?.ClientCertificate), change.ClientKey.Or(old?.ClientKey),
            change.TrustedCa.Or(old?.TrustedCa));
        return settings == TlsSettings.None ? null : settings;
    }

    /// <summary>Warns of each certificate that has expired, or will within 30 days.</summary>
    public static IEnumerable<string> ExpiryWarnings(
        CertificateView? client, IReadOnlyList<CertificateView>? trusted, DateTimeOffset now)
    {
        if (client is not null && IsExpiring(client))
        {
            yield return $"The client certificate {Expiry(client)}. Replace it, because endpoints refuse expired certificates.";
        }

        foreach (var authority in (trusted ?? []).Where(IsExpiring))
        {
            yield return $"The trusted CA {authority.Subject} {Expiry(authority)}. Replace it, or remove it if it is unused.";
        }

        bool IsExpiring(CertificateView certificate) => certificate.ExpiresAt <= now + StatusRules.CertificateWarningPeriod;

        string Expiry(CertificateView certificate) =>
            $"{(certificate.ExpiresAt <= now ? "expired" : "expires")} on {FormatDate(certificate.ExpiresAt)}";
    }

    /// <summary>Warns of each intermediate certificate in a normalized trusted CA that has no issuer there.</summary>
    public static List<string> MissingRootWarnings(string? trustedCa)
    {
        using var certificates = CertificateList.FromPem(trustedCa ?? "");
        // A cross-signed copy of a root needs no issuer.
        var roots = certificates.Where(CertificateChain.IsSelfIssued).Select(root => root.GetPublicKeyString()).ToList();
        return
        [
            .. certificates
                .Where(c => !roots.Contains(c.GetPublicKeyString()) && CertificateChain.FindIssuer(c, certificates) is null)
                .Select(CertificateView.From)
                .Select(orphan => $"The trusted CA {orphan.Subject} has no effect, because its root is missing. Add the "
                    + $"certificate of {orphan.Issuer} that signed it, and any CA above."),
        ];
    }

    public static string FormatDate(DateTimeOffset time) =>
        time.UtcDateTime.ToString("d MMMM yyyy", CultureInfo.InvariantCulture);

    private static CertificateFile? Read(string? text) =>
        string.IsNullOrWhiteSpace(text) ? null : CertificateFile.Read(Encoding.UTF8.GetBytes(text), password: null);

    private static Result<SettingsChange> Pair(
        SettingsChange change, CertificateFile given, TlsSettings? stored, DateTimeOffset now)
    {
        var isNew = given.Certificates.Length > 0;
        var keepsChain = !isNew && !change.ClientCertificate.IsGiven;
        var keepsKey = given.Key is null && !change.ClientKey.IsGiven;
        if (stored is null && (keepsChain || (isNew && keepsKey)))
        {
            // The other half is unknown, so the pair is checked later.
            return change;
        }

        var chain = keepsChain ? stored?.ClientCertificate : given.Certificates;
        if (string.IsNullOrEmpty(chain))
        {
            return Invalid(CertificateField, "The certificate is missing. Provide it along with its private key.");
        }

        var key = keepsKey ? stored?.ClientKey : given.Key;
        if (key is null)
        {
            return Invalid(KeyField, "The private key is missing. Provide it along with the certificate.");
        }

        using var certificates = CertificateList.FromPem(Limited(chain));
        // A file may also contain the certificate that this one renews.
        if (certificates.Where(c => PrivateKeys.Matches(key.Value, c)).MaxBy(c => c.NotAfter) is not { } leaf)
        {
            return Invalid(
                KeyField,
                $"The {(keepsKey ? "stored " : "")}private key does not match the certificate. Provide the key that the "
                + "certificate was requested with.");
        }

        var ordered = CertificateChain.Build(leaf, certificates);
        return isNew && FindProblem(ordered, now) is { } problem
            ? Invalid(CertificateField, problem)
            : WithPair(change, CertificateList.ToPem(ordered), key with { Value = Limited(key.Value) });
    }

    private static string? FindProblem(List<X509Certificate2> chain, DateTimeOffset now)
    {
        var leaf = chain[0];
        if (leaf.NotAfter.ToUniversalTime() <= now)
        {
            return $"The certificate expired on {FormatDate(leaf.NotAfter.ToUniversalTime())}. Ask your CA for a new one.";
        }

        if (leaf.NotBefore.ToUniversalTime() > now + ToleratedSkew)
        {
            return $"The certificate is not valid until {TimeText.Utc(leaf.NotBefore.ToUniversalTime())}. "
                + "Set it after that time.";
        }

        if (!AllowsClientAuthentication(leaf))
        {
            return "The certificate does not allow client authentication. Ask your CA for one with the extended key usage "
                + "clientAuth and the key usage digitalSignature.";
        }

        using var rsa = leaf.GetRSAPublicKey();
        if (rsa?.KeySize < MinRsaBits)
        {
            return $"The certificate's RSA key has only {rsa.KeySize} bits. Use a key with at least {MinRsaBits} bits.";
        }

        return chain.Exists(c => !CertificateChain.IsSelfIssued(c) && WeakSignatures.Contains(c.SignatureAlgorithm.Value))
            ? "The certificate or its issuer is signed with SHA-1 or MD5, which TLS no longer allows. Ask your CA for a "
                + "certificate that is signed with SHA-256."
            : null;
    }

    private static bool AllowsClientAuthentication(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(usage => usage.EnhancedKeyUsages.Cast<Oid>().Any(oid => ClientUsages.Contains(oid.Value)))
        && certificate.Extensions.OfType<X509KeyUsageExtension>()
            .All(usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.DigitalSignature));

    /// <summary>Keeps only the certificates, so a private key in the same file is never stored.</summary>
    private static string? NormalizeTrust(CertificateFile? file, DateTimeOffset now)
    {
        if (file is null)
        {
            return null;
        }

        using var certificates = CertificateList.FromPem(Limited(file.Certificates));
        if (certificates.Count == 0)
        {
            throw new FormatException("No certificate was found. Provide the CA's certificate, not its private key.");
        }

        if (certificates.Where(CertificateChain.IsSelfIssued).MaxBy(c => c.NotAfter) is not { } root)
        {
            var top = CertificateView.From(CertificateChain.Build(certificates[0], certificates)[^1]);
            throw new FormatException($"The root certificate is missing. Add the certificate of {top.Issuer} and any CA above.");
        }

        // Public keys are parsed lazily. Reject a malformed key now, before it makes the warnings fail.
        _ = MissingRootWarnings(file.Certificates);

        var expiry = root.NotAfter.ToUniversalTime();
        return expiry > now
            ? CertificateList.ToPem(certificates)
            : throw new FormatException(
                $"The CA's certificate expired on {FormatDate(expiry)}. Provide its current certificate.");
    }

    private static string Limited(string pem) =>
        pem.Length <= MaxLength
            ? pem
            : throw new FormatException(
                $"The PEM text has {pem.Length} characters; the limit is {MaxLength}. Remove the certificates that are unused.");

    private static SettingsChange WithPair(SettingsChange change, string? chain, Secret? key) =>
        change with { ClientCertificate = chain, ClientKey = key };

    private static CommandRejected Invalid(string field, string detail) => new(CommandError.Invalid, field, detail);
}
