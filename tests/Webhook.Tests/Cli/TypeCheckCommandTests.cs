using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Catalog;

namespace Webhook.Tests.Cli;

/// <summary>Tests and checks of event types, on a node whose catalog has only <see cref="Course"/>.</summary>
public sealed class TypeCheckCommandTests : IAsyncLifetime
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
        _catalog.Dispose();
    }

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

    private static object Entry(string? filter = null, string? transformation = null) => new { filter, transformation };

    private static Task WriteExampleAsync(TempFolder folder, string type, string data) => File.WriteAllTextAsync(
        Path.Combine(folder.Path, $"{type}.json"),
        $$"""{"type":"{{type}}","timestamp":"2026-03-01T09:30:00Z","data":{{data}}}""");

    private Task<JsonElement> PutAsync(string id, object settings) =>
        _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));

    private async Task<(int Code, string Text)> RunAsync(params string[] arguments)
    {
        var (code, output, error) = await CommandRunner.RunAsync([.. arguments, "--url", $"{_node.Http.BaseAddress}"]);
        return (code, output + error);
    }
}
