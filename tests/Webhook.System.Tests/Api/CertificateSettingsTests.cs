using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Webhook.Tests.Api;

public sealed class CertificateSettingsTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Certificate_from_a_pfx_file_is_used_and_restored_from_an_export_and_its_key_is_shown_nowhere()
    {
        using var folder = new TempFolder();
        await using var node = await ApiNode.StartAsync();
        var root = TestCertificate.Create("Root", isCa: true);
        var client = TestCertificate.Create("Client", root, days: 20);
        await using var endpoint = await TlsEndpoint.StartAsync(TestCertificate.Create("Server", root).Load());
        var (pfx, ca, export) = (Path.Combine(folder.Path, "client.pfx"), Path.Combine(folder.Path, "ca.crt"), Path.Combine(folder.Path, "export"));
        await File.WriteAllBytesAsync(pfx, client.ToPkcs12("password"));
        await File.WriteAllTextAsync(ca, root.Pem);
        string[] url = ["--url", $"{node.Http.BaseAddress}"];
        string[] set = ["set", "a", "--callback-url", $"{endpoint.Url}", "--client-certificate", pfx, "--trusted-ca", ca];

        Assert.Contains("--certificate-password", (await CommandRunner.RunAsync(["subscription", .. set, .. url])).Error, StringComparison.Ordinal);
        var shown = await RunAsync([.. set, "--certificate-password", "password"]);
        Assert.Contains("CN=Client, issued by CN=Root", shown, StringComparison.Ordinal);
        Assert.Contains("expires on", shown, StringComparison.Ordinal);
        await RunAsync("test", "a");

        await node.SendAsync("a", "event-1");
        var sent = await node.GetAsync("/v1/subscriptions/a/events/event-1");
        Assert.Matches("(?s)--cert '<.*--key '<.*--cacert '<", sent.GetProperty("curl").GetString());
        Assert.Contains("-Certificate", sent.GetProperty("powershell").GetString(), StringComparison.Ordinal);

        // Separate files, with a chain whose root comes first.
        var (certificate, key) = (Path.Combine(folder.Path, "client.crt"), Path.Combine(folder.Path, "client.key"));
        await File.WriteAllTextAsync(certificate, client.Pem);
        await File.WriteAllTextAsync(key, client.Key);
        await RunAsync("set", "a", "--client-certificate", ca, "--client-certificate", certificate, "--client-key", key);
        await RunAsync("set", "a", "--client-key", key);

        // A certificate alone is paired with the stored key.
        Assert.Equal(HttpStatusCode.OK, await PutAsync(new { client_certificate = client.Pem }));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(new { client_certificate = root.Pem }));

        var (json, withSecrets) = (await node.GetAsync("/v1/export"), await node.OkAsync(HttpMethod.Post, "/v1/export/secrets"));
        var audit = await node.GetAsync("/v1/audit");
        Assert.All([shown, $"{json}", $"{withSecrets}", $"{audit}"], text => Assert.DoesNotContain("PRIVATE KEY", text, StringComparison.Ordinal));

        // A spreadsheet saves the certificates' line ends as CRLF, which is no change.
        await File.WriteAllTextAsync(export, (await RunAsync("export")).ReplaceLineEndings("\r\n"));
        Assert.DoesNotContain("client_", await RunAsync("import", export), StringComparison.Ordinal);
        await RunAsync("test", "a");

        await RunAsync("set", "a", "--client-certificate", "", "--trusted-ca", "");
        Assert.DoesNotMatch("--cert|--cacert|-Certificate", $"{await node.GetAsync("/v1/subscriptions/a/events/event-1")}");
        Assert.Contains("is not trusted", $"{await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/test")}", StringComparison.Ordinal);
        Assert.Contains("client_key", await ImportAsync(json), StringComparison.Ordinal);
        Assert.False((await node.GetAsync("/v1/subscriptions/a")).TryGetProperty("client_certificate", out _));
        await ImportAsync(withSecrets);
        Assert.Equal("CN=Client", (await node.GetAsync("/v1/subscriptions/a")).GetProperty("client_certificate").GetProperty("subject").GetString());
        await RunAsync("test", "a");
        Assert.DoesNotContain("client_", await ImportAsync(json), StringComparison.Ordinal);

        async Task<string> RunAsync(params string[] arguments)
        {
            var (code, output, error) = await CommandRunner.RunAsync(["subscription", .. arguments, .. url]);
            Assert.True(code == 0, output + error);
            return output + error;
        }

        async Task<HttpStatusCode> PutAsync(object settings) =>
            (await node.CallAsync(HttpMethod.Put, "/v1/subscriptions/a", JsonSerializer.Serialize(settings))).Status;

        async Task<string> ImportAsync(JsonElement page)
        {
            await File.WriteAllTextAsync(export, JsonNode.Parse($"{page}")!["subscriptions"]!.ToJsonString());
            var (_, output, error) = await CommandRunner.RunAsync(["subscription", "import", export, "--apply-state", .. url]);
            return output + error;
        }
    }
}
