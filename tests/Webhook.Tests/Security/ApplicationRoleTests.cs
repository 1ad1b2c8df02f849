using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Tests.Operations;

namespace Webhook.Tests.Security;

/// <summary>What an application key can do on the routes that admit it. <c>RouteAccessTests</c> lists those routes.</summary>
public sealed class ApplicationRoleTests : IClassFixture<ApplicationNode>, IDisposable
{
    private const string Url = "https://example.com/hook?sig=1";

    private readonly string _id = $"app-{Guid.NewGuid():N}";
    private readonly ApiNode _node;
    private readonly HttpClient _application;

    public ApplicationRoleTests(ApplicationNode keyed)
    {
        _node = keyed.Node;
        _application = new HttpClient { BaseAddress = _node.Http.BaseAddress };
        _application.DefaultRequestHeaders.Authorization = new("Bearer", ApplicationNode.Key);
    }

    private string Path => $"/v1/subscriptions/{_id}";

    public void Dispose() => _application.Dispose();

    [Fact]
    public async Task It_manages_a_subscription_from_its_creation_to_its_cancellation()
    {
        Assert.Equal("422 customer", await RefusalAsync("PUT", Path, new { callback_url = Url }));
        await OkAsync("PUT", Path, new { callback_url = Url, customer = "acme", authorization = "Bearer stored" });
        Assert.Equal("HR", $"{(await OkAsync("PUT", Path, new { name = "HR" })).GetProperty("name")}");
        Assert.Equal(Url, $"{(await OkAsync("GET", Path)).GetProperty("callback_url")}");
        foreach (var action in new[] { "secret", "secret", "secret/keep-previous", "resume", "link", "customer-pause" })
        {
            await OkAsync("POST", $"{Path}/{action}");
        }

        await _node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        var resumed = await OkAsync("DELETE", $"{Path}/customer-pause");
        Assert.Contains("operator", $"{resumed.GetProperty("warning")}", StringComparison.Ordinal);
        Assert.Equal("409 ", await RefusalAsync("POST", $"{Path}/resume"));
        Assert.Equal("422 callback_url", await RefusalAsync("PUT", Path, new { callback_url = "https://other.example.com/" }));
        Assert.Equal("409 customer", await RefusalAsync("PUT", Path, new { customer = "globex" }));

        await OkAsync("DELETE", $"{Path}/links");
        await OkAsync("DELETE", Path);
        Assert.Equal("409 id", await RefusalAsync("PUT", Path, new { callback_url = Url, customer = "acme" }));
        Assert.Equal("403 discard", await RefusalAsync("PUT", $"{Path}?discard=false", new { callback_url = Url }));
        var latest = (await _node.GetAsync($"/v1/audit?subscription={_id}")).GetProperty("changes")[0];
        Assert.Equal("web cancel", $"{latest.GetProperty("by")} {latest.GetProperty("change")}");
    }

    [Theory]
    [InlineData("max_in_flight", "2")]
    [InlineData("secret", "null")]
    [InlineData("pause", "true")]
    [InlineData("keep_credentials", "true")]
    [InlineData("allow_legacy_expressions", "true")]
    [InlineData("encrypted_secrets", """{"authorization":"CfDJ8"}""")]
    public async Task An_operators_field_is_forbidden(string field, string value)
    {
        var body = JsonElement.Parse($$"""{"callback_url":"{{Url}}","customer":"acme","{{field}}":{{value}} }""");
        Assert.Equal($"403 {field}", await RefusalAsync("PUT", Path, body));
    }

    [Fact]
    public async Task A_list_has_only_subscriptions_with_a_customer()
    {
        var host = $"{_id}.example.com";
        await _node.CreateAsync($"{_id}-own", $"https://{host}/");
        await OkAsync("PUT", Path, new { callback_url = $"https://{host}/", customer = "acme" });
        var list = $"/v1/subscriptions?host={host}";
        await Eventually.TrueAsync(
            async () => (await _node.GetAsync(list)).GetProperty("subscriptions").GetArrayLength() == 2, "both are listed");

        var page = await OkAsync("GET", $"{list}&limit=1");

        Assert.Equal(_id, $"{Assert.Single(page.GetProperty("subscriptions").EnumerateArray()).GetProperty("id")}");
        Assert.Equal(JsonValueKind.Null, page.GetProperty("next").ValueKind);
    }

