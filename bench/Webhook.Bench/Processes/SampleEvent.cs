using Webhook.Messages;

namespace Webhook.Bench.Processes;

/// <summary>The events that the scenarios send. Each payload has about 600 bytes.</summary>
internal static class SampleEvent
{
    public const string Type = "course.completed";

    /// <summary>Events of one learner keep their order, so they would never be sent at the same time.</summary>
    private const int Learners = 1_000;

    private static readonly DateTimeOffset Completed = new(2015, 4, 28, 14, 36, 24, TimeSpan.Zero);
    private static readonly CustomFields Fields = new CustomFields()
        .Add("Custom Field Name", "Custom Field Value")
        .Add("Department", "Research and Development")
        .Add("Location", "Building 7, second floor")
        .Add("Cost centre", 4711);

    public static LessonCompleted Of(string subscription, long number) => new(
        subscription,
        EventIds.Of(number),
        UserOf(number),
        new Lesson("1000", "A Sample Lesson") { RetakeScore = 85 },
        Completed)
    {
        ScorePercent = 100.0m,
        StartedAt = Completed.AddSeconds(-2),
        AssignedAt = Completed.AddSeconds(-6),
        ReportCardUrl = "https://example.com/report_cards/1",
    };

    public static RenderedEvent Typed(string subscription, long number) => TypedEvent.Create(
        subscription,
        EventIds.Of(number),
        Type,
        Completed,
        UserOf(number),
        new
        {
            Course = new { Id = "1000", Title = "A Sample Course", PassScore = 85 },
            ScorePercent = 100.0m,
            StartedAt = Completed.AddSeconds(-2),
            CertificateUrl = "https://example.com/certificates/1",
        });

    private static User UserOf(long number) =>
        new($"{number % Learners}", "Sample Sampleson", "sample@example.com") { ExtUid = "1234567890", CustomFields = Fields };
}
