using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Catalog;

namespace Webhook.Tests.Catalog;

public sealed class EventCatalogTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_catalog_has_lessons_first_and_then_each_example_with_its_description()
    {
        Write("user.updated.json", Example("user.updated"));
        Write("course.completed.JSON", Example("course.completed"), Encoding.Unicode);
        Write("course.completed.txt", "Für alle.\r\n", Encoding.Unicode);
        Write("lesson.completed.txt", "Our lessons.", Encoding.UTF8);
        Write("._user.updated.json", "resource fork");
        Write("README.md", "notes");

        var folder = CatalogFolder.Read(_folder.Path);

        Assert.Empty(folder.Problems);
        Assert.Equal(
            [("lesson.completed", "Our lessons."), ("course.completed", "Für alle."), ("user.updated", null)],
            folder.Types.Select(type => (type.Name, type.Description)));
        Assert.All(folder.Types, type => Assert.StartsWith(
            $"{{\"type\":\"{type.Name}\",", Encoding.UTF8.GetString(type.Example), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("bad.json", "{", "JSON")]
    [InlineData("bad.json", """{"type":"bad"}""", "timestamp")]
    [InlineData("bad.json", """{"course":3}""", "fields type")]
    [InlineData("bad.json", """{"type":"other","timestamp":"2026-03-01T09:30:00Z"}""", "other.json")]
    [InlineData("bad.json", "", "fields type")]
    [InlineData("bad.json", "[]", "fields type")]
    [InlineData("bad.json", "\u001f\u008b", "UTF-8")]
    [InlineData("bad.json", """{"type":"bad","type":"bad","timestamp":"2026-03-01T09:30:00Z"}""", "twice")]
    [InlineData("bad.json", """{"type":"lesson.completed","timestamp":"2026-03-01T09:30:00Z"}""", "reserved")]
    [InlineData("lesson.completed.json", "{}", "built in")]
    [InlineData("lonely.txt", "Text", "lonely.json")]
    [InlineData("good.txt", "Für alle", "UTF-8")]
    public void A_bad_file_is_skipped_and_named(string name, string content, string word)
    {
        Write("good.json", Example("good"));
        Write(name, content, Encoding.Latin1);

        var folder = CatalogFolder.Read(_folder.Path);

        Assert.Equal(["lesson.completed", "good"], folder.Types.Select(type => type.Name));
        Assert.StartsWith(name, Assert.Single(folder.Problems), StringComparison.Ordinal);
        Assert.Contains(word, folder.Problems[0], StringComparison.Ordinal);
        Assert.DoesNotMatch("(?i)send|completed_at", folder.Problems[0]);
    }

    [Fact]
    public void Only_examples_count_towards_the_limit_and_the_last_by_name_are_skipped_and_named()
    {
        var names = Enumerable.Range(0, 1_002).Select(number => $"type{number:0000}").ToList();
        foreach (var name in Enumerable.Reverse(names))
        {
            Write($"{name}.json", Example(name));
            Write($"{name}.txt", "Described.");
        }

        var folder = CatalogFolder.Read(_folder.Path);

        Assert.Equal(names.Take(1_000), folder.Types.Skip(1).Select(type => type.Name));
        Assert.All(folder.Types, type => Assert.NotNull(type.Description));
        Assert.Contains("type1000.json, type1001.json", Assert.Single(folder.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(60_000)]
    [InlineData(7_000)]
    public async Task Pages_stay_small_by_linking_to_examples(int size)
    {
        var text = new string('x', size);
        foreach (var name in Enumerable.Range(100, 100).Select(number => $"type.{number}"))
        {
            Write($"{name}.json", $$$"""{"type":"{{{name}}}","timestamp":"2026-03-01T09:30:00Z","data":{"text":"{{{text}}}"}}""");
        }

        await using var node = await ApiNode.StartAsync($"--Webhook:EventTypesPath={_folder.Path}");
        var catalog = node.Services.GetRequiredService<EventCatalog>();
        await Eventually.TrueAsync(() => catalog.Types.Count > 1, "the folder is read");

        foreach (var path in new[] { "/docs", "/link/invite" })
        {
            var html = await node.Http.GetStringAsync(path);
            Assert.InRange(html.Length, 0, 400_000);
            Assert.Contains("href=\"./docs/event-types/type.199.json\"", html, StringComparison.Ordinal);
        }

        Assert.Contains(text, await node.Http.GetStringAsync("/docs/event-types/type.199.json"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_folder_leaves_only_lessons()
    {
        var folder = CatalogFolder.Read(Path.Combine(_folder.Path, "missing"));

        Assert.Equal("lesson.completed", Assert.Single(folder.Types).Name);
        Assert.Contains("EventTypesPath", Assert.Single(folder.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_shows_within_ten_seconds_and_a_type_that_the_catalog_lacks_is_logged_once()
    {
        var clock = new FakeTimeProvider();
        using var lines = new LogLines();
        using var logs = new LoggerFactory([lines]);
        using var catalog = new EventCatalog(_folder.Path, clock, logs.CreateLogger<EventCatalog>());
        Write("first.json", Example("first"));
        await catalog.StartAsync(default);
        await Eventually.TrueAsync(() => catalog.Find("first") is not null, "the folder is read");

        Write("second.json", Example("second"));
        clock.Advance(TimeSpan.FromSeconds(10));
        await Eventually.TrueAsync(() => catalog.Find("second") is not null, "the folder is read again");

        Array.ForEach(["second", null, "third", "third"], catalog.NoteSent);
        Assert.Contains("third", Assert.Single(lines), StringComparison.Ordinal);
        Assert.Null(catalog.WarningFor(["lesson.completed", "second"]));
        Assert.Matches("lacks Second.*mean second.*no lessons", catalog.WarningFor(["first", "Second"]));
    }

    private static string Example(string type) => $$"""{ "timestamp": "2026-03-01T09:30:00Z", "type": "{{type}}" }""";

    private void Write(string name, string content, Encoding? encoding = null) =>
        File.WriteAllText(Path.Combine(_folder.Path, name), content, encoding ?? new UTF8Encoding());
}
