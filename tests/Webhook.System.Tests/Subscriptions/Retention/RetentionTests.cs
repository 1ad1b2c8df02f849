using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Data.Sqlite;
using Webhook.Cluster.Actors;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Retention;

/// <summary>Plants learners' names in payloads, then searches the database's tables and files for them.</summary>
public sealed class RetentionTests : IDisposable
{
    private static readonly TimeSpan Retention = TimeSpan.FromDays(3);

    private readonly TempFolder _folder = new();
    private NodeDatabase? _server;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Only_finished_events_payloads_are_deleted_within_a_day_of_expiry(string provider)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(r => r.WebhookId.StartsWith("stuck", StringComparison.Ordinal) ? 422 : 200);
        await using (var node = await StartAsync(
            provider,
            "--Webhook:Delivery:Interval=00:00:00.2",
            "--Webhook:Delivery:Retries=1",
            "--Webhook:Cluster:PassivateAfter=00:00:01"))
        {
            foreach (var id in new[] { "quiet", "shared", "cancelled" })
            {
                await node.CreateAsync(id, endpoint.Url);
            }

            await SendAsync(node, "quiet", "one");
            // Events that arrive together share records.
            await Task.WhenAll(Enumerable.Range(0, 199).Select(i => SendAsync(node, "shared", i == 100 ? "stuck" : $"many-{i}")));
            // Parking needs a delivery after the refusal, and the stuck event may have arrived last.
            await SendAsync(node, "shared", "many-199");
            await node.AwaitAsync(
                "shared",
                v => v.GetProperty("parked").GetInt32() == 1 && v.GetProperty("undelivered").GetInt32() == 0,
                "one is parked and the others delivered");
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/cancelled/pause");
            await SendAsync(node, "cancelled", "left");
            await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/cancelled");

            await LaterSweep.RunAsync(node, Retention);
            string[] planted =
            [
                "Learner quiet one",
                "Learner cancelled left",
                "Learner shared stuck",
                .. Enumerable.Range(0, 200).Select(i => $"Learner shared many-{i}")
            ];
            Assert.Equal(202, planted.Intersect(await NamesAsync()).Count());
            Assert.Equal(1, (await ReplayAsync(node, "quiet", "one")).GetProperty("queued").GetInt32());
            await endpoint.CountAsync(203);
            await node.AwaitAsync("quiet", v => v.GetProperty("undelivered").GetInt32() == 0, "it is delivered again");

            await LaterSweep.RunAsync(node, Retention + TimeSpan.FromDays(1));
            Assert.Equal(["Learner shared stuck"], await NamesAsync());
        }

