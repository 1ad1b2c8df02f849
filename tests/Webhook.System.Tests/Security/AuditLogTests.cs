using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Security;
using Webhook.Persistence;

namespace Webhook.Tests.Security;

[Trait("Category", "Gate")]
public sealed class AuditLogTests
{
    [Theory]
    [InlineData("DELETE", 1)]
    [InlineData("GET", 0)]
    public async Task Change_is_logged_even_if_the_client_disconnects(string method, int lines)
    {
        var written = new LogLines();
        using var loggers = LoggerFactory.Create(log => log.AddProvider(written));
        var http = new DefaultHttpContext { Request = { Method = method, Path = "/v1/subscriptions/x" } };
        var log = new AuditLog(loggers, TimeProvider.System);
        await Assert.ThrowsAsync<TaskCanceledException>(() => log.InvokeAsync(
            EndpointFilterInvocationContext.Create(http), _ => throw new TaskCanceledException()).AsTask());
        Assert.Equal(lines, written.Count(l => l.EndsWith($"called {method} /v1/subscriptions/x: not answered", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Log_lines_for_rejected_events_are_rate_limited()
    {
        using var written = new LogLines();
        await using var node = await ApiNode.StartAsync(
            folder: null, services => services.AddSingleton<ILoggerProvider>(written), $"--Logging:LogLevel:{AuditLog.Category}=Information");
        var sent = 0;
        await Eventually.TrueAsync(
            async () =>
            {
                await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/events", "{}", "event-1")));
                sent += 100;
                return written.Count(line => line.Contains("called POST", StringComparison.Ordinal)) is > 0 and var lines && lines < sent;
            },
            "some lines are suppressed");
    }

    [Fact]
    public async Task Audit_log_lists_changes_but_no_secrets_rejections_or_events()
    {
        await using var node = await ApiNode.StartAsync(KeyedNode.Keys);
        Use(node, KeyedNode.OperatorKey);
        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/a", """{"callback_url":"https://example.com/hook","authorization":"Bearer planted"}""");
        await node.CreateAsync("b", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/pause");
        Assert.Equal(HttpStatusCode.NotFound, (await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/pause")).Status);
        await node.SendAsync("a", "event-1");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/replay", """{"since":"2026-01-01T00:00:00Z","dry_run":true}""");
        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/a/events/event-1");
        await node.OkAsync(HttpMethod.Post, "/v1/erasures", """{"email":"nobody@example.com"}""");
        await Eventually.TrueAsync(
            async () =>
                Words(await node.GetAsync("/v1/audit?limit=1")) is ["ops: erase a learner () events: 0, subscriptions: 0"],
            "all is written");

        var newest = await node.GetAsync("/v1/audit?limit=3");
        Assert.Equal(["ops: erase a learner () events: 0, subscriptions: 0", "ops: drop (a) event-1", "ops: pause (a) "], Words(newest));
        var rest = await node.GetAsync($"/v1/audit?before={newest.GetProperty("next")}");
        Assert.Equal(["ops: create (b) host: example.com", "ops: create (a) host: example.com"], Words(rest));
        Assert.Null(rest.GetProperty("next").GetString());
        Assert.Equal(3, Words(await node.GetAsync($"/v1/audit?subscription=a&since={DateTimeOffset.UtcNow.AddHours(-1):yyyy-MM-ddTHH:mm:ssZ}")).Count);
        Assert.Empty(Words(await node.GetAsync("/v1/audit?until=2026-01-01T00:00:00Z")));
        Assert.DoesNotContain("planted", newest.GetRawText() + rest.GetRawText(), StringComparison.Ordinal);
        Assert.DoesNotContain("nobody@", newest.GetRawText(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await node.CallAsync(HttpMethod.Get, "/v1/audit?before=yesterday")).Status);
        Use(node, KeyedNode.SenderKey);
        Assert.Equal(HttpStatusCode.Forbidden, (await node.CallAsync(HttpMethod.Get, "/v1/audit")).Status);
    }

    [Fact]
    public async Task Every_way_of_discarding_events_lists_them_and_an_erasure_lists_only_numbers()
    {
        await using var node = await ApiNode.StartAsync();
        foreach (var id in new[] { "dropped", "recreated", "expired", "erased" })
        {
            await node.CreateAsync(id, "https://example.com/hook");
            await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
            for (var i = 1; i <= 3; i++)
            {
                await node.SendAsync(id, $"event-{i}");
            }
        }

        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/dropped/events/%232");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/dropped/drop", """{"events":["#3","typo","event-1"]}""");
        var url = (await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/recreated")).GetProperty("callback_url");
        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/recreated?discard=true", $$"""{"callback_url":"{{url}}"}""");
        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/expired");
        await Subscriptions.Retention.LaterSweep.RunAsync(node, TimeSpan.FromDays(4));
        await node.OkAsync(HttpMethod.Post, "/v1/erasures", JsonSerializer.Serialize(new { id = Lessons.Sample("erased", "event-1").User.Id }));

        List<string> discards = [];
        await Eventually.TrueAsync(
            async () => (discards =
            [
                .. (await node.GetAsync("/v1/audit")).GetProperty("changes").EnumerateArray().Reverse().Where(c => c.TryGetProperty("discarded", out _))
                    .Select(c => $"{c.GetProperty("change")} ({c.GetProperty("subscription")}) {c.GetProperty("discarded")}"),
            ]).Count == 5,
            () => $"all is written, not only {string.Join("; ", discards)}");
        Assert.Equal(
            [
                "drop (dropped) #2 event-2", "drop (dropped) #1 event-1, #3 event-3", "create (recreated) #1 event-1, #2 event-2, #3 event-3",
                "expire (expired) #1 event-1, #2 event-2, #3 event-3", "erase a learner (erased) #1, #2, #3",
            ],
            discards);
        var (_, output, _) = await CommandRunner.RunAsync("audit", "list", "--subscription", "dropped", "--url", node.Http.BaseAddress!.ToString());
        Assert.Contains("#1 event-1, #3 event-3", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Audit_entry_is_written_after_a_database_failure()
    {
        using var log = new LogLines();
        await using var node = await ApiNode.StartAsync(folder: null, services => services.AddSingleton<ILoggerProvider>(log));
        var database = node.Services.GetRequiredService<Database>();
        await ExecuteAsync(database, "ALTER TABLE webhook_audit RENAME TO away");
        await node.CreateAsync("a", "https://example.com/hook");
        await Eventually.TrueAsync(
            () => log.Any(line => line.Contains("audit entries", StringComparison.Ordinal)), "the write has failed");
        await ExecuteAsync(database, "ALTER TABLE away RENAME TO webhook_audit");
        await Eventually.TrueAsync(
            async () => Words(await node.GetAsync("/v1/audit")) is ["loopback: create (a) host: example.com"],
            "the entry is written");
    }

    private static void Use(ApiNode node, string key) => node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", key);

    /// <summary>Each as <c>key: change (subscription) detail</c>.</summary>
    private static List<string> Words(JsonElement list) =>
    [
        .. list.GetProperty("changes").EnumerateArray().Select(c =>
            $"{c.GetProperty("by")}: {c.GetProperty("change")} ({c.GetProperty("subscription")}) {c.GetProperty("detail")}")
    ];

    private static async Task ExecuteAsync(Database database, string statement)
    {
        await using var connection = database.Connect();
        await connection.ExecuteAsync(statement);
    }
}
