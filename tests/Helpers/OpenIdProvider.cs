using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Harness.Nodes;

namespace Webhook.Tests;

/// <summary>A real OpenID Connect provider on loopback.</summary>
internal sealed partial class OpenIdProvider : IDisposable
{
    private static readonly string Folder = Repository.PathOf("tests", "openid");

    private readonly int _port = Ports.Free();
    private readonly Process _process;

    private OpenIdProvider(string redirect, string trait) =>
        _process = Process.Start(new ProcessStartInfo("node", [Path.Combine(Folder, "provider.js"), $"{_port}", redirect, trait])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true
        })!;

    /// <summary>Secret of the clients that get tokens by client credentials; some of its signs have to be encoded.</summary>
    public const string ClientSecret = "s3cr:t/of+this%test&";

    public string Url => $"http://127.0.0.1:{_port}";

    /// <summary>Starts the provider with one registered redirect URI, and optionally a trait from <c>provider.js</c>.</summary>
    public static async Task<OpenIdProvider> StartAsync(string redirect = "http://127.0.0.1/unused", string trait = "")
    {
        await NpmPackages.InstallAsync(Folder);
        var provider = new OpenIdProvider(redirect, trait);
        using var http = new HttpClient();
        await Eventually.TrueAsync(
            async () =>
            {
                try
                {
                    return (await http.GetAsync(new Uri($"{provider.Url}/.well-known/openid-configuration"))).IsSuccessStatusCode;
                }
                catch (HttpRequestException) when (!provider._process.HasExited)
                {
                    return false;
                }
            },
            "the provider answers");
        return provider;
    }

    /// <summary>Calls the token introspection endpoint, as a customer's endpoint would.</summary>
    /// <param name="authorization">The whole header value.</param>
    public async Task<JsonElement> IntrospectAsync(string authorization)
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Url}/token/introspection")
        {
            Content = new FormUrlEncodedContent(new Dictionary<string, string> { ["token"] = authorization.Replace("Bearer ", "", StringComparison.Ordinal) }),
        };
        request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("webhook:client-secret-of-this-test"u8));
        using var answer = await http.SendAsync(request);
        return JsonElement.Parse(await answer.Content.ReadAsByteArrayAsync());
    }

    /// <summary>Has <paramref name="person"/> sign in there; what the dashboard answers in the end.</summary>
    /// <param name="browser">Keeps cookies, and follows redirects.</param>
    /// <param name="dashboard">Where the dashboard leads to the provider.</param>
    /// <param name="person">The name, which is the role, too.</param>
    public static async Task<HttpResponseMessage> SignInAsync(HttpClient browser, Uri dashboard, string person)
    {
        using var page = await browser.GetAsync(dashboard);
        var form = Form().Match(await page.Content.ReadAsStringAsync()).Groups[1].Value;
        using var fields = new FormUrlEncodedContent(new Dictionary<string, string> { ["prompt"] = "login", ["login"] = person, ["password"] = "any" });
        return await browser.PostAsync(new Uri(page.RequestMessage!.RequestUri!, form), fields);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    [GeneratedRegex("action=\"([^\"]+)\"")]
    private static partial Regex Form();
}
