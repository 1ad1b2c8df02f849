using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.StaticAssets;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

/// <summary>Lists every route of a node, and who may call it. A new route needs a row.</summary>
[Trait("Category", "Gate")]
public sealed class RouteAccessTests : IAsyncLifetime
{
    private const string Id = "customer";

    private static readonly string[] Roles =
        [.. Enum.GetValues<ApiRole>().OrderBy(role => role == ApiRole.Operator).Select(role => $"{role}".ToLowerInvariant())];

    private static readonly (string Route, string Keys)[] Api =
    [
        ("POST /v1/events", "sender operator"),
        ("POST /v1/subscriptions/{id}/events", "sender operator"),
        ("POST /v1/subscriptions/{id}/typed-events", "sender operator"),
        ("GET /v1/outboxes/{id}/checkpoint", "sender operator"),
        ("PUT /v1/outboxes/{id}/checkpoint", "sender operator"),
        ("GET /v1/event-types", "reader support helpdesk application operator"),
        ("GET /v1/audit", "reader support helpdesk operator"),
        ("GET /v1/cluster", "reader support helpdesk operator"),
        ("GET /v1/cluster/losses", "reader support helpdesk operator"),
        ("GET /v1/outboxes", "reader support helpdesk operator"),
        ("GET /v1/subscriptions", "reader support helpdesk application operator"),
        ("GET /v1/subscriptions/{id}", "reader support helpdesk application operator"),
        ("GET /v1/subscriptions/{id}/attempts", "reader support helpdesk application operator"),
        ("GET /v1/subscriptions/{id}/contact", "reader support helpdesk operator"),
        ("GET /v1/subscriptions/{id}/rejections", "reader support helpdesk operator"),
        ("GET /metrics", "reader support helpdesk operator"),
        ("GET /v1/subscriptions/{id}/comparison", "support helpdesk operator"),
        ("GET /v1/subscriptions/{id}/events", "support helpdesk operator"),
        ("GET /v1/subscriptions/{id}/events/{eventId}", "support helpdesk operator"),
        ("GET /v1/subscriptions/{id}/replays", "support helpdesk operator"),
        ("GET /v1/subscriptions/{id}/statement", "support helpdesk operator"),
        ("POST /v1/learners/search", "support helpdesk operator"),
        ("POST /v1/subscriptions/{id}/check", "helpdesk operator"),
        ("POST /v1/subscriptions/{id}/replay", "helpdesk operator"),
        ("POST /v1/subscriptions/{id}/replays/{replayId}/continue", "helpdesk operator"),
        ("DELETE /v1/subscriptions/{id}/replays/{replayId}", "helpdesk operator"),
        ("POST /v1/subscriptions/{id}/resume", "helpdesk application operator"),
        ("POST /v1/subscriptions/{id}/test", "helpdesk application operator"),
        ("GET /v1/export", "operator"),
        ("POST /v1/export/secrets", "operator"),
        ("POST /v1/cluster/down", "operator"),
        ("POST /v1/cluster/leave", "operator"),
        ("POST /v1/erasures", "operator"),
        ("POST /v1/mail/test", "operator"),
        ("POST /v1/outboxes/{id}/retire", "operator"),
        ("POST /v1/rejections/resolve", "operator"),
        ("PUT /v1/subscriptions/{id}", "application operator"),
        ("POST /v1/subscriptions/{id}/check-export", "operator"),
        ("POST /v1/subscriptions/{id}/confirm", "operator"),
        ("POST /v1/subscriptions/{id}/contact/verify", "operator"),
        ("POST /v1/subscriptions/{id}/customer-pause", "application operator"),
        ("DELETE /v1/subscriptions/{id}/customer-pause", "application operator"),
        ("POST /v1/subscriptions/{id}/drop", "operator"),
        ("POST /v1/subscriptions/{id}/dry-run", "operator"),
        ("POST /v1/subscriptions/{id}/link", "application operator"),
        ("POST /v1/subscriptions/{id}/pause", "operator"),
        ("POST /v1/subscriptions/{id}/remove", "operator"),
        ("POST /v1/subscriptions/{id}/preview", "operator"),
        ("POST /v1/subscriptions/{id}/rejections/resolve", "operator"),
        ("POST /v1/subscriptions/{id}/secret", "application operator"),
        ("POST /v1/subscriptions/{id}/secret/keep-previous", "application operator"),
        ("POST /v1/subscriptions/{id}/validate", "operator"),
        ("DELETE /v1/subscriptions/{id}", "application operator"),
        ("DELETE /v1/subscriptions/{id}/events/{eventId}", "operator"),
        ("DELETE /v1/subscriptions/{id}/links", "application operator"),
    ];

