using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

[Trait("Category", "Gate")]
public sealed class ApiKeyTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Key_is_configured_as_text_or_as_a_hash_and_the_hash_itself_is_no_key()
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes("operator-key-of-this-test")));
        await using var node = await ApiNode.StartAsync(
            "--Webhook:ApiKeys:0:Name=lessons", "--Webhook:ApiKeys:0:Key=sender-key-of-this-test",
            "--Webhook:ApiKeys:0:Role=sender",
            "--Webhook:ApiKeys:1:Name=ops", $"--Webhook:ApiKeys:1:KeyHash={hash}", "--Webhook:ApiKeys:1:Role=operator");

        Assert.Equal(HttpStatusCode.Unauthorized, await PutAsync(node, null));
        Assert.Equal(HttpStatusCode.Unauthorized, await PutAsync(node, hash));
        Assert.Equal(HttpStatusCode.Forbidden, await PutAsync(node, "sender-key-of-this-test"));
        Assert.Equal(HttpStatusCode.Created, await PutAsync(node, "operator-key-of-this-test"));
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "sender-key-of-this-test");
        await node.SendAsync("keys-1", "event-1");
    }

    [Fact]
    public async Task Reader_sees_no_learner_data_support_sees_it_and_a_403_names_the_role_to_use()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(post => new Reply(200, Encoding.UTF8.GetString(post.Body)));
        await using var node = await ApiNode.StartAsync(
        [
            .. KeyedNode.Keys,
            "--Webhook:ApiKeys:2:Name=prometheus", "--Webhook:ApiKeys:2:Key=reader-key-of-this-test",
            "--Webhook:ApiKeys:2:Role=reader",
            "--Webhook:ApiKeys:3:Name=help-desk", "--Webhook:ApiKeys:3:Key=support-key-of-this-test",
            "--Webhook:ApiKeys:3:Role=support",
        ]);
        As(KeyedNode.OperatorKey);
        await node.CreateAsync("roles-1", endpoint.Url);
        await node.SendAsync("roles-1", "event-1");
        await node.AwaitAsync("roles-1", view => view.GetProperty("delivered").GetInt64() == 1, "the event is delivered");
        const string conflicting = """
            {"user":{"id":"1","name":"A","email":""},"lesson":{"id":"2","title":"Planted"},"completed_at":"2026-01-02T03:04:05Z"}
            """;
        await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/roles-1/events", conflicting, "event-1");
        await Eventually.TrueAsync(SeesRejectedLessonAsync, "the rejection is stored");

        foreach (var (key, seesAll) in new[] { ("reader-key-of-this-test", false), ("support-key-of-this-test", true) })
        {
            As(key);
            var attempt = (await node.GetAsync("/v1/subscriptions/roles-1/attempts")).GetProperty("attempts")[0];
            Assert.Equal(seesAll, attempt.GetProperty("excerpt").GetString() is not null);
            Assert.Equal(seesAll, await SeesRejectedLessonAsync());
        }

        // A 403 names the least role that is allowed.
        foreach (var (key, method, path, role) in new[]
        {
            (KeyedNode.SenderKey, HttpMethod.Get, "", "reader"),
            (KeyedNode.SenderKey, HttpMethod.Get, "/events", "support"),
            ("reader-key-of-this-test", HttpMethod.Get, "/events/event-1", "support"),
            ("reader-key-of-this-test", HttpMethod.Post, "/events", "sender"),
            ("support-key-of-this-test", HttpMethod.Post, "/pause", "operator"),
            ("support-key-of-this-test", HttpMethod.Post, "/test", "helpdesk"),
        })
        {
            As(key);
            var (_, problem) = await node.CallAsync(method, $"/v1/subscriptions/roles-1{path}");
            Assert.Contains($"{role} role", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }

        async Task<bool> SeesRejectedLessonAsync() =>
            $"{await node.GetAsync("/v1/subscriptions/roles-1/rejections")}".Contains("Planted", StringComparison.Ordinal);

        void As(string key) => node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", key);
    }

    [Fact]
    public async Task Changes_are_logged_with_key_name_status_and_escaped_path()
    {
        await using var node = await ApiNode.StartAsync(
            "--Webhook:ApiKeys:0:Name=ops", "--Webhook:ApiKeys:0:Key=operator-key-of-this-test", "--Webhook:ApiKeys:0:Role=operator",
            "--Logging:LogLevel:Webhook.Cluster.Api.Security.AuditLog=Information");
        var lines = new LogLines();
        node.Services.GetRequiredService<ILoggerFactory>().AddProvider(lines);
        await PutAsync(node, "operator-key-of-this-test");
        await node.SendAsync("keys-1", "event-1");
        await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/a%0Ab/pause");
        await node.GetAsync("/v1/subscriptions/keys-1");
        Assert.Equal(
            [
                "Key ops called PUT /v1/subscriptions/keys-1: 201",
                "Key ops called POST /v1/subscriptions/a%0Ab/pause: 404",
            ],
            lines.Where(l => l.StartsWith("Key ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Accepted_and_unselected_events_are_logged_at_debug_level_and_rejected_events_as_information()
    {
        await using var node = await ApiNode.StartAsync($"--Logging:LogLevel:{AuditLog.Category}=Debug");
        await node.CreateAsync("keys-1", "http://127.0.0.1:9/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/keys-1/pause");
        using var logs = new FakeLoggerProvider();
        node.Services.GetRequiredService<ILoggerFactory>().AddProvider(logs);

        await node.SendAsync("keys-1", "event-1");
        await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/keys-1/events", "{}");
        await node.CallAsync(
            HttpMethod.Post, "/v1/subscriptions/keys-1/events", """{"type":"a","timestamp":"2026-03-01T09:30:00Z"}""", "event-2");

        var records = logs.Collector.GetSnapshot().Where(r => r.Category == AuditLog.Category).ToList();
        Assert.Equal([LogLevel.Debug, LogLevel.Information, LogLevel.Debug], records.Select(r => r.Level));
        string[] fields = ["Key", "Method", "Path", "Status"];
        Assert.Equal(["loopback", "POST", "/v1/subscriptions/keys-1/events", "202"], fields.Select(records[0].GetStructuredStateValue));
        Assert.Equal("422", records[1].GetStructuredStateValue("Status"));
    }

    [Fact]
    public async Task The_cluster_call_shows_this_member_and_its_shards()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Cluster:Roles:0=web");
        await node.CreateAsync("cluster-1", "https://example.com/hook");
        var cluster = await node.GetAsync("/v1/cluster");
        var member = Assert.Single(cluster.GetProperty("members").EnumerateArray());
        Assert.Equal(
            ("Up", true, true),
            (member.GetProperty("status").GetString(), member.GetProperty("reachable").GetBoolean(),
                member.GetProperty("leader").GetBoolean()));
        Assert.Equal("web", member.GetProperty("roles")[0].GetString());
        var region = Assert.Single(cluster.GetProperty("regions").EnumerateArray());
        Assert.Equal(1, region.GetProperty("entities").GetInt32());
    }

    [Fact]
    public async Task OpenAPI_document_describes_every_route()
    {
        var node = shared.Node;
        var paths = (await node.GetAsync("/openapi/v1.json")).GetProperty("paths");
        var described = (
            from path in paths.EnumerateObject()
            from method in path.Value.EnumerateObject()
            select (Method: method.Name.ToUpperInvariant(), Path: path.Name, Tag: method.Value.GetProperty("tags")[0].GetString())
        ).ToList();
        var mapped =
            from route in node.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            let path = route.RoutePattern.RawText!.TrimEnd('/')
            where path.StartsWith("/v1", StringComparison.Ordinal)
            from method in route.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods
            select $"{method} {path}";
        Assert.Equal(mapped.Order(), described.Select(route => $"{route.Method} {route.Path}").Order());

        Assert.Equal(["/v1/mail/test"], described.Where(route => route.Tag == "Mail").Select(route => route.Path));
        Assert.All(
            described.Where(route => route.Tag == "Subscriptions"),
            route => Assert.Matches("^/v1/(subscriptions|export(/secrets)?$)", route.Path));
    }

    private static async Task<HttpStatusCode> PutAsync(ApiNode node, string? key)
    {
        node.Http.DefaultRequestHeaders.Authorization = key is null ? null : new AuthenticationHeaderValue("Bearer", key);
        const string body = """{"callback_url":"http://127.0.0.1:9/hook"}""";
        return (await node.CallAsync(HttpMethod.Put, "/v1/subscriptions/keys-1", body)).Status;
    }
}
