using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

[Trait("Category", "Gate")]
public sealed class ApiKeyTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Sender_key_only_sends_events_operator_key_has_full_access_and_no_key_has_none()
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes("operator-key-of-this-test")));
        await using var node = await ApiNode.StartAsync(
            "--Webhook:ApiKeys:0:Name=lessons", "--Webhook:ApiKeys:0:Key=sender-key-of-this-test", "--Webhook:ApiKeys:0:Role=sender",
            "--Webhook:ApiKeys:1:Name=ops", $"--Webhook:ApiKeys:1:KeyHash={hash}", "--Webhook:ApiKeys:1:Role=operator");

        Assert.Equal(HttpStatusCode.Unauthorized, await PutAsync(node, null));
        Assert.Equal(HttpStatusCode.Unauthorized, await PutAsync(node, "wrong"));
        Assert.Equal(HttpStatusCode.Forbidden, await PutAsync(node, "sender-key-of-this-test"));
        Assert.Equal(HttpStatusCode.Created, await PutAsync(node, "operator-key-of-this-test"));
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "sender-key-of-this-test");
        await node.SendAsync("keys-1", "event-1");
        Assert.Equal(HttpStatusCode.Forbidden, (await node.CallAsync(HttpMethod.Get, "/v1/subscriptions/keys-1")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await node.CallAsync(HttpMethod.Get, "/v1/cluster")).Status);
    }

    [Fact]
    public async Task Reader_sees_no_learner_data_support_sees_it_and_neither_can_change_anything()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(received => new Reply(200, Encoding.UTF8.GetString(received.Body)));
        await using var node = await ApiNode.StartAsync(
        [
            .. KeyedNode.Keys,
            "--Webhook:ApiKeys:2:Name=prometheus", "--Webhook:ApiKeys:2:Key=reader-key-of-this-test", "--Webhook:ApiKeys:2:Role=reader",
            "--Webhook:ApiKeys:3:Name=help-desk", "--Webhook:ApiKeys:3:Key=support-key-of-this-test", "--Webhook:ApiKeys:3:Role=support",
        ]);
        As(KeyedNode.OperatorKey);
        await node.CreateAsync("roles-1", endpoint.Url);
        await node.SendAsync("roles-1", "event-1");
        await node.AwaitAsync("roles-1", view => view.GetProperty("delivered").GetInt64() == 1, "the event is delivered");

        foreach (var (key, seesAll) in new[] { ("reader-key-of-this-test", false), ("support-key-of-this-test", true) })
        {
            As(key);
            foreach (var path in new[] { "/v1/subscriptions", "/v1/subscriptions/roles-1", "/v1/cluster", "/v1/audit", "/metrics" })
            {
                using var seen = await node.Http.GetAsync(new Uri(path, UriKind.Relative));
                Assert.Equal(HttpStatusCode.OK, seen.StatusCode);
            }

            var attempt = (await node.GetAsync("/v1/subscriptions/roles-1/attempts")).GetProperty("attempts")[0];
            Assert.Equal(seesAll, attempt.GetProperty("excerpt").GetString() is not null);
            foreach (var path in new[] { "events?state=all", "events/event-1", "comparison" }.Select(path => $"/v1/subscriptions/roles-1/{path}"))
            {
                Assert.Equal(seesAll ? HttpStatusCode.OK : HttpStatusCode.Forbidden, (await node.CallAsync(HttpMethod.Get, path)).Status);
            }

            Assert.Equal(seesAll ? HttpStatusCode.OK : HttpStatusCode.Forbidden, (await node.CallAsync(HttpMethod.Post, "/v1/learners/search", """{"id":"1"}""")).Status);
            foreach (var (method, path) in new[] { (HttpMethod.Post, "pause"), (HttpMethod.Post, "test"), (HttpMethod.Post, "events"), (HttpMethod.Delete, "events/event-1"), (HttpMethod.Delete, "") })
            {
                Assert.Equal(HttpStatusCode.Forbidden, (await node.CallAsync(method, $"/v1/subscriptions/roles-1/{path}")).Status);
            }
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
    public async Task Accepted_events_are_logged_at_debug_level_and_rejected_events_as_information()
    {
        await using var node = await ApiNode.StartAsync($"--Logging:LogLevel:{AuditLog.Category}=Debug");
        await node.CreateAsync("keys-1", "http://127.0.0.1:9/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/keys-1/pause");
        using var logs = new FakeLoggerProvider();
        node.Services.GetRequiredService<ILoggerFactory>().AddProvider(logs);

        await node.SendAsync("keys-1", "event-1");
        await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/keys-1/events", "{}");

        var records = logs.Collector.GetSnapshot().Where(r => r.Category == AuditLog.Category).ToList();
        Assert.Equal([LogLevel.Debug, LogLevel.Information], records.Select(r => r.Level));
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
        Assert.Equal(("Up", true, true), (member.GetProperty("status").GetString(), member.GetProperty("reachable").GetBoolean(), member.GetProperty("leader").GetBoolean()));
        Assert.Equal("web", member.GetProperty("roles")[0].GetString());
        var region = Assert.Single(cluster.GetProperty("regions").EnumerateArray());
        Assert.Equal(1, region.GetProperty("entities").GetInt32());
    }

    [Fact]
    public async Task OpenAPI_document_describes_every_route()
    {
        var node = shared.Node;
        var paths = (await node.GetAsync("/openapi/v1.json")).GetProperty("paths");
        string[] expected =
        [
            "/v1/subscriptions", "/v1/subscriptions/{id}", "/v1/subscriptions/{id}/pause", "/v1/subscriptions/{id}/resume",
            "/v1/subscriptions/{id}/test", "/v1/subscriptions/{id}/replay", "/v1/subscriptions/{id}/events",
            "/v1/subscriptions/{id}/events/{eventId}", "/v1/subscriptions/{id}/attempts", "/v1/subscriptions/{id}/link", "/v1/subscriptions/{id}/links",
            "/v1/cluster", "/v1/cluster/leave", "/v1/cluster/down",
        ];
        Assert.All(expected, path => Assert.True(paths.TryGetProperty(path, out _), $"{path} is missing"));

        var tags = paths.EnumerateObject().SelectMany(path => path.Value.EnumerateObject().SelectMany(call => call.Value.GetProperty("tags").EnumerateArray().Select(tag => (Tag: tag.GetString(), path.Name))));
        Assert.Equal(["/v1/mail/test"], tags.Where(call => call.Tag == "Mail").Select(call => call.Name));
        Assert.All(tags.Where(call => call.Tag == "Subscriptions"), call => Assert.Matches("^/v1/(subscriptions|export(/secrets)?$)", call.Name));
    }

    private static async Task<HttpStatusCode> PutAsync(ApiNode node, string? key)
    {
        node.Http.DefaultRequestHeaders.Authorization = key is null ? null : new AuthenticationHeaderValue("Bearer", key);
        const string body = """{"callback_url":"http://127.0.0.1:9/hook"}""";
        return (await node.CallAsync(HttpMethod.Put, "/v1/subscriptions/keys-1", body)).Status;
    }
}
