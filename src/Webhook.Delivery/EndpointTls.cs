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
/// Secures connections to endpoints, and says what is wrong where that fails. Certificates are judged by what endpoints send and
/// this machine trusts, and nothing that they have it fetch.
/// </summary>
internal sealed class EndpointTls
{
    private const int MostOlder = 10_000;

    /// <summary>
    /// What current browsers and curl offer. By itself .NET offers on Linux only a few of them, and many servers that are a few
    /// years old know none of those.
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

    private static readonly CipherSuitesPolicy? Offered = OperatingSystem.IsWindows() ? null : new CipherSuitesPolicy(Suites);

    /// <summary>Servers that were reached only with all <see cref="Suites"/>.</summary>
    private readonly ConcurrentDictionary<DnsEndPoint, bool> _older = new();

    /// <summary>
    /// Makes a secure connection to <paramref name="server"/>. At first with .NET's own cipher suites, because only then it uses
    /// its TLS context and the server's session again, which halves the cost. If that fails, with all that browsers offer.
    /// </summary>
    /// <param name="server">Its host is the name that its certificate must have.</param>
    /// <param name="connect">Opens a connection to it.</param>
    /// <param name="cancellation">Ends all of it.</param>
    /// <exception cref="TlsException">No secure connection can be made; says why.</exception>
    public async Task<SslStream> ConnectAsync(DnsEndPoint server, Func<Task<Stream>> connect, CancellationToken cancellation)
    {
        var host = server.Host.Trim('[', ']');
        if (!_older.ContainsKey(server))
        {
            try
            {
                return await AuthenticateAsync(await connect(), host, asBrowsers: false, cancellation);
            }
            catch (TlsException e) when (!e.IsOfCertificate)
            {
                // Perhaps for want of a cipher suite. If not, the next connection finds out more.
            }
        }

        var tls = await AuthenticateAsync(await connect(), host, asBrowsers: true, cancellation);
        if (tls.SslProtocol == SslProtocols.Tls12 && _older.TryAdd(server, true) && _older.Count > MostOlder)
        {
            _older.Clear();
        }

        return tls;
    }

