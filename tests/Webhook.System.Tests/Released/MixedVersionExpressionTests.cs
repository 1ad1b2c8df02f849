using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Cli;
using Webhook.Cli.Transfer;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

// compat: 0.22
/// <summary>Changes types and expressions next to a node of 0.22.0, first while that node hosts the subscription.</summary>
public sealed class MixedVersionExpressionTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>, IAsyncLifetime
{
    private const string Subscription = "/v1/subscriptions/a";
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Filter = "user.id != '0'";
    private const string Transformation = "{learner: user.id, type: type}";

    private MixedCluster _cluster = null!;
    private ScriptedEndpoint _endpoint = null!;

    private NodeProcess Previous => _cluster.Previous;

    private LocalNode Current => _cluster.Current;

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync();
        _cluster = await MixedCluster.StartAsync(await postgres.NewDatabaseAsync());
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    [Theory]
    [InlineData($"{Course},{Lesson}")]
    [InlineData(Course)]
    public async Task Shared_expressions_keep_their_results_and_cannot_get_entries_until_the_upgrade_is_finished(string types)
    {
        await Previous.PutSubscriptionAsync(
            "a", new { callback_url = _endpoint.Url, event_types = types, filter = Filter, transformation = Transformation });
        string[] exports = [await ExportAsync(Previous, isJson: true), await ExportAsync(Previous, isJson: false)];
        await _cluster.StartUpgradeAsync();

        await AssertEntriesAreRefusedAsync(types);
        await RepeatSettingsAsync(exports);
        await AssertSharedResultsAsync();
        await _cluster.AssertPreviousHostsAsync("a");

        await HandOffToCurrentAsync();
        await AssertEntriesAreRefusedAsync(types);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(Previous, new { filter = "user.id != '1'" }));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(Previous, new { filter = "" }));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(Previous, new { event_types = $"{types},added" }));
        await RepeatSettingsAsync(exports);
        await AssertSharedResultsAsync();
        await AssertCurrentHostsAsync();

        await _cluster.Current.StopAsync();
        await AssertSharedResultsAsync();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Lessons_expressions_and_plain_lists_can_be_changed_during_an_upgrade_and_roll_back()
    {
        await Previous.CreateSubscriptionAsync("a", _endpoint.Url);
        await _cluster.StartUpgradeAsync();

        await ChangeWithoutEntriesAsync();
        await _cluster.AssertPreviousHostsAsync("a");
        await HandOffToCurrentAsync();
        await ChangeWithoutEntriesAsync();
        await AssertCurrentHostsAsync();
        await _cluster.Current.StopAsync();

        Assert.Equal("""{"learner":"1"}""", await DeliverLessonAsync());
        // The table of replays has a column that this release does not know.
        using var replay = await Previous.Api.PostAsJsonAsync($"{Subscription}/replay", new { since = "2026-01-01T00:00:00Z" });
        replay.EnsureSuccessStatusCode();
        var replays = await Previous.Api.GetFromJsonAsync<JsonElement>($"{Subscription}/replays");
        Assert.NotEmpty(replays.GetProperty("replays").EnumerateArray());
    }

    private static async Task<HttpStatusCode> PutAsync(INode node, object body)
    {
        using var response = await node.Api.PutAsJsonAsync(Subscription, body);
        return response.StatusCode;
    }

    private static Dictionary<string, object> CreateEntry(string type) =>
        new() { [type] = new { filter = "user.id == '0'", transformation = "" } };

    private static async Task<string> ExportAsync(INode node, bool isJson)
    {
        using var api = new ApiConnection(node.Setup.Url, key: null);
        using var throttle = new RequestThrottle(TextWriter.Null, TimeProvider.System);
        using var file = new MemoryStream();
        await ExportCommand.WriteAsync(api, throttle, file, isJson, withSecrets: false);
        return Encoding.UTF8.GetString(file.ToArray());
    }

    private async Task HandOffToCurrentAsync()
    {
        await _cluster.FinishUpgradeAsync();
        await Current.ReadSubscriptionAsync("a");
        await _cluster.StartRollbackAsync();
    }

    private async Task AssertCurrentHostsAsync() =>
        Assert.Equal(Current.Setup.ContactPoint, $"{(await Previous.ReadSubscriptionAsync("a")).GetProperty("node")}");

    private async Task AssertEntriesAreRefusedAsync(string types)
    {
        object[] changes =
        [
            new { expressions = CreateEntry(Course) },
            new { event_types = $"{types},added", expressions = CreateEntry("added") },
            new { filter = "", transformation = "", expressions = "" },
        ];
        foreach (var change in changes)
        {
            Assert.Equal(HttpStatusCode.Conflict, await PutAsync(Current, change));
            Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(Previous, change));
        }

        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(Current, new { filter = "user.id != '1'" }));
    }

    /// <summary>Saves what the newer node shows, and imports each export after a change of another setting.</summary>
    private async Task RepeatSettingsAsync(string[] exports)
    {
        var view = JsonObject.Create(await Current.ReadSubscriptionAsync("a"))!;
        Assert.Equal(Filter, (string?)view["expressions"]![Course]!["filter"]);
        await Current.PutSubscriptionAsync("a", SelectionFields.Names.ToDictionary(name => name, name => view[name]));

        using var folder = new TempFolder();
        var imports = exports.SelectMany(export => new (INode, string)[] { (Current, export), (Previous, export) })
            .Append((Current, await ExportAsync(Current, isJson: true)));
        foreach (var (node, export) in imports)
        {
            await File.WriteAllTextAsync(folder.File, export);
            await node.PutSubscriptionAsync("a", new { max_in_flight = 2 });
            var (_, output, error) = await CommandRunner.RunAsync(
                "subscription", "import", folder.File, "--apply-state", "--url", $"{node.Setup.Url}");
            Assert.Matches(@"\supdate\s+max_in_flight\s+0 created, 1 updated", output + error);
        }
    }

    private async Task AssertSharedResultsAsync()
    {
        var leftOut = await SendCourseAsync(learner: "0");

        Assert.Equal($$"""{"learner":"7","type":"{{Course}}"}""", await ReadBodyAsync(await SendCourseAsync(learner: "7")));
        Assert.DoesNotContain(_endpoint.All, post => post.WebhookId == leftOut);
    }

    /// <summary>Ends without a list, and with a filter and a transformation for lessons.</summary>
    private async Task ChangeWithoutEntriesAsync()
    {
        await Current.PutSubscriptionAsync(
            "a", new { event_types = $"{Course},{Lesson}", filter = "", transformation = "", expressions = "" });
        Assert.Equal(HttpStatusCode.Conflict, await PutAsync(Current, new { expressions = CreateEntry(Course) }));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(Current, new { event_types = Course }));
        await Current.PutSubscriptionAsync("a", new { event_types = Course, without_lessons = true });
        Assert.Contains("Ann", await ReadBodyAsync(await SendCourseAsync(learner: "0")), StringComparison.Ordinal);

        await Current.PutSubscriptionAsync("a", new { event_types = Lesson, filter = Filter, transformation = Transformation });
        Assert.Equal($$"""{"learner":"1","type":"{{Lesson}}"}""", await DeliverLessonAsync());
        await Current.PutSubscriptionAsync("a", new { event_types = "", transformation = "{learner: user.id}" });
        Assert.Equal("""{"learner":"1"}""", await DeliverLessonAsync());
    }

    private async Task<string> DeliverLessonAsync()
    {
        var eventId = $"{Guid.NewGuid():N}";
        await Previous.HandOverUntilAcceptedAsync("a", eventId);
        return await ReadBodyAsync(eventId);
    }

    /// <summary>Returns the event's id.</summary>
    private async Task<string> SendCourseAsync(string learner)
    {
        var eventId = $"{Guid.NewGuid():N}";
        // Waits for a shard that is still moving.
        await Previous.ReadSubscriptionAsync("a");
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Subscription}/events")
        {
            Headers = { { "Idempotency-Key", eventId } },
            Content = JsonContent.Create(
                new { type = Course, timestamp = "2026-03-01T09:30:00Z", user = new { id = learner, name = "Ann" } }),
        };
        using var response = await Previous.Api.SendAsync(request);
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        return eventId;
    }

    private async Task<string> ReadBodyAsync(string eventId)
    {
        await Eventually.TrueAsync(() => _endpoint.All.Any(post => post.WebhookId == eventId), "the event arrives");
        return Encoding.UTF8.GetString(_endpoint.All.First(post => post.WebhookId == eventId).Body);
    }
}
