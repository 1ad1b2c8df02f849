using System.Security.Cryptography.X509Certificates;

namespace Webhook.Domain;

/// <summary>Finds a certificate's issuers by their signatures. A renewed CA keeps its name, but may have a new key.</summary>
internal static class CertificateChain
{
    /// <summary>Orders a chain from the leaf upwards, and leaves out unrelated certificates.</summary>
    public static List<X509Certificate2> Build(X509Certificate2 leaf, IEnumerable<X509Certificate2> candidates)
    {
        List<X509Certificate2> chain = [leaf];
        // Equals compares only the issuer's name and the serial number, which a renewal may repeat.
        var unused = candidates.Where(candidate => !chain.Exists(used => used.Thumbprint == candidate.Thumbprint));
        while (FindIssuer(chain[^1], unused) is { } issuer)
        {
            chain.Add(issuer);
        }

        return chain;
    }

    /// <summary>If a CA was renewed with the same key, returns the certificate that expires last.</summary>
    public static X509Certificate2? FindIssuer(X509Certificate2 certificate, IEnumerable<X509Certificate2> candidates) =>
        candidates.Where(candidate => candidate.Subject.Equals(certificate.Issuer, StringComparison.OrdinalIgnoreCase))
            .OrderByDescending(candidate => candidate.NotAfter)
            .FirstOrDefault(candidate => IsSignedBy(certificate, candidate));

    public static bool IsSelfIssued(X509Certificate2 certificate) => certificate.Subject == certificate.Issuer;

    /// <summary>Building a chain is .NET's only way to check a certificate's signature, whatever its algorithm.</summary>
    private static bool IsSignedBy(X509Certificate2 certificate, X509Certificate2 issuer)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ExtraStore.Add(issuer);
        chain.Build(certificate);
        using CertificateList found = [.. chain.ChainElements.Select(element => element.Certificate)];
        return found is [_, var signer, ..]
            && signer.PublicKey.EncodedKeyValue.RawData.SequenceEqual(issuer.PublicKey.EncodedKeyValue.RawData)
            && !chain.ChainElements[0].ChainElementStatus.Any(s => s.Status == X509ChainStatusFlags.NotSignatureValid);
    }
}