    private static async Task<SslStream> AuthenticateAsync(
        Stream stream, string host, bool asBrowsers, CancellationToken cancellation)
    {
        string? fault = null;
        var wantsCertificate = false;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            // An endpoint gets one handshake for each connection.
            AllowRenegotiation = false,
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
            },
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                (fault = errors == SslPolicyErrors.None ? null : CertificateFault(errors, chain, host)) is null,
        };
        if (asBrowsers)
        {
            options.CipherSuitesPolicy = Offered;
            // There is none to send. It is called with the endpoint's certificate when the endpoint asks for one.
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
            if (fault is not null && !TrustsAnybody())
            {
                throw new NodeFaultException(
                    "This node trusts no certificate authority: its certificate store is empty or cannot be read.");
            }

            throw new TlsException(fault ?? HandshakeFault(e, wantsCertificate), e) { IsOfCertificate = fault is not null };
        }
        catch
        {
            await tls.DisposeAsync();
            throw;
        }
    }

    private static bool TrustsAnybody() =>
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
    /// What the endpoint's TLS said when it ended the connection; null when that was not its doing. Since TLS 1.3 this can come
    /// after the handshake.
    /// </summary>
    public static string? RefusalOf(Exception failure) =>
        AlertOf(failure) is { } alert ? HandshakeFault(failure, wantsCertificate: alert is 42 or 116) : null;

    private static string HandshakeFault(Exception failure, bool wantsCertificate) =>
        AlertOf(failure) switch
        {
            // Alerts by their numbers in RFC 8446, section 6.
            40 or 42 or 116 when wantsCertificate =>
                "the endpoint asks for a client certificate, and this service has none. Have its server take POSTs to this URL "
                    + "without one; signatures show who sent them.",
            70 => "the endpoint offers only TLS 1.1 or older. Turn on TLS 1.2 or 1.3 on its server.",
            40 =>
                "the endpoint's server shares no cipher suite or TLS version with this service. Turn on TLS 1.2 or 1.3 with the "
                    + "suites that current browsers use.",
            112 =>
                "the endpoint's server has no site of this host name. Correct the URL, or add the name to its TLS configuration.",
            { } alert => $"the endpoint's server refused the secure connection (TLS alert {alert}). Its log should say why.",
            null when failure is AuthenticationException { InnerException: null } =>
                "the endpoint does not speak TLS at this port. Correct the port in the URL, or turn on HTTPS there.",
            null when failure is IOException =>
                "the endpoint closed the connection instead of securing it. Check that HTTPS is turned on at this port, and that "
                    + "no firewall is between.",
            null => $"the secure connection could not be set up ({failure.GetBaseException().Message.Split(':')[^1].Trim()}).",
        };

    /// <summary>OpenSSL's error for an alert is 1000 and the alert's number, in the lower 23 bits.</summary>
    private static int? AlertOf(Exception failure)
    {
        for (var e = failure; e is not null; e = e.InnerException)
        {
            if (e is CryptographicException && (e.HResult & 0x7fffff) is > 1000 and < 1256 and var reason)
            {
                return reason - 1000;
            }
        }

        return null;
    }

    private static string CertificateFault(SslPolicyErrors errors, X509Chain? chain, string host) =>
        LacksIssuer(chain)
            ? "the endpoint does not send its intermediate certificate; have its server send the full chain, which is its own "
                + "certificate followed by every intermediate one."
            : $"the endpoint's certificate is not valid: {string.Join(", ", Faults(errors, chain, host))}.";

    /// <summary>Whether the endpoint sent its own certificate alone, though that says where its issuer's can be had.</summary>
    private static bool LacksIssuer(X509Chain? chain) =>
        chain is { ChainElements: [var own] }
        && chain.ChainStatus.Any(s => s.Status == X509ChainStatusFlags.PartialChain)
        && own.Certificate.Extensions.OfType<X509AuthorityInformationAccessExtension>()
            .Any(e => e.EnumerateCAIssuersUris().Any());

    private static string DayOf(DateTime local) => local.ToUniversalTime().ToString("d MMMM yyyy", CultureInfo.InvariantCulture);

    /// <summary>The hosts that a certificate is for, as far as they fit in a sentence.</summary>
    private static string NamesIn(X509Certificate2? certificate)
    {
        var extension = certificate?.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        var names = extension is null
            ? []
            : extension.EnumerateDnsNames().Concat(extension.EnumerateIPAddresses().Select(ip => ip.ToString())).ToList();
        var shown = names.Take(3).Select(name => WholeCharacters.Shorten(InvisibleCharacters.Remove(name), 100));
        return names.Count == 0 ? "no host" : $"{string.Join(", ", shown)}{(names.Count > 3 ? " and others" : "")}";
    }

    /// <summary>What is wrong, each in words and by .NET's name, which can be looked up.</summary>
    private static IEnumerable<string> Faults(SslPolicyErrors errors, X509Chain? chain, string host)
    {
        var own = chain?.ChainElements.FirstOrDefault()?.Certificate;
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            yield return $"it is for {NamesIn(own)}, not for {host} (RemoteCertificateNameMismatch)";
        }

        foreach (var flag in chain?.ChainStatus.Select(s => s.Status).Distinct() ?? [])
        {
            yield return flag switch
            {
                X509ChainStatusFlags.NotTimeValid when own?.NotAfter < DateTime.Now =>
                    $"it expired on {DayOf(own.NotAfter)} (NotTimeValid)",
                X509ChainStatusFlags.NotTimeValid when own?.NotBefore > DateTime.Now =>
                    $"it is valid from {DayOf(own.NotBefore)} on (NotTimeValid)",
                X509ChainStatusFlags.NotTimeValid =>
                    "the certificate of its issuer has expired or is not valid yet (NotTimeValid)",
                X509ChainStatusFlags.UntrustedRoot or X509ChainStatusFlags.PartialChain =>
                    $"it is signed by itself or by a private authority, and not by one that is publicly trusted ({flag})",
                _ => flag.ToString(),
            };
        }
    }
}

/// <summary>A connection could not be secured; the message says why, for people.</summary>
internal sealed class TlsException(string reason, Exception inner) : IOException(reason, inner)
{
    /// <summary>Whether the endpoint's certificate is the reason.</summary>
    public bool IsOfCertificate { get; init; }
}
