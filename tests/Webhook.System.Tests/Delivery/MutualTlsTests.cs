using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Subscriptions with and without their own certificates, on nginx with session resumption and on Apache with renegotiation.</summary>
public sealed class MutualTlsTests : IDisposable
{
    private static readonly TestCertificate Root = TestCertificate.Create("Root", isCa: true);
    private static readonly TestCertificate Issuer = TestCertificate.Create("Issuer", Root, isCa: true);
    private static readonly TlsSettings TrustOnly = new(null, null, Root.Pem);
    private static readonly TlsSettings Ann = WithCertificate(TestCertificate.Create("ann", Issuer), Issuer.Pem);
    private static readonly TlsSettings Bob = WithCertificate(TestCertificate.Create("bob", Root));

    private readonly TempFolder _folder = new();
    private readonly WebhookHttpClient _poster = Posting.Poster();

    public void Dispose()
    {
        _poster.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("TLSv1.2")]
    [InlineData("TLSv1.3")]
    [Trait("Category", "Gate")]
    public async Task No_subscription_benefits_from_the_certificate_or_CA_of_another(string protocol)
    {
        await using var nginx = await StartAsync(protocol);
        var stranger = TestCertificate.Create("Stranger", isCa: true);
        // The second path closes each connection, so that sessions could be resumed.
        foreach (var url in new[] { UrlOf(nginx), UrlOf(nginx, "close"), UrlOf(nginx, "close") })
        {
            var (ann, bob) = (await PostAsync("ann", Ann, url), await PostAsync("bob", Bob, url));
            Assert.StartsWith($"CN=ann {protocol} resumed=. ", ann.Excerpt, StringComparison.Ordinal);
            Assert.StartsWith($"CN=bob {protocol} resumed=. ", bob.Excerpt, StringComparison.Ordinal);
            Assert.Contains("requires a client certificate", (await PostAsync("anonymous", TrustOnly, url)).Error, StringComparison.Ordinal);
            Assert.Contains("refused the client certificate", (await PostAsync("foreign", WithCertificate(stranger), url)).Error, StringComparison.Ordinal);
            foreach (var distrusting in new[] { null, Ann with { TrustedCa = null }, Ann with { TrustedCa = stranger.Pem } })
            {
                Assert.Contains("is not trusted", (await PostAsync("distrusting", distrusting, url)).Error, StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData("TLSv1.2")]
    [InlineData("TLSv1.3")]
    public async Task Connection_is_reused_only_by_its_subscription_and_until_the_settings_change(string protocol)
    {
        await using var nginx = await StartAsync(protocol);
        var url = UrlOf(nginx);
        var first = (await PostAsync("ann", Ann, url)).Excerpt;
        Assert.Equal(first, (await PostAsync("ann", Ann, url)).Excerpt);
        Assert.NotEqual(first, (await PostAsync("twin", Ann, url)).Excerpt);
        Assert.Equal(400, (await PostAsync("ann", TrustOnly, url)).Status);
        var second = (await PostAsync("ann", Ann, url)).Excerpt;
        _poster.CloseConnections("ann");
        Assert.Distinct([first, second, (await PostAsync("ann", Ann, url)).Excerpt]);
    }

    [Fact]
    public async Task Token_requests_and_checks_use_the_certificate_through_a_proxy()
    {
        await using var nginx = await StartAsync("TLSv1.3");
        await using var proxy = await ProxyServer.StartForwardAsync();
        var options = new DeliveryOptions { Proxy = $"127.0.0.1:{proxy.Port}" };
        using var poster = Posting.Poster(options, new SystemNameResolver(options), "127.0.0.0/8");
        var request = Request("ann", Ann, UrlOf(nginx));
        request = request with
        {
            Settings = request.Settings with
            {
                OAuth = new OAuthClient($"{UrlOf(nginx, "token")}", "client", new Secret("secret"), null)
            }
        };

        var result = await new CheckSequence(
            request.Settings,
            async check => await poster.PostAsync(
                request with { OmitsClientCertificate = check.OmitsClientCertificate },
                CancellationToken.None)).RunAsync(isForOperators: false);

        Assert.True(result.Checks[0].Passed, result.Checks[0].Advice);
        Assert.True(result.Checks.Single(check => check.Name == "missing_client_certificate") is { Passed: true, Status: 400, Advice: null });
        Assert.Null(result.Warning);
        Assert.Contains($"CONNECT 127.0.0.1:{nginx.Port} ", proxy.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Trusted_CA_relaxes_no_other_check_and_certificates_cause_no_downloads()
    {
        await using var downloads = new RawEndpoint("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
        var named = WithCertificate(TestCertificate.Create("named", Issuer, issuerUrl: downloads.Url));
        var selfSigned = TestCertificate.Create("server");
        foreach (var (server, host, error) in new (TestCertificate, string, string?)[]
        {
            (selfSigned, "127.0.0.1", null),
            (TestCertificate.Create("server", Root), "customer.example", "NameMismatch"),
            (TestCertificate.Create("server", Root, days: -1), "127.0.0.1", "expired"),
            (TestCertificate.Create("server", Root, usage: TestCertificate.ClientOnly), "127.0.0.1", "NotValidForUsage"),
            (TestCertificate.Create("server", Issuer, issuerUrl: downloads.Url), "127.0.0.1", "incomplete"),
        })
        {
            await using var endpoint = await TlsEndpoint.StartAsync(server.Load());
            using var poster = Posting.Poster(names: new ScriptedNames([System.Net.IPAddress.Loopback]));
            var url = new Uri($"https://{host}:{endpoint.Url.Port}/");
            var result = await poster.PostAsync(Request("ann", named with { TrustedCa = Root.Pem + selfSigned.Pem }, url), CancellationToken.None);
            Assert.True(
                error is null
                    ? result.Outcome == Outcome.Delivered
                    : result.Error?.Contains(error, StringComparison.Ordinal) == true,
                $"{error}: {result.Error}");
        }

        Assert.Empty(downloads.Requests);
    }

    [Theory]
    [InlineData("TLSv1.2")]
    [InlineData("TLSv1.3")]
    public async Task Endpoint_may_ask_for_the_certificate_after_it_has_seen_the_path(string protocol)
    {
        await using var apache = await StartApacheAsync(protocol, "<Location /required>\nSSLVerifyClient require\n</Location>");
        var url = UrlOf(apache, "required");
        for (var i = 0; i < 2; i++)
        {
            var result = await PostAsync("ann", Ann, url);
            Assert.True(result.Outcome == Outcome.Delivered, result.Error + apache.Log);
        }

        Assert.Contains("requires a client certificate", (await PostAsync("anonymous", TrustOnly, url)).Error, StringComparison.Ordinal);
        Assert.Contains(
            "client certificate",
            (await PostAsync("foreign", WithCertificate(TestCertificate.Create("Stranger")), url)).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_without_the_certificate_shows_whether_a_renegotiating_endpoint_requires_it()
    {
        await using var apache = await StartApacheAsync(
            "TLSv1.2", "<Location /required>\nSSLVerifyClient require\n</Location>\n<Location /optional>\nSSLVerifyClient optional\n</Location>");
        Assert.Equal(Outcome.Failed, await OutcomeAsync("required"));
        Assert.Equal(Outcome.Delivered, await OutcomeAsync("optional"));

        async Task<Outcome> OutcomeAsync(string path) =>
            (await _poster.PostAsync(Request("ann", Ann, UrlOf(apache, path)) with { OmitsClientCertificate = true }, CancellationToken.None)).Outcome;
    }

    [Fact]
    public async Task Renegotiation_cannot_switch_to_an_untrusted_certificate()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using var second = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var secondPem = $"{second.ExportCertificatePem()}\n";
        // The path needs a cipher suite for which the server has only the second certificate.
        await using var apache = await StartApacheAsync("TLSv1.2", $"""
            SSLCertificateFile {Save("second.pem", secondPem + key.ExportPkcs8PrivateKeyPem())}
            SSLCipherSuite ECDHE-ECDSA-AES128-GCM-SHA256
            <Location /switch>
            SSLCipherSuite ECDHE-RSA-AES128-GCM-SHA256
            </Location>
            """);

        var url = UrlOf(apache, "switch");
        Assert.Contains("switched to an untrusted", (await PostAsync("ann", Ann, url)).Error, StringComparison.Ordinal);
        Assert.Equal(Outcome.Delivered, (await PostAsync("ann", Ann, UrlOf(apache))).Outcome);
        Assert.Equal(Outcome.Delivered, (await PostAsync("both", Ann with { TrustedCa = Root.Pem + secondPem }, url)).Outcome);
    }

    private static TlsSettings WithCertificate(TestCertificate client, string issuers = "") =>
        new(client.Pem + issuers, TestVault.Shared.Encrypt(new Secret(client.Key)), Root.Pem);

    private static Uri UrlOf(ProxyServer nginx, string path = "") => new($"https://127.0.0.1:{nginx.Port}/{path}");

    private static PostRequest Request(string id, TlsSettings? tls, Uri url)
    {
        var request = Posting.Request(url);
        return request with { SubscriptionId = id, Settings = request.Settings with { Tls = tls } };
    }

    private Task<PostResult> PostAsync(string id, TlsSettings? tls, Uri url) => _poster.PostAsync(Request(id, tls, url), CancellationToken.None);

    private string Save(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, text);
        return path;
    }

    private Task<ProxyServer> StartApacheAsync(string protocol, string directives)
    {
        var server = TestCertificate.Create("server", Root);
        return ProxyServer.StartApacheAsync($"""
            SSLProtocol {protocol}
            SSLCertificateFile {Save("server.pem", server.Pem + server.Key)}
            SSLCACertificateFile {Save("roots.pem", Root.Pem)}
            SSLVerifyDepth 2
            {directives}
            """);
    }

    private async Task<ProxyServer> StartAsync(string protocol)
    {
        var roots = Save("roots.pem", Root.Pem);
        using var certificate = TestCertificate.Create("server", Root).Load();
        const string identity = "return 200 '$ssl_client_s_dn $ssl_protocol resumed=$ssl_session_reused connection=$connection';";
        return await ProxyServer.StartReverseAsync(
            $$"""
            ssl_protocols {{protocol}};
            ssl_session_cache shared:sessions:1m;
            ssl_client_certificate {{roots}};
            ssl_verify_client on;
            ssl_verify_depth 2;
            location / { {{identity}} }
            location /close { keepalive_timeout 0; {{identity}} }
            location /token { return 200 '{"access_token":"a-long-token"}'; }
            """,
            certificate);
    }
}