    private static readonly (string Route, string Sessions)[] Pages =
    [
        ("GET /", "support helpdesk operator"),
        ("GET /audit", "support helpdesk operator"),
        ("GET /cluster", "support helpdesk operator"),
        ("GET /learners", "support helpdesk operator"),
        ("GET /not-found", "support helpdesk operator"),
        ("GET /subscriptions", "support helpdesk operator"),
        ("GET /_framework/opaque-redirect", "support helpdesk operator"),
        ("GET /subscriptions/{Id}", "customer support helpdesk operator"),
        ("GET /subscriptions/{id}/statement/{year:int}/{month:int}", "customer support helpdesk operator"),
        ("GET /_blazor", "other-customer customer support helpdesk operator"),
        ("GET /_blazor/negotiate", "other-customer customer support helpdesk operator"),
        ("GET /_blazor/disconnect", "other-customer customer support helpdesk operator"),
        ("GET /_blazor/initializers", "other-customer customer support helpdesk operator"),
    ];

    /// <summary>These need neither a key nor a session. The forms among them check the key or token that they are sent.</summary>
    private static readonly string[] Public =
    [
        "GET /healthz/live", "GET /healthz/ready", "GET /openapi/v1.json", "GET /logo",
        "GET /docs", "GET /docs/lesson.json", "GET /docs/lesson.schema.json", "GET /docs/event-types/{type}.json",
        "GET /sign-in", "POST /sign-in", "GET /sign-in/account", "POST /sign-out",
        "GET /link", "POST /link", "POST /link/confirm", "POST /link/continue", "POST /link/decline",
        "GET /link/invite", "POST /link/invite/accept", "POST /link/invite/open", "POST /link/invite/test",
        "POST /link/invite/verify",
    ];

