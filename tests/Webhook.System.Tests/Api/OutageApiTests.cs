using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Api;

/// <summary>Outages and failed attempts, with an endpoint that echoes the payload and one that returns 404.</summary>
[Trait("Category", "Gate")]
public sealed class OutageApiTests : IAsyncLifetime, IDisposable
{
    private const string ReaderKey = "reader-key-of-this-test";
    private const string Learner = "sample@example.com";

    private static readonly Dictionary<string, int> Statuses = new() { ["echoing"] = 500, ["missing"] = 404 };

    private readonly TempFolder _folder = new();
    private ScriptedEndpoint _endpoint = null!;
    private ApiNode _node = null!;

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync(post =>
            new Reply(Statuses[post.Subscription], post.Subscription == "echoing" ? Encoding.UTF8.GetString(post.Body) : ""));
        await StartNodeAsync();
        foreach (var id in Statuses.Keys)
        {
            await _node.CreateAsync(id, _endpoint.UrlOf(id));
            await _node.SendAsync(id, "event-1");
            await _node.AwaitAsync(id, view => view.GetProperty("phase").ValueEquals("Suspended"), "delivery is suspended");
        }
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task History_outlives_a_snapshot_a_pause_a_drop_an_erasure_and_a_sweep_without_learners_data()
    {
        Assert.Contains(Learner, $"{await _node.GetAsync("/v1/subscriptions/echoing/attempts")}", StringComparison.Ordinal);
        // A sweep takes a snapshot even if nothing has expired.
        await SweepAsync(DateTimeOffset.UtcNow.AddDays(-3));
        await RestartAsync();
        await CallEachAsync(HttpMethod.Post, "/pause");
        await AssertHistoryAsync(attempts: 4, "event-1");

        await CallEachAsync(HttpMethod.Delete, "/events/event-1");
        await AssertHistoryAsync(attempts: 4, "event-1");

        await RunAsync($"learner erase --email {Learner} --yes");
        await AssertHistoryAsync(attempts: 4, eventId: "");
        Assert.Contains("(erased)", (await RunAsync("subscription attempts missing --failed")).Output, StringComparison.Ordinal);

        await SweepAsync(DateTimeOffset.UtcNow.AddDays(1));
        await RestartAsync();
        await AssertHistoryAsync(attempts: 0, eventId: "");
    }

    [Fact]
    public async Task History_is_found_behind_later_deliveries_but_not_after_a_reactivation_that_discards()
    {
        _endpoint.Answer = _ => 200;
        foreach (var id in Statuses.Keys)
        {
            await Task.WhenAll(Enumerable.Range(2, 20).Select(number => _node.SendAsync(id, $"event-{number}")));
            var view = await _node.AwaitAsync(id, v => v.GetProperty("delivered").GetInt32() == 21, "the queue drains");
            Assert.Equal("healthy", view.GetProperty("status").GetString());
        }

        await AssertHistoryAsync(attempts: 4, "event-1");
        await AssertCommandsAsync();
        foreach (var field in new[] { "limit", "after" })
        {
            var (status, _) = await _node.CallAsync(HttpMethod.Get, $"/v1/subscriptions/missing/attempts?failed=true&{field}=0");
            Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
        }

        await CallEachAsync(HttpMethod.Delete, "");
        await AssertHistoryAsync(attempts: 4, "event-1");
        foreach (var id in Statuses.Keys)
        {
            var cursor = (await ListFailedAsync(id, "&limit=1")).GetProperty("next");
            var reactivated = await _node.OkAsync(
                HttpMethod.Put, $"/v1/subscriptions/{id}?discard=true", $$"""{"callback_url":"{{_endpoint.UrlOf(id)}}"}""");
            Assert.False(reactivated.TryGetProperty("outages", out _));
            Assert.Empty((await ListFailedAsync(id)).GetProperty("attempts").EnumerateArray());
            Assert.Empty((await ListFailedAsync(id, $"&after={cursor}")).GetProperty("attempts").EnumerateArray());
        }
    }