    [Fact]
    public async Task It_gets_no_response_text_and_no_signature()
    {
        await using var endpoint = new RawEndpoint("HTTP/1.1 302 Found\r\nLocation: /echoed\r\nContent-Length: 6\r\n\r\nechoed");
        await OkAsync("PUT", Path, new { callback_url = endpoint.Url, customer = "acme" });
        await OkAsync("POST", $"{Path}/secret");
        await _node.SendAsync(_id, "event-1");
        await _node.AwaitAsync(_id, view => $"{view.GetProperty("phase")}" == "Waiting", "the attempt has failed");

        (string Method, string Path)[] requests = [("GET", Path), ("GET", $"{Path}/attempts"), ("POST", $"{Path}/test")];
        foreach (var (method, path) in requests)
        {
            Assert.Contains("echoed", $"{await _node.OkAsync(new HttpMethod(method), path)}", StringComparison.Ordinal);
            var shown = $"{await OkAsync(method, path)}";
            Assert.Contains("302", shown, StringComparison.Ordinal);
            Assert.DoesNotMatch("echoed|signature|Sampleson", shown);
        }
    }

    [Fact]
    public async Task Its_errors_have_no_hint_for_operators()
    {
        await using var node = await ApiNode.StartAsync([.. ApplicationNode.Keys, "--Webhook:Delivery:AllowHttp=false"]);
        foreach (var (key, hasHint) in new[] { (KeyedNode.OperatorKey, true), (ApplicationNode.Key, false) })
        {
            node.Http.DefaultRequestHeaders.Authorization = new("Bearer", key);
            var (_, problem) = await node.CallAsync(
                HttpMethod.Put, Path, """{"callback_url":"http://example.com/","customer":"acme"}""");
            Assert.Equal(hasHint, $"{problem.GetProperty("detail")}".Contains("AllowHttp", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task No_change_reveals_the_settings_of_a_subscription_without_a_customer()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=client", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        var pem = certificate.ExportCertificatePem();
        var settings = new
        {
            callback_url = Url,
            authorization = "Bearer stored",
            filter = "score_percent > `1`",
            client_certificate = pem,
            client_key = key.ExportPkcs8PrivateKeyPem(),
        };
        await _node.OkAsync(HttpMethod.Put, Path, JsonSerializer.Serialize(settings));
        await _node.CreateAsync($"{_id}-blank", Url);
        await _node.OkAsync(HttpMethod.Delete, $"{Path}-blank");
        (string Method, string Route, object Body)[] requests =
        [
            ("PUT", "", new { customer = "acme" }),
            ("PUT", "", new { customer = "acme", callback_url = "https://other.example.com/" }),
            ("PUT", "", new { customer = "acme", client_certificate = pem }),
            ("PUT", "", new { customer = "acme", event_types = new List<string> { "lesson.completed", "course.completed" } }),
            ("POST", "/link", new { customer = "acme", invite = true }),
        ];

        foreach (var (method, route, body) in requests)
        {
            var (status, problem) = await CallAsync(method, $"{Path}{route}", body);
            var (_, blank) = await CallAsync(method, $"{Path}-blank{route}", body);
            Assert.InRange((int)status, 400, 499);
            Assert.Equal($"{blank.GetProperty("detail")}", $"{problem.GetProperty("detail")}");
        }
    }

    [Fact]
    public async Task A_subscription_that_an_operator_creates_meanwhile_is_not_taken_over()
    {
        var client = OvertakenClient.Create<PutSubscription>(_node, () => _node.CreateAsync(_id, Url));
        var writer = ActivatorUtilities.CreateInstance<SettingsWriter>(_node.Services, client);
        var operations = ActivatorUtilities.CreateInstance<SubscriptionOperations>(_node.Services, writer);
        var change = SettingsChange.None with { CallbackUrl = Url, Customer = "acme", Filter = "score_percent > `1`" };

        var reply = await operations.PutAsync(Callers.Staff(ApiRole.Application), _id, change);

        Assert.Equal(CommandError.Conflict, reply.Rejection?.Reason);
        Assert.False((await _node.GetAsync(Path)).TryGetProperty("customer", out _));
    }

    [Fact]
    public async Task It_changes_nothing_while_an_older_node_is_a_member()
    {
        await OkAsync("PUT", Path, new { callback_url = Url, customer = "acme" });
        var mixed = _node.Services.GetRequiredService<DeliveryPolicy>() with { HasOlderMember = () => true };
        var runner = ActivatorUtilities.CreateInstance<OperationRunner>(_node.Services, mixed);
        var operations = ActivatorUtilities.CreateInstance<SubscriptionOperations>(_node.Services, runner);

        var reply = await operations.CancelAsync(Callers.Staff(ApiRole.Application), _id);

        Assert.Contains("upgrade", reply.Rejection?.Detail, StringComparison.Ordinal);
        Assert.False((await operations.CancelAsync(Callers.Staff(ApiRole.Operator), _id)).IsRejected);
    }

    [Fact]
    public async Task Its_invitation_carries_a_customer_that_the_holder_cannot_change()
    {
        var link = $"{Path}/link";
        Assert.Equal("422 customer", await RefusalAsync("POST", link, new { invite = true }));
        Assert.Equal("422 customer", await RefusalAsync("POST", link, new { invite = true, customer = "no id" }));
        Assert.Equal("422 name", await RefusalAsync("POST", link, new { invite = true, customer = "acme", name = "a\nb" }));
        Assert.Equal("422 customer", await RefusalAsync("POST", link, new { customer = "acme" }));
        var revoked = await InviteAsync();
        await OkAsync("DELETE", $"{Path}/links");
        using var browser = new ScriptlessBrowser(_node);

        Assert.Equal(HttpStatusCode.Gone, await AcceptAsync(revoked));
        Assert.Equal(HttpStatusCode.OK, await AcceptAsync(await InviteAsync()));

        var view = await OkAsync("GET", Path);
        Assert.Equal("acme|HR system", $"{view.GetProperty("customer")}|{view.GetProperty("name")}");

        async Task<string> InviteAsync()
        {
            var (_, output, _) = await CommandRunner.RunWithKeyAsync(
                ApplicationNode.Key, "subscription", "link", _id, "--invite", "--customer", "acme ", "--name", "HR system",
                "--output", "json", "--url", $"{_node.Http.BaseAddress}");
            return $"{JsonElement.Parse(output).GetProperty("link")}".Split('#')[1];
        }

        async Task<HttpStatusCode> AcceptAsync(string token)
        {
            using var response = await browser.SubmitAsync(
                "/link/invite", "/link/invite/accept", ("token", token), ("callback_url", Url), ("customer", "globex"));
            return response.StatusCode;
        }
    }

    private async Task<(HttpStatusCode Status, JsonElement Body)> CallAsync(string method, string path, object? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await _application.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return (response.StatusCode, JsonElement.Parse(text.Length == 0 ? "{}" : text));
    }

    private async Task<JsonElement> OkAsync(string method, string path, object? body = null)
    {
        var (status, response) = await CallAsync(method, path, body);
        Assert.True((int)status < 300, $"{method} {path}: {response}");
        return response;
    }

    private async Task<string> RefusalAsync(string method, string path, object? body = null)
    {
        var (status, problem) = await CallAsync(method, path, body);
        return $"{(int)status} {(problem.TryGetProperty("field", out var field) ? field.GetString() : null)}";
    }
}
