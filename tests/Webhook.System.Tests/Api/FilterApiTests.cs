using System.Diagnostics.Metrics;
using System.Net;
using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.Retention;

namespace Webhook.Tests.Api;

/// <summary>Filtered events, from their acceptance to their replay, erasure and expiry.</summary>
public sealed class FilterApiTests(SharedNode shared)
    : IClassFixture<SharedNode>
{
    private const string Passed = "score_percent >= `80`";

    private readonly ApiNode _node = shared.Node;

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Filtered_event_is_not_sent_but_is_found_and_can_be_replayed_by_id()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        const string path = "/v1/subscriptions/filter-1";
        await PutAsync(_node, path, new { callback_url = endpoint.Url, filter = Passed });
        await SendAsync(_node, path, ("failed", 10), ("passed", 90), ("unscored", null));
        var view = await _node.AwaitAsync("filter-1", v => v.GetProperty("delivered").GetInt64() == 2, "the other events are delivered");
        Assert.Equal((Passed, 1), (view.GetProperty("filter").GetString(), view.GetProperty("filtered").GetInt32()));
        Assert.Equal(("2", "1"), (endpoint.All[0].Headers["webhook-sequence"], endpoint.All[0].Headers["webhook-complete-until"]));
        Assert.Equal(["failed filtered", "passed delivered", "unscored delivered"], await ListAsync(_node, path, "state=all"));
        Assert.Equal(["failed filtered", "passed delivered", "unscored delivered"], await StatementAsync(_node, path));
        Assert.Equal(["failed filtered"], await ListAsync(_node, path, "state=filtered"));
        Assert.Equal(["failed filtered"], await ListAsync(_node, path, "state=all&search=%231"));
        Assert.Empty(await ListAsync(_node, path, "state=delivered&search=failed"));
        Assert.Equal("filtered", (await _node.GetAsync($"{path}/events/failed")).GetProperty("state").GetString());
        var found = (await _node.OkAsync(HttpMethod.Post, "/v1/learners/search", """{"email":"failed@filter-1.example"}""")).GetProperty("events")[0];
        Assert.Equal("filtered", found.GetProperty("state").GetString());
        Assert.Contains("filter left", found.GetProperty("reason").GetString(), StringComparison.Ordinal);

        await _node.OkAsync(HttpMethod.Post, $"{path}/pause");
        await _node.OkAsync(HttpMethod.Post, $"{path}/replay", """{"events":["failed"]}""");
        Assert.Contains("failed undelivered", await StatementAsync(_node, path));
        await _node.OkAsync(HttpMethod.Post, $"{path}/resume");
        await _node.AwaitAsync("filter-1", v => v.GetProperty("delivered").GetInt64() == 3, "the replay is delivered");
        Assert.Equal(("failed", "1"), (endpoint.All[2].WebhookId, endpoint.All[2].Headers["webhook-sequence"]));
        Assert.Equal(["failed delivered", "passed delivered", "unscored delivered"], await ListAsync(_node, path, "state=all"));
        Assert.Equal(["failed delivered", "passed delivered", "unscored delivered"], await StatementAsync(_node, path));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Replay_of_a_time_range_applies_the_current_filter()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        const string path = "/v1/subscriptions/filter-2";
        await PutAsync(_node, path, new
        {
            callback_url = endpoint.Url,
            filter = "score_percent < `80`",
            transformation = "user.ext_uid || score_percent != `5` && @ || null"
        });
        await SendAsync(_node, path, ("parked", 5), ("low", 10), ("good", 85), ("best", 100));
        await _node.AwaitAsync(
            "filter-2",
            v => v.GetProperty("delivered").GetInt64() == 1 && v.GetProperty("parked").GetInt32() == 1,
            "one is delivered and one parked");
        Assert.Equal((2, 2), await ReplayAsync(onlyFiltered: false, isDryRun: true));
        await PutAsync(_node, path, new { filter = "score_percent >= `10` && score_percent < `100`" });
        Assert.Equal((2, 2), await ReplayAsync(onlyFiltered: false, isDryRun: true));
        Assert.Equal((1, 1), await ReplayAsync(onlyFiltered: true, isDryRun: true));
        await ReplayAsync(onlyFiltered: true, isDryRun: false);
        await _node.AwaitAsync("filter-2", v => v.GetProperty("delivered").GetInt64() == 2, "the missed event is delivered");
        Assert.Equal(["low", "good"], endpoint.All.Select(post => post.WebhookId));
        Assert.Equal((0, 1), await ReplayAsync(onlyFiltered: true, isDryRun: true));

        async Task<(int Queued, int Filtered)> ReplayAsync(bool onlyFiltered, bool isDryRun)
        {
            var body = new { since = DateTimeOffset.UtcNow.AddHours(-1), only_filtered = onlyFiltered, dry_run = isDryRun };
            var reply = await _node.OkAsync(HttpMethod.Post, $"{path}/replay", JsonSerializer.Serialize(body));
            return (reply.GetProperty("queued").GetInt32(), reply.TryGetProperty("filtered", out var count) ? count.GetInt32() : 0);
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Tests_ignore_the_filter()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await PutAsync(_node, "/v1/subscriptions/filter-3", new { callback_url = endpoint.Url, filter = "`false`" });
        Assert.Equal("Delivered", (await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/filter-3/test")).GetProperty("outcome").GetString());
    }

    [Theory]
    [InlineData("lesson.id == \"1000\"", "single quotes")]
    [InlineData("lesson.id == `1000`", "ids are text")]
    [InlineData("scorePercent >= `80`", "Did you mean score_percent?")]
    [InlineData("starts_with(user.ext_uid, 'A')", "will be sent")]
    [InlineData("user.custom_fields.\"Cost Center\" == 'A'", null)]
    [InlineData(Passed, null)]
    [Trait("Category", "Gate")]
    public async Task Filter_with_a_likely_mistake_gets_a_warning(string filter, string? warning)
    {
        var stored = await PutAsync(_node, "/v1/subscriptions/filter-4", new { callback_url = "http://127.0.0.1:9/hook", filter });
        Assert.Equal(warning is not null, stored.TryGetProperty("warning", out var said));
        Assert.Contains(warning ?? "", warning is null ? "" : said.GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Filtered_events_are_counted_erased_and_expire_but_stay_in_the_statement(string provider)
    {
        using var folder = new TempFolder();
        var database = await EmptyDatabase.CreateAsync(provider, folder);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync(
            $"--Webhook:Persistence:Provider={provider}", $"--Webhook:Persistence:ConnectionString={database.ConnectionString}");
        const string path = "/v1/subscriptions/filter-5";
        var (meters, counted) = (node.Services.GetRequiredService<IMeterFactory>(), 0L);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Meter.Scope == meters && instrument.Name == "webhook.events.filtered")
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, count, _, _) => Interlocked.Add(ref counted, count));
        listener.Start();
        await PutAsync(node, path, new { callback_url = endpoint.Url, filter = Passed });
        await SendAsync(node, path, ("erased", 10), ("expired", 10), ("replayed", 10));
        // Events that arrive together share records.
        await Task.WhenAll(Enumerable.Range(0, 40).Select(i => SendAsync(node, path, ($"many-{i}", i % 2 * 100))));
        await node.OkAsync(HttpMethod.Post, $"{path}/replay", """{"events":["#3"]}""");
        await node.AwaitAsync("filter-5", v => v.GetProperty("delivered").GetInt64() == 21, "the others are delivered");
        Assert.Equal(23, Interlocked.Read(ref counted));
        Assert.Equal(22, (await ListAsync(node, path, "state=filtered")).Count);

        var erasure = await node.OkAsync(HttpMethod.Post, "/v1/erasures", """{"email":"erased@filter-5.example"}""");
        Assert.Equal("filtered", erasure.GetProperty("events")[0].GetProperty("state").GetString());
        Assert.DoesNotContain("erased@", await JournalAsync(), StringComparison.Ordinal);
        Assert.Contains("expired@", await JournalAsync(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await node.CallAsync(HttpMethod.Get, $"{path}/events/erased")).Status);
        var before = await StatementAsync(node, path);
        Assert.Equal((43, 22), (before.Count, before.Count(line => line.EndsWith(" filtered", StringComparison.Ordinal))));

        await LaterSweep.RunAsync(node, TimeSpan.FromDays(4));
        Assert.DoesNotContain("@filter-5", await JournalAsync(), StringComparison.Ordinal);
        Assert.Equal(before, await StatementAsync(node, path));
        var found = await node.OkAsync(HttpMethod.Post, "/v1/learners/search", """{"email":"expired@filter-5.example"}""");
        Assert.Equal("filtered", found.GetProperty("events")[0].GetProperty("state").GetString());

        async Task<string> JournalAsync()
        {
            await using var connection = node.Services.GetRequiredService<Database>().Connect();
            var rows = await connection.QueryToListAsync<byte[]>("SELECT message FROM journal UNION ALL SELECT snapshot FROM snapshot");
            return string.Concat(rows.Select(Encoding.Latin1.GetString));
        }
    }

    private static Task<JsonElement> PutAsync(ApiNode node, string path, object settings) =>
        node.OkAsync(HttpMethod.Put, path, JsonSerializer.Serialize(settings));

    private static async Task SendAsync(ApiNode node, string path, params (string Id, int? Score)[] events)
    {
        foreach (var (id, score) in events)
        {
            var payload = new
            {
                user = new { id, name = "Learner", email = $"{id}@{Path.GetFileName(path)}.example" },
                lesson = new { id = "1", title = "T" },
                score_percent = score,
                completed_at = "2026-01-02T03:04:05Z"
            };
            await node.OkAsync(HttpMethod.Post, $"{path}/events", JsonSerializer.Serialize(payload), id);
        }
    }

    private static async Task<List<string>> ListAsync(ApiNode node, string path, string query) =>
    [
        .. (await node.GetAsync($"{path}/events?{query}")).GetProperty("events").EnumerateArray()
            .Select(e => $"{e.GetProperty("event_id")} {e.GetProperty("state")}").Order(StringComparer.Ordinal)
    ];

    private static async Task<List<string>> StatementAsync(ApiNode node, string path) =>
    [
        .. (await node.Http.GetStringAsync(new Uri($"{path}/statement", UriKind.Relative))).Split("\r\n", StringSplitOptions.RemoveEmptyEntries).Skip(1)
            .Select(line => line.Split(',')).Select(cells => $"{cells[1].Trim('"', '=')} {cells[4]}").Order(StringComparer.Ordinal),
    ];
}
