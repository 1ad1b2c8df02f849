using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Catalog;

namespace Webhook.Tests.Cli;

/// <summary>Tests and checks of event types, on a node whose catalog has only <see cref="Course"/>.</summary>
public sealed class TypeCheckCommandTests : IAsyncLifetime, IDisposable
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Badge = "badge.earned";

    private readonly TempFolder _catalog = new();
    private ScriptedEndpoint _endpoint = null!;
    private ApiNode _node = null!;

    public async Task InitializeAsync()
    {
        await WriteExampleAsync(_catalog, Course, """{"course":{"id":3,"title":"Safety"}}""");
        _endpoint = await ScriptedEndpoint.StartAsync();
        _node = await ApiNode.StartAsync($"--Webhook:EventTypesPath={_catalog.Path}");
        var catalog = _node.Services.GetRequiredService<EventCatalog>();
        await Eventually.TrueAsync(() => catalog.Find(Course) is not null, "the catalog is read");
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    public void Dispose() => _catalog.Dispose();

    [Fact]
    public async Task Each_type_is_sent_with_its_own_transformation_and_one_without_an_example_is_not_tried()
    {
        await PutAsync("a", new
        {
            callback_url = _endpoint.Url,
            event_types = $"{Lesson},{Course},{Badge}",
            transformation = "{lesson: lesson.id}",
            expressions = new Dictionary<string, object>
            {
                [Course] = Entry(transformation: "{course: data.course.title}"),
                [Badge] = Entry(transformation: "{badge: upper(data.badge)}"),
            },
        });

        var untried = await RunAsync("subscription", "test", "a", "--type", Badge);
        Assert.Empty(_endpoint.All);
        var tested = await RunAsync("subscription", "test", "a", "--type", Course);
        var check = await RunAsync("subscription", "check", "a");

        Assert.Equal((1, 0, 0), (untried.Code, tested.Code, check.Code));
        Assert.Contains("could not be tried", untried.Text, StringComparison.Ordinal);
        Assert.Matches($@"(?s)PASS +event_type .*{Course}.*Not checked: {Badge}\..*could not be tried", check.Text);
        var bodies = _endpoint.All.Select(request => Encoding.UTF8.GetString(request.Body)).ToList();
        Assert.Equal(["""{"course":"Safety"}""", """{"lesson":"1000"}"""], bodies.Skip(1).Distinct().Order());
    }

    [Fact]
    public async Task A_new_example_is_tried_on_the_expressions_of_each_subscription_that_selects_its_type()
    {
        const string byId = "data.course.id == `3`";
        await SelectAsync("by-id", Entry(filter: byId));
        await SelectAsync("by-id-too", Entry(filter: byId));
        await SelectAsync("by-title", Entry(filter: "data.course.title == 'Safety'"));
        await SelectAsync("cancelled", Entry(filter: byId));
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/cancelled");
        await SelectAsync("computing", Entry(transformation: "{id: abs(data.course.id)}"));
        await SelectAsync("unselected", Entry(filter: byId));
        await PutAsync("unselected", new { event_types = Lesson });
        using var folder = new TempFolder();
        await WriteExampleAsync(folder, Course, """{"course":{"id":"3","title":"Safety"}}""");
        await WriteExampleAsync(folder, Badge, "{}");

        var (code, text) = await RunAsync("event", "types", "check", folder.Path);
        var report = JsonElement.Parse((await RunAsync("event", "types", "check", folder.Path, "--output", "json")).Text);

        Assert.Equal(1, code);
        Assert.Matches($@"(?s)by-id\s+{Course}\s+filter\s.*false.*4 subscriptions.*3 are affected.*Not checked.*{Badge}", text);
        Assert.Equal(
            [
                "by-id verdict_changed", "by-id field_type_changed", "by-id-too verdict_changed", "by-id-too field_type_changed",
                "computing fails", "computing field_type_changed",
            ],
            report.GetProperty("findings").EnumerateArray()
                .Select(finding => $"{finding.GetProperty("subscription")} {finding.GetProperty("kind")}"));
    }

    [Theory]
    [InlineData(Course, """{"course":{"id":3,"title":"Safety"}}""", 0, "No example differs")]
    [InlineData(Course, """{"course":{"id":3,"title":"Safety","new":1}}""", 0, "1 subscription .* 0 are affected")]
    [InlineData(Course, "{", 1, "well-formed")]
    [InlineData(Badge, "{}", 1, "Nothing can be compared")]
    [InlineData(".hidden", "{}", 1, "no examples")]
    public async Task A_folder_passes_only_if_it_was_compared(string type, string data, int code, string pattern)
    {
        await SelectAsync("a", Entry(filter: "data.course.id == `3`"));
        using var folder = new TempFolder();
        await WriteExampleAsync(folder, type, data);

        var result = await RunAsync("event", "types", "check", folder.Path);

        Assert.Matches(pattern, result.Text);
        Assert.Equal(code, result.Code);
    }

    [Fact]
    public async Task A_type_that_the_endpoint_stops_accepting_is_named_in_the_status_the_attempts_and_the_comparison()
    {
        await SelectAsync("a", Entry());
        await SendCoursesAsync("old", "Safety");
        await _node.AwaitAsync("a", view => view.GetProperty("delivered").GetInt32() == 3, "courses are delivered");
        _endpoint.Answer = request => request.WebhookId!.StartsWith("new", StringComparison.Ordinal) ? 404 : 200;
        await SendCoursesAsync("new", "Lifting & Carrying");
        await _node.AwaitAsync(
            "a", view => view.TryGetProperty("deferred", out var count) && count.GetInt32() == 3, "courses are deferred");
        foreach (var number in Enumerable.Range(1, 4))
        {
            await _node.SendAsync("a", $"lesson-{number}");
        }

        await _node.AwaitAsync(
            "a", view => view.GetProperty("delivered").GetInt32() == 7 && view.TryGetProperty("deferred", out _),
            "lessons are delivered");

        Assert.Matches($"problem .*of type {Course}", (await RunAsync("subscription", "show", "a")).Text);
        var attempts = (await RunAsync("subscription", "attempts", "a")).Text;
        Assert.Matches($"(?s)new-1 [^\n]*{Course}.*lesson-1 [^\n]*{Lesson}", attempts);
        Assert.Contains(Course, (await RunAsync("subscription", "attempts", "a", "--failed")).Text, StringComparison.Ordinal);
        var compared = (await RunAsync("event", "compare", "a")).Text;
        Assert.Contains($"“{Course}” in type", compared, StringComparison.Ordinal);
        Assert.DoesNotContain("title", compared, StringComparison.Ordinal);

        async Task SendCoursesAsync(string prefix, string title)
        {
            var payload = JsonSerializer.Serialize(new { type = Course, timestamp = DateTime.UtcNow, data = new { title } });
            foreach (var number in Enumerable.Range(1, 3))
            {
                await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/events", payload, $"{prefix}-{number}");
            }
        }
    }

    private static object Entry(string? filter = null, string? transformation = null) => new { filter, transformation };

    private static Task WriteExampleAsync(TempFolder folder, string type, string data) => File.WriteAllTextAsync(
        Path.Combine(folder.Path, $"{type}.json"),
        $$"""{"type":"{{type}}","timestamp":"2026-03-01T09:30:00Z","data":{{data}}}""");

    private Task<JsonElement> SelectAsync(string id, object entry) => PutAsync(id, new
    {
        callback_url = _endpoint.Url,
        event_types = $"{Lesson},{Course}",
        expressions = new Dictionary<string, object> { [Course] = entry },
    });

    private Task<JsonElement> PutAsync(string id, object settings) =>
        _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));

    private async Task<(int Code, string Text)> RunAsync(params string[] arguments)
    {
        var (code, output, error) = await CommandRunner.RunAsync([.. arguments, "--url", $"{_node.Http.BaseAddress}"]);
        return (code, output + error);
    }
}
