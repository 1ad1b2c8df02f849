using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Performs TLS handshakes with endpoints and diagnoses failures. Certificates are validated using only the chain that the
/// endpoint sends, the machine's trust store and the subscription's trusted CA. Issuers, revocation lists and OCSP responses are
/// never downloaded, because their URLs could point into the internal network.
/// </summary>
internal sealed class EndpointTls
{
    private const int MaxLegacyServers = 10_000;

    /// <summary>OpenSSL's <c>SSL_R_UNSAFE_LEGACY_RENEGOTIATION_DISABLED</c>.</summary>
    private const int UnsafeLegacyRenegotiation = 338;

    /// <summary>
    /// The cipher suites that current browsers and curl offer. On Linux, .NET offers only a few of them by default, and many
    /// older servers support none of those.
    /// </summary>
    private static readonly TlsCipherSuite[] Suites =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_DHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_DHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_DHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_DHE_RSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_DHE_RSA_WITH_AES_256_CBC_SHA256,
        TlsCipherSuite.TLS_DHE_RSA_WITH_AES_128_CBC_SHA,
        TlsCipherSuite.TLS_DHE_RSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA256,
        TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA,
        TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA,
    ];

    private static readonly CipherSuitesPolicy? BrowserSuitesPolicy =
        OperatingSystem.IsWindows() ? null : new CipherSuitesPolicy(Suites);

    /// <summary>
    /// Servers that needed the full list of <see cref="Suites"/>. Later connections to them skip the first handshake.
    /// </summary>
    private readonly ConcurrentDictionary<DnsEndPoint, bool> _legacyServers = new();

    /// <summary>
    /// Opens a TLS connection to <paramref name="server"/>. It tries .NET's default cipher suites first, because only then does
    /// .NET reuse its TLS context and resume sessions, which halves the CPU cost. If that fails, it reconnects with the browsers'
    /// suites.
    /// </summary>
    /// <param name="server">The server. Its certificate must match the host name.</param>
    /// <param name="credentials">The subscription's own certificate and CA, if any.</param>
    /// <param name="connect">Opens a TCP connection to the server.</param>
    /// <param name="cancellation">Cancels the connection and the handshake.</param>
    /// <exception cref="TlsException">The handshake failed. The message explains why.</exception>
    public async Task<SslStream> ConnectAsync(
        DnsEndPoint server, TlsCredentials? credentials, Func<Task<Stream>> connect, CancellationToken cancellation)
    {
        var host = server.Host.Trim('[', ']');
        if (credentials is not null)
        {
            // These sessions are never resumed, so the default suites would save nothing.
            return await AuthenticateAsync(await connect(), host, credentials, useBrowserSuites: true, cancellation);
        }

        if (!_legacyServers.ContainsKey(server))
        {
            try
            {
                return await AuthenticateAsync(await connect(), host, null, useBrowserSuites: false, cancellation);
            }
            catch (TlsException e) when (!e.IsCertificateError)
            {
                // Retry with more cipher suites, in case none was shared. For other causes, the retry gives a better error.
            }
        }

        var tls = await AuthenticateAsync(await connect(), host, null, useBrowserSuites: true, cancellation);
        if (tls.SslProtocol == SslProtocols.Tls12 && _legacyServers.TryAdd(server, true)
            && _legacyServers.Count > MaxLegacyServers)
        {
            _legacyServers.Clear();
        }

        return tls;
    }

    private static async Task<SslStream> AuthenticateAsync(
        Stream stream, string host, TlsCredentials? credentials, bool useBrowserSuites, CancellationToken cancellation)
    {
        string? certificateError = null;
        var wantsCertificate = false;
        var isForAnotherHost = false;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            AllowRenegotiation = credentials?.AllowsRenegotiation == true,
            // .NET's session cache is shared by the whole process, and does not tell trusted CAs apart.
            AllowTlsResume = credentials is null,
            ClientCertificateContext = credentials?.Client,
            CipherSuitesPolicy = useBrowserSuites ? BrowserSuitesPolicy : null,
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
            },
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
            {
                isForAnotherHost = errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch);
                certificateError = FindCertificateError(errors, chain, host, credentials);
                return certificateError is null;
            },
        };
        var hasCertificate = credentials?.Client is not null;
        if (useBrowserSuites && !hasCertificate)
        {
            // This callback only detects the server asking for one (remote is set).
            options.LocalCertificateSelectionCallback = (_, _, _, remote, _) =>
            {
                wantsCertificate |= remote is not null;
                return null!;
            };
        }

        var tls = new SslStream(stream);
        try
        {
            await tls.AuthenticateAsClientAsync(options, cancellation);
            return tls;
        }
        catch (Exception e) when (e is AuthenticationException or IOException or CryptographicException)
        {
            await tls.DisposeAsync();
            if (certificateError is not null && credentials is not { HasTrustedCa: true } && !HasTrustedRoots())
            {
                throw new NodeFaultException(
                    "This node trusts no CA: its certificate store is empty or unreadable.");
            }

            throw new TlsException(certificateError ?? DescribeHandshakeError(e, wantsCertificate, hasCertificate), e)
            {
                IsCertificateError = certificateError is not null,
                IsForAnotherHost = isForAnotherHost,
            };
        }
        catch
        {
            await tls.DisposeAsync();
            throw;
        }
    }

    /// <summary>A chain that the node does not trust is validated again with the subscription's CA.</summary>
    private static string? FindCertificateError(
        SslPolicyErrors errors, X509Chain? chain, string host, TlsCredentials? credentials)
    {
        if (credentials is not { HasTrustedCa: true }
            || chain is not { ChainElements: [var leaf, ..] }
            || !chain.ChainStatus.Any(s => s.Status is X509ChainStatusFlags.UntrustedRoot or X509ChainStatusFlags.PartialChain))
        {
            return errors == SslPolicyErrors.None ? null : DescribeCertificateError(errors, chain, host, hasTrustedCa: false);
        }

        // The policy contains the intermediate certificates that the server sent, and requires server authentication.
        using var own = new X509Chain { ChainPolicy = credentials.WithTrustedCa(chain.ChainPolicy) };
        errors = own.Build(leaf.Certificate) ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors : errors;
        using CertificateList elements = [.. own.ChainElements.Select(element => element.Certificate)];
        return errors == SslPolicyErrors.None ? null : DescribeCertificateError(errors, own, host, hasTrustedCa: true);
    }

    private static bool HasTrustedRoots() =>
        Enum.GetValues<StoreLocation>().Any(location =>
        {
            try
            {
                using var store = new X509Store(StoreName.Root, location, OpenFlags.ReadOnly);
                return store.Certificates.Count > 0;
            }
            catch (CryptographicException)
            {
                return false;
            }
        });

    /// <summary>
    /// Describes a TLS failure after the first handshake, or returns null if there was none. A server can renegotiate with
    /// TLS 1.2, and refuse the client certificate late with TLS 1.3.
    /// </summary>
    public static string? DescribeLateFailure(Exception failure, bool hasCertificate)
    {
        if (AlertOf(failure) is { } alert)
        {
            var wantsCertificate = alert is 42 or 116;
            return DescribeHandshakeError(failure, wantsCertificate, hasCertificate);
        }

        return failure.GetBaseException() switch
        {
            // .NET has no error code for this case.
            IOException e when e.Message.Contains(
                nameof(SslClientAuthenticationOptions.AllowRenegotiation), StringComparison.Ordinal) =>
                "TLS handshake failed: the endpoint asked to renegotiate, "
                + (hasCertificate
                    ? "which nodes on Windows do not support. Configure it to ask for the certificate in the first handshake."
                    : $"probably because it requires a {ErrorPhrase.ClientCertificate}. Add one in the settings."),
            AuthenticationException =>
                "TLS handshake failed: the endpoint switched to an untrusted or invalid certificate while renegotiating. "
                + "Configure the server to keep its certificate.",
            _ => null,
        };
    }

    private static string DescribeHandshakeError(Exception failure, bool wantsCertificate, bool hasCertificate) =>
        "TLS handshake failed: " + AlertOf(failure) switch
        {
            // Alert numbers are defined in RFC 8446, section 6.
            44 when hasCertificate =>
                $"the endpoint reports that the {ErrorPhrase.ClientCertificate} was revoked. "
                + $"{ErrorPhrase.ReplaceIt} in the settings.",
            45 when hasCertificate =>
                $"the endpoint reports that the {ErrorPhrase.ClientCertificate} {ErrorPhrase.HasExpired}. "
                + $"{ErrorPhrase.ReplaceIt} in the settings.",
            48 when hasCertificate =>
                $"the endpoint does not trust the CA of the {ErrorPhrase.ClientCertificate}. Add the CA on the server, and "
                + "include any intermediate certificates with the client certificate.",
            (42 or 43 or 46 or 49 or 51 or 116) and var alert when hasCertificate =>
                $"the endpoint refused the {ErrorPhrase.ClientCertificate} (TLS alert {alert}). Check that the certificate is "
                + "valid and that the server trusts its CA.",
            40 when hasCertificate =>
                $"the endpoint refused the {ErrorPhrase.ClientCertificate}, or there is no shared cipher suite. Check the "
                + "server's log.",
            null when hasCertificate && failure is IOException =>
                $"the endpoint closed the connection. Check that it accepts the {ErrorPhrase.ClientCertificate}, that HTTPS is "
                + "enabled on this port, and that no firewall is blocking it.",
            40 or 42 or 116 when wantsCertificate =>
                $"the endpoint requires a {ErrorPhrase.ClientCertificate}. Add one in the settings.",
            70 => "the endpoint supports only TLS 1.1 or older. Enable TLS 1.2 or 1.3 on the server.",
            40 =>
                "no shared cipher suite or TLS version. Enable TLS 1.2 or 1.3 on the server, with the cipher suites that "
                + "current browsers use.",
            112 =>
                "the server does not recognize the host name (SNI). Correct the URL, or add the name to the server's TLS "
                + "configuration.",
            { } alert => $"the server sent TLS alert {alert}. Check the server's log.",
            null when failure is AuthenticationException { InnerException: null } =>
                "the endpoint does not use TLS on this port. Correct the port in the URL, or enable HTTPS on it.",
            null when failure is IOException =>
                "the endpoint closed the connection. Check that HTTPS is enabled on this port, and that no firewall is "
                + "blocking it.",
            null when ReasonOf(failure.GetBaseException()) == UnsafeLegacyRenegotiation =>
                "the server does not support secure renegotiation (RFC 5746). Enable it or TLS 1.3 on the server or its load "
                + "balancer, which may need an update.",
            null =>
                $"the server's TLS configuration is invalid or unsupported (error {failure.GetBaseException().HResult:X8}). "
                + "Enable TLS 1.2 or 1.3 on the server, with the cipher suites that current browsers use.",
        };

    /// <summary>OpenSSL's reason code is in the low 23 bits of its error code.</summary>
    private static int? ReasonOf(Exception failure) => failure is CryptographicException ? failure.HResult & 0x7fffff : null;

    /// <summary>OpenSSL's reason code for an alert is 1000 plus the alert's number.</summary>
    private static int? AlertOf(Exception failure)
    {
        for (var e = failure; e is not null; e = e.InnerException)
        {
            if (ReasonOf(e) is > 1000 and < 1256 and var reason)
            {
                return reason - 1000;
            }
        }

        return null;
    }

    private static string DescribeCertificateError(SslPolicyErrors errors, X509Chain? chain, string host, bool hasTrustedCa) =>
        LacksIssuer(chain)
            ? $"{ErrorPhrase.TlsCertificate} chain is incomplete: the intermediate certificate is missing. Configure the server "
                + "to send the full chain: its own certificate, followed by every intermediate certificate."
            : $"{ErrorPhrase.TlsCertificate} "
                + $"{string.Join(" and ", CertificateProblems(errors, chain, host, hasTrustedCa).DefaultIfEmpty("is invalid"))}.";

    /// <summary>
    /// Whether the endpoint sent only its leaf certificate, and that certificate has an issuer download URL (AIA).
    /// </summary>
    private static bool LacksIssuer(X509Chain? chain) =>
        chain is { ChainElements: [var leaf] }
        && chain.ChainStatus.Any(s => s.Status == X509ChainStatusFlags.PartialChain)
        && leaf.Certificate.Extensions.OfType<X509AuthorityInformationAccessExtension>()
            .Any(e => e.EnumerateCAIssuersUris().Any());

    private static string FormatDate(DateTime local) =>
        local.ToUniversalTime().ToString("d MMMM yyyy", CultureInfo.InvariantCulture);

    /// <summary>Lists up to three of the host names that a certificate covers.</summary>
    private static string NamesIn(X509Certificate2? certificate)
    {
        var extension = certificate?.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        var names = extension is null
            ? []
            : extension.EnumerateDnsNames().Concat(extension.EnumerateIPAddresses().Select(ip => ip.ToString())).ToList();
        var shown = names.Take(3).Select(name => Truncation.Shorten(InvisibleCharacters.Remove(name), 100));
        return names.Count == 0 ? "no host" : $"{string.Join(", ", shown)}{(names.Count > 3 ? " and others" : "")}";
    }

    /// <summary>curl and browsers accept such a name, so the mismatch needs an explanation.</summary>
    private static bool FailsOnlyForUnderscore(X509Certificate2? certificate, string host) =>
        host.Split('.', 2) is [var label, var parent]
        && label.Contains('_', StringComparison.Ordinal)
        && certificate is not null
        && certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(names => names.EnumerateDnsNames())
            .Contains($"*.{parent.TrimEnd('.')}", StringComparer.OrdinalIgnoreCase);

    /// <summary>Describes each certificate error, with its .NET name so that users can search for it.</summary>
    private static IEnumerable<string> CertificateProblems(
        SslPolicyErrors errors, X509Chain? chain, string host, bool hasTrustedCa)
    {
        var leaf = chain?.ChainElements.FirstOrDefault()?.Certificate;
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            var cause = FailsOnlyForUnderscore(leaf, host) ? ", because a wildcard does not match a name with an underscore" : "";
            yield return $"is for {NamesIn(leaf)}, not for {host}{cause} (RemoteCertificateNameMismatch)";
        }

        foreach (var flag in chain?.ChainStatus.Select(s => s.Status).Distinct() ?? [])
        {
            yield return flag switch
            {
                X509ChainStatusFlags.NotTimeValid when leaf?.NotAfter < DateTime.Now =>
                    $"expired on {FormatDate(leaf.NotAfter)} (NotTimeValid)",
                X509ChainStatusFlags.NotTimeValid when leaf?.NotBefore > DateTime.Now =>
                    $"is not valid until {FormatDate(leaf.NotBefore)} (NotTimeValid)",
                X509ChainStatusFlags.NotTimeValid =>
                    "has an issuer certificate that is expired or not yet valid (NotTimeValid)",
                X509ChainStatusFlags.PartialChain =>
                    "is not trusted: either an intermediate certificate is missing and the server must send the full chain, or "
                    + $"it comes from a private CA that is not set as the {ErrorPhrase.TrustedCa} ({flag})",
                X509ChainStatusFlags.UntrustedRoot when hasTrustedCa =>
                    $"is not trusted: its chain leads to neither the {ErrorPhrase.TrustedCa} in the settings nor a public CA "
                    + $"({flag})",
                X509ChainStatusFlags.UntrustedRoot =>
                    "is not trusted: it is self-signed or issued by a private CA that is not set as the "
                    + $"{ErrorPhrase.TrustedCa} ({flag})",
                _ => $"is invalid ({flag})",
            };
        }
    }
}

/// <summary>The TLS handshake failed. The message is shown to users.</summary>
internal sealed class TlsException(string reason, Exception inner) : IOException(reason, inner)
{
    /// <summary>Whether certificate validation caused the failure.</summary>
    public bool IsCertificateError { get; init; }

    public bool IsForAnotherHost { get; init; }
}
