using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Webhook.Delivery;

namespace Webhook.Tests.Security;

/// <summary>A whole URL and a fresh signature each let their holder post to the customer's endpoint.</summary>
public sealed class CredentialVisibilityTests : IAsyncLifetime
{
    private const string Credential = "OnlyCredential123";
    private const string Subscription = "/v1/subscriptions/chat";

    private static readonly string[] Roles = ["reader", "support", "helpdesk", "operator"];

    private ApiNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await ApiNode.StartAsync(
        [
            .. Roles.SelectMany((role, i) => new[] { $"{i}:Name={role}", $"{i}:Role={role}", $"{i}:Key={KeyOf(role)}" })
                .Select(setting => $"--Webhook:ApiKeys:{setting}"),
        ]);
        UseKey("operator");
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task No_route_shows_a_reader_the_path_or_query_of_a_URL()
    {
        await using var endpoint = new RawEndpoint(
            $"HTTP/1.1 301 Moved\r\nLocation: /moved/{Credential}\r\nContent-Length: {Credential.Length}\r\n\r\n{Credential}");
        var origin = endpoint.Url.GetLeftPart(UriPartial.Authority);
        var url = $"{origin}/services/{Credential}?sig={Credential}";
        var oauth = new { token_url = url, client_id = "client", client_secret = "value" };
        await PutAsync("chat", new { callback_url = url });
        await PutAsync("tokens", new { callback_url = origin, oauth });
        string[] ids = ["chat", "tokens"];
        foreach (var id in ids)
        {
            await _node.SendAsync(id, "event-1");
            await _node.AwaitAsync(id, view => view.GetProperty("phase").GetString() == "Waiting", $"{id} has failed");
        }

        await Eventually.TrueAsync(async () => await CountAsync("phase", "Waiting") == 2, "the list has both errors");
        var routes = (await _node.GetAsync("/openapi/v1.json")).GetProperty("paths").EnumerateObject()
            .Where(route => route.Value.TryGetProperty("get", out _))
            .Select(route => route.Name)
            .Concat(["/v1/subscriptions/{id}/attempts?failed=true", "/metrics"])
            .SelectMany(_ => ids, (route, id) => route.Replace("{id}", id, StringComparison.Ordinal))
            .Distinct().ToList();

        Assert.Superset(
            new HashSet<string> { Subscription, $"{Subscription}/attempts", "/v1/subscriptions/tokens" },
            await FindRoutesWithCredentialAsync("support", routes));
        Assert.Empty(await FindRoutesWithCredentialAsync("reader", routes));
        Assert.Equal(origin, (await _node.GetAsync(Subscription)).GetProperty("callback_url").GetString());
        Assert.Equal(HttpStatusCode.Forbidden, (await _node.CallAsync(HttpMethod.Get, "/v1/export")).Status);
        // A search must not confirm a guessed path.
        Assert.Equal(await CountAsync("host", url), await CountAsync("host", $"{origin}/wrong"));
    }

    [Fact]
    public async Task Only_a_role_that_may_replay_gets_a_signature()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(post => new Reply(200, post.Headers["webhook-signature"]));
        await PutAsync("chat", new { callback_url = endpoint.Url, secret = WebhookSignature.GenerateSecret() });
        await _node.SendAsync("chat", "event-1");
        await _node.AwaitAsync("chat", view => view.GetProperty("delivered").GetInt32() == 1, "the event is delivered");

        foreach (var (role, isSigned) in new[] { ("support", false), ("helpdesk", true), ("operator", true) })
        {
            UseKey(role);
            var shown = await _node.GetAsync($"{Subscription}/events/event-1");
            var (_, printed, _) = await CommandRunner.RunAsync(
                "event", "show", "chat", "event-1", "--url", $"{_node.Http.BaseAddress}", "--key", KeyOf(role));

            string[] texts = [$"{shown.GetProperty("curl")}", $"{shown.GetProperty("powershell")}", printed];
            Assert.All(texts, text => Assert.Contains("webhook-id", text, StringComparison.Ordinal));
            Assert.All(texts, text => Assert.Equal(isSigned, text.Contains("webhook-signature", StringComparison.Ordinal)));
            Assert.Equal(!isSigned, shown.TryGetProperty("signature_omitted", out _));
            Assert.Equal(!isSigned, printed.Contains("not signed", StringComparison.Ordinal));
            Assert.Equal("v1,[secret]", shown.GetProperty("attempts")[0].GetProperty("excerpt").GetString());
        }
    }

    private static string KeyOf(string role) => $"{role}-key-of-these-tests";

    private void UseKey(string role) =>
        _node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyOf(role));

    private Task<JsonElement> PutAsync(string id, object settings) =>
        _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));

    private async Task<int> CountAsync(string filter, string value) =>
        (await _node.GetAsync($"/v1/subscriptions?{filter}={Uri.EscapeDataString(value)}"))
            .GetProperty("subscriptions").GetArrayLength();

    private async Task<HashSet<string>> FindRoutesWithCredentialAsync(string role, List<string> routes)
    {
        UseKey(role);
        HashSet<string> found = [];
        foreach (var route in routes)
        {
            using var response = await _node.Http.GetAsync(new Uri(route, UriKind.Relative));
            if ((await response.Content.ReadAsStringAsync()).Contains(Credential, StringComparison.OrdinalIgnoreCase))
            {
                found.Add(route);
            }
        }

        return found;
    }
}
