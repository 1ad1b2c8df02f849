using System.Text;
using System.Text.Json;
using MimeKit;
using Webhook.Cluster.Mail;
using Webhook.Harness.Nodes;
using Webhook.Tests.Security;

namespace Webhook.Tests.Mail;

/// <summary>SMTP with TLS and authentication, and the errors reported when either fails.</summary>
public sealed class MailServerTests : IDisposable
{
    private readonly EndpointAuthority _authority = new();
    private readonly TempFolder _folder = new();

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_test_message_shows_whether_the_settings_work_and_never_the_password()
    {
        Linux.Require("SSL_CERT_FILE");
        await using var server = await EximServer.StartAsync(_authority);
        using var node = await StartAsync(server.Port, "StartTls");
        var (code, output, error) = await CommandRunner.RunAsync("mail", "test", "operator@example.com", "--url", $"{node.Setup.Url}");
        Assert.True(code == 0, $"{output}{error}");
        var mail = Assert.Single(await server.MailsAsync());
        Assert.Equal(("Test email", "operator@example.com"), (mail.Subject, mail.To.ToString()));
        // "esmtpsa" is Exim's name for authenticated SMTP over TLS.
        Assert.Contains("with esmtpsa", mail.Headers["Received"], StringComparison.Ordinal);
        Assert.Equal("auto-generated", mail.Headers["Auto-Submitted"]);

        var (refused, said, complaint) =
            await CommandRunner.RunAsync("mail", "test", "unknown@example.com", "--url", $"{node.Setup.Url}");
        Assert.Equal(1, refused);
        Assert.Contains("550 5.1.1 nobody of this name here", said, StringComparison.Ordinal);
        Assert.Null(PlantedSecrets.FindIn(output + error + said + complaint));

        using (var byTlsPort = await StartAsync(server.TlsPort, "Always"))
        {
            Assert.True((await TestAsync(byTlsPort)).GetProperty("sent").GetBoolean());
        }

        using (var anonymous = await StartAsync(server.Port, "StartTls", "--Webhook:Mail:User=", "--Webhook:Mail:Password="))
        {
            var answer = (await TestAsync(anonymous)).GetProperty("answer").GetString();
            Assert.Contains("requires authentication", answer, StringComparison.Ordinal);
        }

        await server.SetPasswordAsync("another-password");
        await FailsAsync("refused the login (535 ", "STARTTLS", "PLAIN");
        await FailsAsync("does not offer authentication", "STARTTLS");
        await FailsAsync("supports only XOAUTH2", "STARTTLS", "XOAUTH2");
        await FailsAsync("does not offer STARTTLS");

        node.Terminate();
        await node.ExitedAsync();
        var log = string.Concat(Directory.GetFiles(_folder.Path, "*.log").Select(File.ReadAllText));
        Assert.Contains("/v1/mail/test", log, StringComparison.Ordinal);
        Assert.Null(PlantedSecrets.FindIn(log));
        // The search would find the password, also as AUTH PLAIN sends it.
        var login = Encoding.UTF8.GetBytes($"\0{EximServer.User}\0{EximServer.Password}");
        Assert.NotNull(PlantedSecrets.FindIn(login));
        Assert.NotNull(PlantedSecrets.FindIn(Convert.ToBase64String(login)));

        async Task FailsAsync(string fault, params string[] offers)
        {
            await server.OfferAsync(offers);
            var outcome = await TestAsync(node);
            Assert.False(outcome.GetProperty("sent").GetBoolean());
            Assert.StartsWith(
                $"127.0.0.1:{server.Port} {fault}", outcome.GetProperty("answer").GetString(), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(false, "Webhook:Mail:Tls to none")]
    [InlineData(true, "Webhook:Mail:Tls to always")]
    public async Task Untrusted_certificate_and_the_port_for_implicit_TLS_name_the_setting(bool isTlsPort, string advice)
    {
        await using var server = await EximServer.StartAsync(_authority);
        var options = new MailOptions { Host = "127.0.0.1", Port = isTlsPort ? server.TlsPort : server.Port };
        await using var client = new MailServer(options, "https://webhooks.example.com");
        using var mail = new MimeMessage();

        var failure = await Assert.ThrowsAsync<MailServerException>(() => client.SendAsync(mail, CancellationToken.None));

        Assert.Contains(advice, failure.Message, StringComparison.Ordinal);
    }

    private async Task<NodeProcess> StartAsync(int port, string tls, params string[] settings)
    {
        var trusted = Path.Combine(_folder.Path, "trusted.pem");
        await File.WriteAllTextAsync(trusted, _authority.Pem);
        var node = new NodeProcess(new NodeSetup
        {
            Environment = new Dictionary<string, string> { ["SSL_CERT_FILE"] = trusted },
            LogFile = Path.Combine(_folder.Path, $"{Guid.NewGuid()}.log"),
            LogLevel = "Debug",
            Settings =
            [
                "--Webhook:Mail:Host=127.0.0.1", $"--Webhook:Mail:Port={port}", $"--Webhook:Mail:Tls={tls}",
                "--Webhook:Mail:From=webhooks@example.com", $"--Webhook:Mail:User={EximServer.User}",
                $"--Webhook:Mail:Password={EximServer.Password}", "--Webhook:Http:PublicUrl=https://localhost",
                .. settings,
            ],
        });
        await node.StartAsync();
        return node;
    }

    private static async Task<JsonElement> TestAsync(NodeProcess node)
    {
        using var answer = await node.Api.PostAsJsonAsync("/v1/mail/test", new { to = "operator@example.com" });
        var json = await answer.Content.ReadAsStringAsync();
        Assert.Null(PlantedSecrets.FindIn(json));
        return JsonSerializer.Deserialize<JsonElement>(json);
    }
}
