using System.Net;
using System.Net.Http.Headers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Dashboard;

public sealed class OpenIdSignInTests
{
    [Fact]
    public async Task Users_get_their_role_from_the_identity_provider_and_are_logged_by_name()
    {
        var url = $"http://127.0.0.1:{Ports.Free()}";
        using var provider = await OpenIdProvider.StartAsync($"{url}/sign-in/callback");
        await using var node = await ApiNode.StartAsync(
            [.. KeyedNode.Keys, $"--Webhook:Http:Url={url}", $"--Webhook:SignIn:Authority={provider.Url}", "--Webhook:SignIn:ClientId=webhook", "--Webhook:SignIn:ClientSecret=client-secret-of-this-test",
                "--Logging:LogLevel:Webhook.Cluster.Api.Security.AuditLog=Information"]);
        var lines = new LogLines();
        node.Services.GetRequiredService<ILoggerFactory>().AddProvider(lines);
        Assert.Equal((HttpStatusCode.OK, "/cluster"), await SignInAsync("operator"));
        Assert.Equal((HttpStatusCode.OK, "/cluster"), await SignInAsync("support"));
        Assert.Equal((HttpStatusCode.Forbidden, "/sign-in/callback"), await SignInAsync("stranger"));
        Assert.Equal(
            ["operator@example.com signed in to the dashboard as Operator", "support@example.com signed in to the dashboard as Support"],
            lines.Where(line => line.Contains("signed in", StringComparison.Ordinal)));

        async Task<(HttpStatusCode, string)> SignInAsync(string person)
        {
            using var browser = new HttpClient { DefaultRequestHeaders = { Accept = { new MediaTypeWithQualityHeaderValue("text/html") } } };
            using var page = await OpenIdProvider.SignInAsync(browser, new Uri($"{url}/sign-in/account?from=%2Fcluster"), person);
            return (page.StatusCode, page.RequestMessage!.RequestUri!.AbsolutePath);
        }
    }
}