        await using var next = await StartAsync(provider);
        var (status, gone) = await next.CallAsync(HttpMethod.Get, "/v1/subscriptions/quiet/events/one");
        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.Contains("payload has been deleted", gone.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Contains("payload has been deleted", (await ReplayAsync(next, "quiet", "one")).GetProperty("detail").GetString(), StringComparison.Ordinal);
        // The event is still deduplicated by its hash.
        Assert.Equal("duplicate", (await SendAsync(next, "quiet", "one")).GetProperty("receipt").GetString(), ignoreCase: true);
        endpoint.Answer = _ => 200;
        Assert.Equal(1, (await ReplayAsync(next, "shared", "stuck")).GetProperty("queued").GetInt32());
        await Eventually.TrueAsync(
            () => endpoint.All[^1] is { WebhookId: "stuck" } last
                && Encoding.UTF8.GetString(last.Body).Contains("Learner shared stuck", StringComparison.Ordinal),
            "the parked event is whole");
        await next.AwaitAsync("shared", v => v.GetProperty("delivered").GetInt64() == 200, "all are delivered");
        await LaterSweep.RunAsync(next, Retention + TimeSpan.FromDays(2));
        Assert.Empty(await NamesAsync());
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Dropping_an_event_immediately_deletes_only_its_payload_and_copies(string provider)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StartAsync(provider);
        await node.CreateAsync("a", endpoint.Url);
        await SendAsync(node, "a", "again");
        await node.AwaitAsync("a", v => v.GetProperty("delivered").GetInt32() == 1, "it is delivered");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/pause");
        await ReplayAsync(node, "a", "again");
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => SendAsync(node, "a", $"e-{i}")));
        foreach (var dropped in new[] { "e-7", "e-50", "again" })
        {
            await node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/a/events/{dropped}");
        }

        var expected = Enumerable.Range(0, 100).Except([7, 50]).Select(i => $"Learner a e-{i}").Order(StringComparer.Ordinal).ToList();
        await Eventually.TrueAsync(async () => expected.SequenceEqual(await NamesAsync()), "the others are left");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/resume");
        await endpoint.CountAsync(99);
        Assert.Equal(expected.Count, endpoint.All.Skip(1).DistinctBy(r => r.WebhookId).Count());
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Event_accepted_again_after_a_discard_survives_the_late_deletion_of_its_old_payload()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StartAsync(DatabaseProvider.Sqlite);
        await node.CreateAsync("a", endpoint.Url);
        await SendAsync(node, "a", "again", "old");
        await node.AwaitAsync("a", v => v.GetProperty("delivered").GetInt32() == 1, "it is delivered");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/pause");
        await ReplayAsync(node, "a", "again");
        await SendAsync(node, "a", "dropped");
        await using (var connection = new SqliteConnection($"Data Source={_folder.File}"))
        {
            // An open read blocks the first deletion, and the next deletion waits behind it.
            await connection.OpenAsync();
            await using var reading = connection.BeginTransaction(deferred: true);
            await using var command = connection.CreateCommand();
            command.CommandText = "SELECT COUNT(*) FROM journal";
            await command.ExecuteScalarAsync();
            await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/a/events/dropped");
            await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/a");
            await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/a?discard=true", JsonSerializer.Serialize(new { callback_url = endpoint.Url }));
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/pause");
            await SendAsync(node, "a", "again", "new");
        }

        await Eventually.TrueAsync(async () => (await NamesAsync()) is ["Learner new again"], "the old payload goes, and the new one stays");
        await SendAsync(node, "a", "next", "new");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/resume");
        await endpoint.CountAsync(3);
        Assert.Equal(["again", "next"], endpoint.All.Skip(1).Select(r => r.WebhookId));
        Assert.Equal(1, (await ReplayAsync(node, "a", "again")).GetProperty("queued").GetInt32());
    }

    [Fact]
    public async Task Dropped_payload_is_deleted_despite_a_crash_between_snapshot_and_deletion()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        using var node = new NodeProcess(new NodeSetup { Database = NodeDatabase.Sqlite(_folder.File) });
        await node.StartAsync($"{FailPoint.BeforeDelete}:1");
        await CallAsync(node, HttpMethod.Put, "", JsonSerializer.Serialize(new { callback_url = endpoint.Url }));
        await CallAsync(node, HttpMethod.Post, "/pause");
        await CallAsync(node, HttpMethod.Post, "/events", PayloadOf("a", "kept"), "kept");
        await CallAsync(node, HttpMethod.Post, "/events", PayloadOf("a", "dropped"), "dropped");
        // The node may die before it responds.
        await Record.ExceptionAsync(() => CallAsync(node, HttpMethod.Delete, "/events/dropped"));
        await node.ExitedAsync();
        Assert.Equal(["Learner a dropped", "Learner a kept"], await NamesAsync());
        await using var next = await LocalNode.ReplaceAsync(node);
        await CallAsync(next, HttpMethod.Get, "");
        await Eventually.TrueAsync(async () => (await NamesAsync()) is ["Learner a kept"], "the dropped one goes when the subscription wakes");
        await CallAsync(next, HttpMethod.Post, "/resume");
        await endpoint.CountAsync(1);
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Erased_learner_is_gone_from_the_database_and_other_learners_are_unaffected(string provider)
    {
        // The endpoint echoes the request, so that the attempt contains the payload too.
        await using var endpoint = await ScriptedEndpoint.StartAsync(
            r => new Reply(r.WebhookId.StartsWith("stuck", StringComparison.Ordinal) ? 422 : 200, Encoding.UTF8.GetString(r.Body)));
        await using (var node = await StartAsync(provider, "--Webhook:Delivery:Interval=00:00:01", "--Webhook:Delivery:Retries=1"))
        {
            await node.CreateAsync("a", endpoint.Url);
            await node.CreateAsync("b", endpoint.Url);
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/b/pause");
            foreach (var learner in new[] { "ann", "ben" })
            {
                await SendAsync(node, "a", $"stuck-{learner}", learner);
                await SendAsync(node, "a", $"sent-{learner}", learner);
                await SendAsync(node, "b", $"waits-{learner}", learner);
                // Parking needs a delivery after the refusal, so the next learner's good event must not be used up as a probe.
                await node.AwaitAsync("a", v => v.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");
            }

            await node.AwaitAsync("a", v => v.GetProperty("parked").GetInt32() == 2, "two events are parked");
            string[] erased = ["a sent-ann delivered", "a stuck-ann parked", "b waits-ann undelivered"];
            Assert.Equal(erased, await EraseAsync(node, new { email = "ANN@example.com", dry_run = true }));
            Assert.Equal(6, (await NamesAsync()).Count);
            Assert.Equal(erased, await EraseAsync(node, new { email = "ANN@example.com" }));
            Assert.Equal(["Learner ben sent-ben", "Learner ben stuck-ben", "Learner ben waits-ben"], await NamesAsync());
            Assert.Empty(await EraseAsync(node, new { id = "ann" }));
        }

        await using var next = await StartAsync(provider);
        Assert.Equal("duplicate", (await SendAsync(next, "b", "waits-ann", "ann")).GetProperty("receipt").GetString(), ignoreCase: true);
        await next.OkAsync(HttpMethod.Post, "/v1/subscriptions/b/resume");
        await next.AwaitAsync(
            "b",
            v => v.GetProperty("delivered").GetInt64() == 1 && v.GetProperty("undelivered").GetInt32() == 0,
            "what is left is delivered");
        Assert.Equal("waits-ben", endpoint.All[^1].WebhookId);
        Assert.DoesNotContain(endpoint.All, r => r.WebhookId == "waits-ann");
    }

    [Fact]
    public async Task Erasure_finds_an_old_queued_event_regardless_of_how_many_events_followed_it()
    {
        await using var node = await StartAsync(DatabaseProvider.Sqlite);
        await node.CreateAsync("a", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/pause");
        await SendAsync(node, "a", "first", "ann");
        for (var i = 0; i < 600; i++)
        {
            await SendAsync(node, "a", $"later-{i}", "ben");
        }

        await LaterSweep.RunAsync(node, Retention + TimeSpan.FromDays(1));
        Assert.Equal(["a first undelivered"], await EraseAsync(node, new { email = "ann@example.com", dry_run = true }));
    }

    /// <summary>The events in the response, formatted as <c>subscription event state</c>.</summary>
    private static async Task<IEnumerable<string>> EraseAsync(ApiNode node, object learner)
    {
        var body = JsonSerializer.SerializeToNode(learner)!;
        var events = new List<JsonElement>();
        do
        {
            var page = await node.OkAsync(HttpMethod.Post, "/v1/erasures", body.ToJsonString());
            events.AddRange(page.GetProperty("events").EnumerateArray());
            body["after"] = page.GetProperty("next").GetString();
        }
        while (body["after"] is not null);

        return events.Select(e => $"{e.GetProperty("subscription")} {e.GetProperty("event_id")} {e.GetProperty("state")}")
            .Order(StringComparer.Ordinal);
    }

    private static async Task CallAsync(INode node, HttpMethod method, string path, string? json = null, string? eventId = null)
    {
        using var request = new HttpRequestMessage(method, $"/v1/subscriptions/a{path}");
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        request.Headers.TryAddWithoutValidation("Idempotency-Key", eventId);
        using var answer = await node.Api.SendAsync(request);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    private async Task<ApiNode> StartAsync(string provider, params string[] settings)
    {
        _server ??= provider == DatabaseProvider.Sqlite ? null : await EmptyDatabase.CreateOnServerAsync(provider);
        return _server is null
            ? await ApiNode.StartAsync(_folder, settings)
            : await ApiNode.StartAsync(
                _folder,
                [
                    $"--Webhook:Persistence:Provider={provider}",
                    $"--Webhook:Persistence:ConnectionString={_server.ConnectionString}",
                    .. settings
                ]);
    }

    private static Task<JsonElement> SendAsync(ApiNode node, string id, string eventId) => node.OkAsync(
        HttpMethod.Post,
        $"/v1/subscriptions/{id}/events",
        PayloadOf(id, eventId),
        eventId);

    private static Task<JsonElement> SendAsync(ApiNode node, string id, string eventId, string learner) =>
        node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", PayloadOf(learner, eventId), eventId);

    private static string PayloadOf(string id, string eventId) =>
        $$$"""{"user":{"id":"{{{id}}}","name":"Learner {{{id}}} {{{eventId}}}","email":"{{{id}}}@example.com"},"lesson":{"id":"2","title":"T"},"completed_at":"2026-01-02T03:04:05Z"}""";

    private static Task<JsonElement> ReplayAsync(ApiNode node, string id, string eventId) =>
        node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/replay", JsonSerializer.Serialize(new { events = new[] { eventId } }));

    /// <summary>The names found in the tables and in SQLite's files.</summary>
    private async Task<IReadOnlyList<string>> NamesAsync()
    {
        var text = new StringBuilder();
        await using (var connection = (_server is null ? _folder.OpenDatabase() : Database.Open(_server.Provider, _server.ConnectionString)).Connect())
        {
            foreach (var bytes in await connection.QueryToListAsync<byte[]>("SELECT message FROM journal UNION ALL SELECT snapshot FROM snapshot"))
            {
                text.AppendLine(Encoding.Latin1.GetString(bytes));
            }
        }

        if (_server is null && OperatingSystem.IsWindows())
        {
            // The shared memory file has locked ranges, and holds no content.
            foreach (var file in Directory.GetFiles(_folder.Path, "*.db*").Where(file => !file.EndsWith("-shm", StringComparison.Ordinal)))
            {
                text.AppendLine(Encoding.Latin1.GetString(OpenFiles.Read(file)));
            }
        }
        else if (_server is null)
        {
            // Read in another process, because closing the file would release this process's locks on it.
            var copy = Directory.CreateDirectory(Path.Combine(_folder.Path, "copy")).FullName;
            await Process.RunAsync("cp", [.. Directory.GetFiles(_folder.Path, "*.db*"), copy]);
            foreach (var file in Directory.GetFiles(copy))
            {
                text.AppendLine(Encoding.Latin1.GetString(await File.ReadAllBytesAsync(file)));
            }
        }

        return [.. PlantedName.Matches(text.ToString()).Select(m => m.Value).Distinct().Order(StringComparer.Ordinal)];
    }

    /// <summary>Up to its closing quote, since a page of a file can end within a name.</summary>
    private static readonly System.Text.RegularExpressions.Regex PlantedName = new("Learner [a-z]+ [a-z0-9-]+(?=[\"\\\\])");
}
