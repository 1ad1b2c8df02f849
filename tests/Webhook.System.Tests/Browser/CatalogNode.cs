using Webhook.Harness.Nodes;

namespace Webhook.Tests.Browser;

/// <summary>A node whose platform has a catalog.</summary>
public sealed class CatalogNode : IAsyncLifetime, IDisposable
{
    public const string Markup = "<b>Includes</b> the *certificate*";

    private const string User = """ "user": {"id": "1", "name": "Sample Sampleson"}, """;

    private readonly TempFolder _folder = new();

    public LocalNode Node { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Add("course.completed", $"A learner completed every lesson of a course. {Markup}.", User);
        Add("course.published", "An author published a new version of a course.", user: "");
        Add("enrolment.created", "A learner was enrolled in a course, by a manager or by a rule.", User);
        Node = new LocalNode(
            new NodeSetup { OperatorKey = DashboardCluster.Key, Settings = [$"--Webhook:EventTypesPath={_folder.Path}"] });
        await Node.StartAsync();
    }

    public Task DisposeAsync() => Node.DisposeAsync().AsTask();

    public void Dispose() => _folder.Dispose();

    private void Add(string type, string description, string user)
    {
        const string data = """{"course": {"id": "3", "title": "Fire safety"}}""";
        File.WriteAllText(Path.Combine(_folder.Path, $"{type}.txt"), description);
        File.WriteAllText(
            Path.Combine(_folder.Path, $"{type}.json"),
            $$"""{"type": "{{type}}", "timestamp": "2026-03-01T09:30:00Z", {{user}} "data": {{data}} }""");
    }
}