    private readonly List<(string Name, ScriptlessBrowser Client)> _callers = [];
    private ScriptedEndpoint _endpoint = null!;
    private ApiNode _node = null!;

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync();
        _node = await ApiNode.StartAsync(
        [
            .. Roles.SelectMany((role, i) => new[]
            {
                $"--Webhook:ApiKeys:{i}:Name={role}", $"--Webhook:ApiKeys:{i}:Key={KeyFor(role)}",
                $"--Webhook:ApiKeys:{i}:Role={role}",
            }),
            // Single sign-on adds a route.
            $"--Webhook:SignIn:Authority={_endpoint.Url}", "--Webhook:SignIn:ClientId=webhook",
            "--Webhook:Http:TrustedProxies:0=127.0.0.1",
        ]);
        _node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyFor("operator"));
    }

    public async Task DisposeAsync()
    {
        _callers.ForEach(caller => caller.Client.Dispose());
        await _node.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    [Fact]
    public async Task Every_route_admits_exactly_the_callers_in_its_row()
    {
        await AddCallersAsync();
        string[] expected =
        [
            .. Api.SelectMany(row => row.Keys.Split(' ').Select(role => $"{row.Route}: {role} key")),
            .. Pages.SelectMany(row => row.Sessions.Split(' ').Select(user => $"{row.Route}: {user} session")),
            .. Public.SelectMany(route => _callers.Select(caller => $"{route}: {caller.Name}")),
        ];

        List<string> admitted = [];
        foreach (var (name, client) in _callers)
        {
            foreach (var route in ListRoutes())
            {
                if (await IsAdmittedAsync(client.Http, route))
                {
                    admitted.Add($"{route}: {name}");
                }
            }
        }

        string[] faults =
        [
            .. ListRoutes().Except(Api.Concat(Pages).Select(row => row.Route)).Except(Public).Select(r => $"{r} has no row"),
            .. admitted.Except(expected).Select(call => $"{call} was admitted"),
            .. expected.Except(admitted).Select(call => $"{call} was not admitted"),
        ];
        Assert.True(faults.Length == 0, string.Join('\n', faults));
    }

    [Theory]
    [InlineData("active")]
    [InlineData("paused")]
    [InlineData("cancelled")]
    public async Task On_every_route_an_application_finds_a_subscription_without_a_customer_missing_and_leaves_it_unchanged(
        string state)
    {
        var path = $"/v1/subscriptions/{Id}";
        await _node.CreateAsync(Id, _endpoint.Url);
        if (state != "active")
        {
            await (state == "paused" ? _node.OkAsync(HttpMethod.Post, $"{path}/pause") : _node.OkAsync(HttpMethod.Delete, path));
        }

        var before = await ReadStateAsync();
        var application = AddCaller("application key").Http;
        application.DefaultRequestHeaders.Authorization = new("Bearer", KeyFor("application"));

        foreach (var route in ListRoutes().Where(route => route.Contains(" /v1/subscriptions/{id}", StringComparison.Ordinal)))
        {
            var unknown = await CallAsync(route, "unknown");
            Assert.Matches("^4", unknown);
            Assert.Equal($"{route} {unknown}", $"{route} {await CallAsync(route, Id)}");
        }

        Assert.Equal(before, await ReadStateAsync());
        Assert.Empty(_endpoint.All);

        async Task<string> ReadStateAsync() => $"{await _node.GetAsync(path)} {await _node.GetAsync("/v1/audit")}";

        async Task<string> CallAsync(string route, string id)
        {
            var parts = route.Split(' ');
            using var request = new HttpRequestMessage(new HttpMethod(parts[0]), Regex.Replace(parts[1], "{.*?}", id));
            request.Content = parts[0] == "PUT" ? JsonContent.Create(new { callback_url = _endpoint.UrlOf("other") }) : null;
            using var response = await application.SendAsync(request);
            var body = Regex.Replace(await response.Content.ReadAsStringAsync(), "\"trace_id\":\".*?\"", "");
            return $"{(int)response.StatusCode} {body}";
        }
    }

    private static string KeyFor(string role) => $"{role}-key-of-this-test";

    private static async Task<bool> IsAdmittedAsync(HttpClient client, string route)
    {
        var parts = route.Split(' ');
        var path = Regex.Replace(parts[1].Replace("{year:int}/{month:int}", "2026/1", StringComparison.Ordinal), "{.*?}", Id);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), path);
        using var response = await client.SendAsync(request);
        Assert.NotEqual(HttpStatusCode.TooManyRequests, response.StatusCode);
        return response.StatusCode switch
        {
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => false,
            HttpStatusCode.Found => !response.Headers.Location!.OriginalString.Contains("?from=", StringComparison.Ordinal),
            // The portal does not reveal that another customer's subscription exists.
            HttpStatusCode.NotFound => !path.StartsWith("/subscriptions/", StringComparison.Ordinal),
            _ => true,
        };
    }

    /// <summary>All methods of a route share its policy, so the first one stands for the others.</summary>
    private IEnumerable<string> ListRoutes() =>
        from route in _node.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        where route.Metadata.GetMetadata<StaticAssetDescriptor>() is null
        let method = route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods[0] ?? "GET"
        select $"{method} /{route.RoutePattern.RawText!.Trim('/')}";

    /// <summary>The operator's key comes last, because its requests cancel the subscription and revoke the links.</summary>
    private async Task AddCallersAsync()
    {
        AddCaller("anonymous");
        foreach (var id in new[] { Id, "other-customer" })
        {
            await _node.CreateAsync(id, _endpoint.Url);
            var link = (await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/link")).GetProperty("link").GetString()!;
            (await AddCaller($"{id} session").SubmitAsync("/link", "/link", ("token", link.Split('#')[1]))).Dispose();
        }

        foreach (var role in Roles)
        {
            (await AddCaller($"{role} session").SignInAsync(KeyFor(role))).Dispose();
        }

        foreach (var role in Roles.Prepend("unknown"))
        {
            AddCaller($"{role} key").Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyFor(role));
        }
    }

    private ScriptlessBrowser AddCaller(string name)
    {
        var client = new ScriptlessBrowser(_node);
        _callers.Add((name, client));
        // With one IP address, the callers would exhaust the rate limit for anonymous requests.
        client.Http.DefaultRequestHeaders.Add("X-Forwarded-For", $"192.0.2.{_callers.Count}");
        return client;
    }
}
