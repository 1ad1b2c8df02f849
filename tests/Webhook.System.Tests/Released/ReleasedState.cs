using System.IO.Compression;
using System.Reflection;
using System.Text;
using System.Text.Json;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Xunit.Sdk;

namespace Webhook.Tests.Released;

/// <summary>A released version's fixtures, which are in the folder that is named after the version.</summary>
internal sealed record ReleasedState(string Version)
{
    /// <summary>Oldest first.</summary>
    public static IReadOnlyList<string> Versions { get; } =
        [.. Directory.GetDirectories(Root).Select(folder => Path.GetFileName(folder)).OrderBy(System.Version.Parse)];

    /// <summary>The latest release.</summary>
    public static ReleasedState Previous => new(Versions[^1]);

    public string Commit => Read("commit.txt").Trim();

    private static string Root => Repository.PathOf("tests", "Webhook.System.Tests", "Released");

    public string PathOf(string file) => Path.Combine(Root, Version, file);

    public string Read(string file) => File.ReadAllText(PathOf(file));

    public IReadOnlyList<string> Lines(string file) => File.ReadAllLines(PathOf(file));

    /// <summary>What a database holds; <paramref name="name"/> is <c>sqlite</c> or <c>postgresql</c>.</summary>
    public JsonElement ContentsOf(string name) => ReadJson($"{name}.json.gz");

    public JsonElement ReadJson(string gzipFile)
    {
        using var json = Decompress(gzipFile);
        return JsonSerializer.Deserialize<JsonElement>(json);
    }

    /// <summary>Puts a copy of the SQLite file and its keys into a folder.</summary>
    public void CopySqlite(TempFolder folder)
    {
        using (var packed = Decompress("webhook.db.gz"))
        using (var file = File.Create(folder.File))
        {
            packed.CopyTo(file);
        }

        CopyKeys(folder);
    }

    /// <summary>Restores the PostgreSQL dump into an empty database.</summary>
    public async Task RestoreAsync(NodeDatabase database, TempFolder folder)
    {
        var script = Path.Combine(folder.Path, "postgresql.sql");
        await using (var packed = Decompress("postgresql.sql.gz"))
        await using (var file = File.Create(script))
        {
            await packed.CopyToAsync(file);
        }

        var to = new NpgsqlConnectionStringBuilder(database.ConnectionString);
        await ToolRun.OfAsync(
            Path.Combine(PostgresBinaries.Find()!, "psql"), $"--dbname=postgresql://{to.Username}:{to.Password}@{to.Host}:{to.Port}/{to.Database}",
            "--set=ON_ERROR_STOP=1", "--quiet", "--no-psqlrc", $"--file={script}");
    }

    /// <summary>Rebuilds a stored event in its canonical form.</summary>
    public RenderedEvent EventOf(string subscription, string eventId)
    {
        var payload = (subscription, eventId) switch
        {
            ("typed", "y-2" or "y-4") or ("branching" or "unselected", "y-2") => RenderCourse("995", "Zoë"),
            ("typed", "y-5") => RenderCourse(),
            ("branching", "y-3") => RenderCourse("0", "Left out"),
            _ => RenderLesson(subscription, eventId),
        };
        var (canonical, fault) = EventCheck.Check(new RenderedEvent(subscription, eventId, Encoding.UTF8.GetBytes(payload)));
        Assert.Null(fault);
        return canonical!;
    }

    private static string RenderCourse(string? learner = null, string? name = null)
    {
        var user = learner is null ? "" : $$""" "user": {"id": "{{learner}}", "name": "{{name}}"},""";
        return $$"""
            {"type": "course.completed", "timestamp": "2026-03-01T09:30:00Z",{{user}}
             "data": {"course": {"id": "3", "title": "Größe"} } }
            """;
    }

    /// <summary>The learner's number is derived from the event id.</summary>
    private string RenderLesson(string subscription, string eventId)
    {
        var number = eventId.Sum(c => c) % 997;
        var isFiltered = (subscription, eventId) is ("starved", _) or ("corrected", ['s', ..]) or (_, "x-1" or "x-2");
        var payload = Read("payload.json")
            .Replace("\"000\"", $"\"00{number}\"", StringComparison.Ordinal)
            .Replace("\"id\": \"0\"", $"\"id\": \"{number}\"", StringComparison.Ordinal)
            .Replace("Müller-0 ", $"Müller-{number} ", StringComparison.Ordinal)
            .Replace("learner0@", $"learner{number}@", StringComparison.Ordinal)
            .Replace("\"retake_score\": 0", $"\"retake_score\": {number % 101}", StringComparison.Ordinal)
            .Replace(
                "\"score_percent\"",
                subscription == "paths" ? "\"score\": 0.875, \"via_path_id\": \"20\", \"score_percent\"" : "\"score_percent\"",
                StringComparison.Ordinal)
            // Their endpoint refused this title.
            .Replace("Fire Safety", eventId is "p-2" or "r-1" ? "Refuse me" : "Fire Safety", StringComparison.Ordinal)
            // The filter left this title out.
            .Replace("Fire Safety", isFiltered ? "Leave me out" : "Fire Safety", StringComparison.Ordinal);
        if ((subscription, eventId) is ("unscored", "n-1"))
        {
            payload = payload.Replace("\"score_percent\": 87.50, ", "", StringComparison.Ordinal);
        }

        return payload;
    }

    private GZipStream Decompress(string file) => new(File.OpenRead(PathOf(file)), CompressionMode.Decompress);

    private void CopyKeys(TempFolder folder)
    {
        var keys = Directory.CreateDirectory(Path.Combine(folder.Path, "keys")).FullName;
        foreach (var key in Directory.GetFiles(PathOf("keys")))
        {
            File.Copy(key, Path.Combine(keys, Path.GetFileName(key)));
        }
    }
}

/// <summary>Runs a theory with each released version as its first argument.</summary>
/// <param name="others">The other arguments.</param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class EachReleasedAttribute(params object[] others) : DataAttribute
{
    /// <summary>The first version that has the feature under test.</summary>
    public string Since { get; set; } = "0.0";

    public Releases Take { get; set; }

    public override IEnumerable<object[]> GetData(MethodInfo testMethod)
    {
        var all = ReleasedState.Versions.Where(version => Version.Parse(version) >= Version.Parse(Since)).ToList();
        var taken = Take switch
        {
            Releases.OldestAndNewest => [all[0], all[^1]],
            Releases.InBetween => all[1..^1],
            _ => all,
        };
        return taken.Select(version => (object[])[version, .. others]);
    }
}

/// <summary>Splits a slow theory, so that the gate runs only the oldest and the newest version.</summary>
internal enum Releases
{
    All,
    OldestAndNewest,
    InBetween,
}
