using Webhook.Messages;

namespace Webhook.Cli.Demo;

/// <summary>The event types that the demo's platform offers besides lessons.</summary>
internal static class SampleCatalog
{
    /// <summary>The only type that concerns no learner.</summary>
    private const string Published = "course.published";

    private static readonly Dictionary<string, string> Descriptions = new()
    {
        ["course.assigned"] = "A learner was enrolled in a course.",
        ["course.completed"] = "A learner completed all lessons of a course.",
        [Published] = "A course was published, and learners can now be enrolled.",
    };

    private static readonly string[] Courses = ["Workplace Safety", "Information Security", "Customer Service"];

    public static IReadOnlyList<string> Types { get; } = [.. Descriptions.Keys];

    /// <summary>Creates the folder for the setting <c>EventTypesPath</c>.</summary>
    public static void Write(string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (var (type, description) in Descriptions)
        {
            File.WriteAllBytes(Path.Combine(folder, $"{type}.json"), CreateEvent("sample", "example", type).Payload.ToArray());
            File.WriteAllText(Path.Combine(folder, $"{type}.txt"), description);
        }
    }

    /// <summary>Creates an event with a random learner and course.</summary>
    public static RenderedEvent CreateEvent(string subscription, string eventId, string type)
    {
        var lesson = SampleCustomers.CreateEvent(subscription, eventId);
        var course = Random.Shared.Next(Courses.Length);
        return TypedEvent.Create(
            subscription, eventId, type, lesson.CompletedAt, type == Published ? null : lesson.User,
            new { Course = new { Id = $"{course + 1}", Title = Courses[course] } });
    }
}
