using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Delivery;

/// <summary>How a node process handles the machine's trust store, system proxies and unusual TLS endpoints.</summary>
public sealed class TrustTests(TrustingNode shared) : IClassFixture<TrustingNode>
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private readonly EndpointAuthority _authority = shared.Authority;

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Trusted_certificate_is_accepted_until_it_expires()
    {
        await using var good = await TlsEndpoint.StartAsync(_authority.Issue());
        await using var expired = await TlsEndpoint.StartAsync(_authority.Issue(expired: true));
        Assert.Equal("Delivered", (await TestAsync("good", good.Url)).GetProperty("outcome").GetString());
        var failed = await TestAsync("expired", expired.Url);
        Assert.Equal("Failed", failed.GetProperty("outcome").GetString());
        Assert.Contains("NotTimeValid", failed.GetProperty("error").GetString(), StringComparison.Ordinal);
        Assert.Equal((1, 0), (good.Requests, expired.Requests));
    }

    [Fact]
    public async Task TLS_renegotiation_fails_the_attempt_immediately()
    {
        var port = Ports.Free();
        using var server = await StartOpenSslAsync(port, "-tls1_2");
        var received = new TaskCompletionSource();
        var answered = new TaskCompletionSource();
        server.OutputDataReceived += (_, line) =>
        {
            (line.Data?.StartsWith("ACCEPT", StringComparison.Ordinal) == true ? answered : null)?.TrySetResult();
            (line.Data?.Contains("webhook-id: ", StringComparison.Ordinal) == true ? received : null)?.TrySetResult();
        };
        try
        {
            server.BeginOutputReadLine();
            await answered.Task.WaitAsync(WaitTimeout);
            var testing = TestAsync("renegotiating", new Uri($"https://127.0.0.1:{port}/"));
            await received.Task.WaitAsync(WaitTimeout);
            // This command makes the server renegotiate.
            await server.StandardInput.WriteLineAsync("R");
            await server.StandardInput.FlushAsync();
            var attempt = await testing.WaitAsync(WaitTimeout);
            Assert.Equal("Failed", attempt.GetProperty("outcome").GetString());
            Assert.DoesNotContain("Timed out", attempt.GetProperty("error").GetString(), StringComparison.Ordinal);
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync();
        }
    }

    [Fact]
    public async Task Legacy_cipher_suites_work_and_need_a_second_connection_only_once()
    {
        foreach (var suite in new[]
        {
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
            TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
            TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA, TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        })
        {
            await using var endpoint = await TlsEndpoint.StartAsync(_authority.IssueRsa(), suite);
            var connections = 0;
            for (var time = 1; time <= 2; time++)
            {
                connections = endpoint.Connections;
                var attempt = await TestAsync($"{suite}", endpoint.Url);
                Assert.True(attempt.GetProperty("outcome").GetString() == "Delivered", $"{suite}: {attempt}");
            }

            Assert.Equal(connections + 1, endpoint.Connections);
        }
    }

    [Fact]
    public async Task New_connections_resume_the_TLS_session()
    {
        var port = Ports.Free();
        using var server = await StartOpenSslAsync(port);
        try
        {
            await PrintedUntilAsync(server, "ACCEPT");
            for (var time = 1; time <= 2; time++)
            {
                var testing = TestAsync("resumed", new Uri($"https://localhost:{port}/"));
                var printed = await PrintedUntilAsync(server, "webhook-id: ");
                await server.StandardInput.WriteAsync("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
                await server.StandardInput.FlushAsync();
                Assert.Equal("Delivered", (await testing).GetProperty("outcome").GetString());
                Assert.Equal(time == 2, printed.Contains("Reused session-id"));
            }
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync();
        }
    }

    [Fact]
    public async Task TLS_errors_are_actionable()
    {
        foreach (var (setup, reason) in new (string[], string)[]
        {
            (["-tls1_2", "-Verify", "1"], "the endpoint requires a client certificate"),
            (["-tls1_3", "-Verify", "1"], "the endpoint requires a client certificate"),
            (["-tls1_1", "-cipher", "DEFAULT@SECLEVEL=0"], "the endpoint supports only TLS 1.1"),
            (["-tls1_2", "-cipher", "ECDHE-ECDSA-ARIA128-GCM-SHA256"], "no shared cipher suite"),
        })
        {
            var port = Ports.Free();
            using var server = await StartOpenSslAsync(port, setup);
            try
            {
                await PrintedUntilAsync(server, "ACCEPT");
                var attempt = await TestAsync($"endpoint-{port}", new Uri($"https://127.0.0.1:{port}/"));
                Assert.StartsWith($"TLS handshake failed: {reason}", attempt.GetProperty("error").GetString(), StringComparison.Ordinal);
            }
            finally
            {
                server.Kill();
                await server.WaitForExitAsync();
            }
        }

        await using var plain = await ScriptedEndpoint.StartAsync();
        var unsecured = await TestAsync("plain", new Uri(plain.Url.Replace("http://", "https://", StringComparison.Ordinal)));
        Assert.StartsWith("TLS handshake failed: the endpoint does not use TLS", unsecured.GetProperty("error").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Missing_intermediate_certificate_is_reported_and_not_downloaded()
    {
        using var intermediate = new EndpointAuthority(_authority);
        using var sent = intermediate.Certificate;
        await using var shop = ShopOf(sent);
        await using var forgetful = await TlsEndpoint.StartAsync(intermediate.Issue(named: shop.Url));
        await using var whole = await TlsEndpoint.StartAsync(intermediate.Issue(named: shop.Url), sent);

        var failed = await TestAsync("forgetful", forgetful.Url);
        Assert.StartsWith("TLS certificate chain is incomplete", failed.GetProperty("error").GetString(), StringComparison.Ordinal);
        Assert.Equal("Delivered", (await TestAsync("whole", whole.Url)).GetProperty("outcome").GetString());
        Assert.Equal((0, 0, 1), (shop.Connections, forgetful.Requests, whole.Requests));
        Assert.Empty(Directory.EnumerateFiles(shared.Home.Path, "*.pfx", SearchOption.AllDirectories));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Missing_second_intermediate_is_named_before_a_private_CA()
    {
        using var second = new EndpointAuthority(_authority, "Second intermediate");
        using var first = new EndpointAuthority(second, "First intermediate");
        using var sent = first.Certificate;
        await using var endpoint = await TlsEndpoint.StartAsync(first.Issue(), sent);

        var error = (await TestAsync("half-chain", endpoint.Url)).GetProperty("error").GetString();

        Assert.Matches("intermediate.*private CA.*trusted CA", error);
        Assert.DoesNotContain("self-signed", error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Untrusted_remoting_certificate_triggers_no_downloads()
    {
        using var folder = new TempFolder();
        using var ours = ShortKeys.Open(folder.Path);
        using var intermediate = new EndpointAuthority(_authority);
        using var issuer = intermediate.Certificate;
        await using var shop = ShopOf(issuer);
        using var shown = intermediate.Issue(named: shop.Url);
        using var node = new NodeProcess(
            $"--Webhook:Remoting:Tls:CertificatePath={ours.Issue("node")}",
            $"--Webhook:Remoting:Tls:AuthorityPath={ours.CertificatePath}");
        await node.StartAsync();

        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, node.Setup.RemotingPort);
        await using var stream = new SslStream(connection.GetStream(), false, (_, certificate, _, _) => certificate is not null);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "node",
            ClientCertificateContext = SslStreamCertificateContext.Create(shown, null, offline: true)
        };
        // The node has validated the certificate by the time it closes the connection.
        var refused = await Record.ExceptionAsync(async () =>
        {
            await stream.AuthenticateAsClientAsync(options).WaitAsync(WaitTimeout);
            Assert.Equal(0, await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(WaitTimeout));
        });
        Assert.True(refused is null or IOException or AuthenticationException, $"{refused}");
        Assert.Equal(0, shop.Connections);
    }

    /// <summary>The issuer download URL (AIA) for test certificates. It really serves the issuer.</summary>
    private static RawEndpoint ShopOf(X509Certificate2 issuer) => new(async (stream, stop) =>
    {
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {issuer.RawData.Length}\r\n\r\n"), stop);
        await stream.WriteAsync(issuer.RawData, stop);
    });

    private static async Task<List<string>> PrintedUntilAsync(Process server, string last)
    {
        List<string> lines = [""];
        while (!lines[^1].StartsWith(last, StringComparison.Ordinal))
        {
            lines.Add((await server.StandardOutput.ReadLineAsync().WaitAsync(WaitTimeout))!);
        }

        return lines;
    }

    private async Task<Process> StartOpenSslAsync(int port, params string[] setup)
    {
        using var certificate = _authority.Issue();
        using var key = certificate.GetECDsaPrivateKey()!;
        var file = Path.Combine(shared.Home.Path, $"{port}.pem");
        await File.WriteAllTextAsync(file, $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
        string[] arguments = ["s_server", "-accept", $"127.0.0.1:{port}", "-cert", file, "-key", file, .. setup];
        return Process.Start(new ProcessStartInfo("openssl", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
    }

    /// <summary>The node's report for a test POST to <paramref name="url"/>.</summary>
    private async Task<JsonElement> TestAsync(string id, Uri url)
    {
        await shared.Node.CreateSubscriptionAsync(id, url.AbsoluteUri);
        using var answer = await shared.Node.Api.PostAsync(new Uri($"/v1/subscriptions/{id}/test", UriKind.Relative), null);
        answer.EnsureSuccessStatusCode();
        return await answer.Content.ReadFromJsonAsync<JsonElement>();
    }
}

/// <summary>A node that trusts one CA.</summary>
public sealed class TrustingNode : IAsyncLifetime
{
    internal EndpointAuthority Authority { get; } = new();

    /// <summary>The home directory of the node's user.</summary>
    internal TempFolder Home { get; } = new();

    internal NodeProcess Node { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Linux.Require("SSL_CERT_FILE");
        var trusted = Path.Combine(Home.Path, "trusted.pem");
        await File.WriteAllTextAsync(trusted, Authority.Pem);
        var environment = new Dictionary<string, string> { ["SSL_CERT_FILE"] = trusted, ["HOME"] = Home.Path };
        Node = new NodeProcess(
            new NodeSetup { Environment = environment, Settings = ["--Webhook:Delivery:AllowedNetworks:1=::1"] });
        await Node.StartAsync();
    }

    public Task DisposeAsync()
    {
        Node?.Dispose();
        Authority.Dispose();
        Home.Dispose();
        return Task.CompletedTask;
    }
}
