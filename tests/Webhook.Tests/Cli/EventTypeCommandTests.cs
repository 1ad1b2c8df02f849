using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;

namespace Webhook.Tests.Cli;

public sealed class EventTypeCommandTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";

    private readonly TempFolder _folder = new();
    private readonly string _id = $"typed-{Guid.NewGuid():N}";

    private ApiNode Node => shared.Node;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Lists_name_the_type_only_once_an_event_is_not_a_lesson()
    {
        await CreateAsync("https://example.com", pause: true);
        await Node.SendAsync(_id, "plain");
        await RejectAsync("bad-plain", """{"lesson":{}}""");
        string[][] commands =
        [
            ["event", "list", _id], ["subscription", "rejections", _id],
            ["learner", "find", "--id", "1", "--subscription", _id],
            ["learner", "erase", "--id", "1", "--subscription", _id, "--dry-run"],
        ];
        foreach (var command in commands)
        {
            Assert.DoesNotMatch(@"\btype\b", await RunAsync(command));
        }

        await RunAsync("event", "send", _id, Write(Encoding.UTF8.GetString(SampleEvent.Create(Course))), "--id", "course");
        await RejectAsync("bad-course", $$"""{"type":"{{Course}}"}""");

        foreach (var command in commands)
        {
            Assert.Contains(Course, await RunAsync(command), StringComparison.Ordinal);
        }

        Assert.Matches($@"(?s)type +{Course}", await RunAsync("event", "show", _id, "course"));
        var shown = await RunAsync("subscription", "show", _id);
        Assert.Matches($"event_types +{Course}, {Lesson}", shown);
        Assert.Matches($"rejected .*timestamp.*{Course}", shown);
        var found = await RunAsync("event", "list", _id, "--search", Course);
        Assert.Contains($"bad-course, {Course}", found, StringComparison.Ordinal);
        Assert.DoesNotContain("plain", found, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_event_is_shown_and_reproduced_as_the_endpoint_got_it()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await CreateAsync(endpoint.Url);
        await Node.OkAsync(
            HttpMethod.Post, $"/v1/subscriptions/{_id}/events", Encoding.UTF8.GetString(SampleLesson.Shortest.Span), "plain");
        await endpoint.CountAsync(1);

        var shown = await Node.GetAsync($"/v1/subscriptions/{_id}/events/plain");

        var body = Encoding.UTF8.GetString(endpoint.All.Single().Body);
        Assert.Contains(Lesson, body, StringComparison.Ordinal);
        Assert.All(
            ["payload", "curl", "powershell"],
            field => Assert.Contains(body, $"{shown.GetProperty(field)}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_test_sends_the_type_that_it_is_given()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await CreateAsync(endpoint.Url);

        await RunAsync("subscription", "test", _id, "--type", Course);

        Assert.Equal(Course, JsonElement.Parse(endpoint.All.Single().Body).GetProperty("type").GetString());
    }

    [Fact]
    public async Task The_catalog_is_listed_and_a_node_reports_only_its_first_skipped_files()
    {
        await File.WriteAllBytesAsync(Path.Combine(_folder.Path, $"{Course}.json"), SampleEvent.Create(Course));
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, $"{Course}.txt"), "A course is done.");
        foreach (var number in Enumerable.Range(10, 30))
        {
            await File.WriteAllTextAsync(Path.Combine(_folder.Path, $"broken{number}.json"), "{");
        }

        await using var node = await ApiNode.StartAsync($"--Webhook:EventTypesPath={_folder.Path}");
        var state = node.Services.GetRequiredService<NodeState>();
        await Eventually.TrueAsync(() => Task.FromResult(state.Report().CatalogProblems is not null), "the catalog is read");

        var (_, output, _) = await CommandRunner.RunAsync("event", "types", "--url", $"{node.Http.BaseAddress}");

        Assert.Matches($@"(?s){Lesson}.*{Course}\s+A course is done", output);
        var problems = state.Report().CatalogProblems!;
        Assert.Equal(11, problems.Count);
        Assert.Matches("^broken10.json .* 30 files", string.Join(' ', problems));
    }

    [Theory]
    [InlineData("id,event_types\nID,\"b.x, a.x\"")]
    [InlineData("id;event_types\nID;b.x a.x")]
    [InlineData("id,event_types\nID,\"{b.x,a.x}\"")]
    [InlineData("id,event_types\nID,\"[\"\"b.x\"\",\"\"a.x\"\"]\"")]
    [InlineData("""{"subscriptions":[{"id":"ID","event_types":["b.x","a.x"]}]}""")]
    [InlineData("""{"subscriptions":[{"id":"ID","event_types":"b.x,a.x"}]}""")]
    public async Task An_import_sets_the_list_and_changes_nothing_the_second_time(string text)
    {
        await CreateAsync("https://example.com");
        var file = Write(text.Replace("ID", _id, StringComparison.Ordinal));

        var output = await RunAsync("subscription", "import", file, "--without-lessons");

        Assert.Contains("event_types", output, StringComparison.Ordinal);
        Assert.Equal("""["a.x","b.x"]""", $"{(await Node.GetAsync($"/v1/subscriptions/{_id}")).GetProperty("event_types")}");
        Assert.DoesNotContain("event_types", await RunAsync("subscription", "import", file), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"*\"")]
    [InlineData("[]")]
    [InlineData("[\"a b\"]")]
    public async Task An_import_never_skips_an_exported_list_that_the_node_rejects(string list)
    {
        var row = new JsonObject
        {
            ["id"] = _id,
            ["callback_url"] = "https://example.com",
            ["secret_set"] = false,
            ["event_types"] = JsonNode.Parse(list),
        };
        var file = Write($$"""{"subscriptions":[{{row.ToJsonString()}}]}""");

        var (code, output, error) = await CommandRunner.RunAsync(
            "subscription", "import", file, "--url", $"{Node.Http.BaseAddress}");

        Assert.Equal(1, code);
        Assert.Contains("event_types", output + error, StringComparison.Ordinal);
        Assert.Equal(404, (int)(await Node.CallAsync(HttpMethod.Get, $"/v1/subscriptions/{_id}")).Status);
    }

    private Task<JsonElement> CreateAsync(string url, bool pause = false) => Node.OkAsync(
        HttpMethod.Put, $"/v1/subscriptions/{_id}",
        JsonSerializer.Serialize(new { callback_url = url, event_types = $"{Lesson},{Course}", pause }));

    private async Task RejectAsync(string eventId, string payload)
    {
        await Node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/events", payload, eventId);
        Assert.True(await Node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));
    }

    private string Write(string text)
    {
        var path = Path.Combine(_folder.Path, "input");
        File.WriteAllText(path, text);
        return path;
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output, error) = await CommandRunner.RunAsync([.. arguments, "--url", $"{Node.Http.BaseAddress}"]);
        Assert.True(code == 0, output + error);
        return output + error;
    }
}