    private async Task AssertCommandsAsync()
    {
        var shown = await RunAsync("subscription show missing");
        Assert.Matches(@"outage .*Z to .*suspended\): HTTP 404", shown.Output);
        Assert.Equal(5, shown.Output.AsSpan().Count("\tDelivered\t"));
        Assert.Contains("last 20", (await RunAsync("subscription attempts missing")).Error, StringComparison.Ordinal);

        var first = await RunAsync("subscription attempts missing --failed --limit 3");
        var second = await RunAsync($"subscription attempts missing --failed {first.Error.Split(':')[1].Trim()}");
        Assert.Equal(3, first.Output.AsSpan().Count("event-1"));
        Assert.Equal((1, ""), (second.Output.AsSpan().Count("event-1"), second.Error));

        var (_, _, error) = await CommandRunner.RunAsync(
            "subscription", "attempts", "missing", "--limit", "3", "--url", $"{_node.Http.BaseAddress}");
        Assert.Contains("needs --failed", error, StringComparison.Ordinal);
    }

    private async Task AssertHistoryAsync(int attempts, string eventId)
    {
        foreach (var key in new[] { ReaderKey, KeyedNode.OperatorKey })
        {
            UseKey(key);
            foreach (var (id, status) in Statuses)
            {
                var view = await _node.GetAsync($"/v1/subscriptions/{id}");
                var outage = Assert.Single(view.GetProperty("outages").EnumerateArray());
                Assert.True(outage.GetProperty("suspended").GetBoolean());
                Assert.StartsWith($"HTTP {status}", outage.GetProperty("error").GetString(), StringComparison.Ordinal);

                var page = await ListFailedAsync(id);
                var listed = page.GetProperty("attempts").EnumerateArray()
                    .Select(attempt => $"{attempt.GetProperty("event_id")} {attempt.GetProperty("status")}");
                Assert.Equal(Enumerable.Repeat($"{eventId} {status}", attempts), listed);
                Assert.DoesNotContain("sample", $"{outage} {page}", StringComparison.OrdinalIgnoreCase);
                var next = (await ListFailedAsync(id, "&limit=1")).GetProperty("next");
                Assert.Equal(attempts > 1, next.ValueKind == JsonValueKind.Number);
            }
        }
    }

    private Task<JsonElement> ListFailedAsync(string id, string query = "") =>
        _node.GetAsync($"/v1/subscriptions/{id}/attempts?failed=true{query}");

    private Task<JsonElement[]> CallEachAsync(HttpMethod method, string suffix) =>
        Task.WhenAll(Statuses.Keys.Select(id => _node.OkAsync(method, $"/v1/subscriptions/{id}{suffix}")));

    private async Task<(string Output, string Error)> RunAsync(string command)
    {
        var (code, output, error) = await CommandRunner.RunAsync(
            [.. command.Split(' '), "--url", $"{_node.Http.BaseAddress}", "--key", KeyedNode.OperatorKey]);
        Assert.True(code == 0, error);
        return (output, error);
    }

    private async Task SweepAsync(DateTimeOffset endedBefore)
    {
        var client = _node.Services.GetRequiredService<SubscriptionClient>();
        foreach (var id in Statuses.Keys)
        {
            await Eventually.TrueAsync(
                async () => !(await client.AskAsync(new DeleteExpired(id, endedBefore), CancellationToken.None)).IsRejected,
                "the sweep ends");
        }
    }

    private async Task RestartAsync()
    {
        await _node.DisposeAsync();
        await StartNodeAsync();
    }

    private async Task StartNodeAsync()
    {
        _node = await ApiNode.StartAsync(
            _folder,
            [
                .. KeyedNode.Keys, "--Webhook:Delivery:Interval=00:00:00.2",
                "--Webhook:ApiKeys:2:Name=monitor", $"--Webhook:ApiKeys:2:Key={ReaderKey}", "--Webhook:ApiKeys:2:Role=reader",
            ]);
        UseKey(KeyedNode.OperatorKey);
    }

    private void UseKey(string key) =>
        _node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", key);
}
