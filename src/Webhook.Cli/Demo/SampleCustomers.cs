using Webhook.Messages;

namespace Webhook.Cli.Demo;

/// <summary>The demo's fictional companies, and the lessons that their learners complete.</summary>
internal static class SampleCustomers
{
    private static readonly string[] Industries =
    [
        "airlines", "apparel", "bakery", "bank", "bikes", "books", "brewery", "builders", "cafes", "cinemas", "clinics",
        "college", "cruises", "dairy", "dental", "energy", "farms", "fitness", "florists", "foods", "freight", "furniture",
        "games", "garages", "grocers", "hotels", "insurance", "labs", "legal", "media", "mining", "motors", "museum", "music",
        "opticians", "pets", "pharmacy", "railways", "realty", "robotics", "solar", "sports", "steel", "telecom", "toys",
        "travel", "water", "zoo",
    ];

    private static readonly string[] Titles =
    [
        "Fire Safety Basics", "Data Protection Essentials", "Spotting Phishing Emails", "First Aid at Work", "Code of Conduct",
        "Handling Complaints", "Giving Feedback", "Safe Lifting", "Your First Week", "Writing Clear Reports",
    ];

    private static readonly string[] Departments = ["Sales", "Support", "Operations", "Finance", "Engineering"];

    /// <summary>The customers' subscription ids, such as <c>sample-bakery</c>.</summary>
    public static IReadOnlyList<string> All { get; } = [.. Industries.Select(industry => $"sample-{industry}")];

    /// <summary>Creates a completed lesson with a random learner, title and score.</summary>
    public static LessonCompleted CreateEvent(string subscription, string eventId)
    {
        var random = Random.Shared;
        var (learner, lesson, now) = (random.Next(1, 41), random.Next(Titles.Length), DateTimeOffset.UtcNow);
        var completedAt = now.AddTicks(-(now.Ticks % TimeSpan.TicksPerSecond));
        var user = new User($"{learner}", $"Sample Learner {learner}", $"learner{learner}@{subscription}.example")
        {
            CustomFields = new CustomFields().Add("Department", Departments[learner % Departments.Length]),
        };
        return new LessonCompleted(
            subscription, eventId, user, new Lesson($"{1000 + lesson}", Titles[lesson]) { RetakeScore = 70 }, completedAt)
        {
            ScorePercent = random.Next(12, 21) * 5,
            StartedAt = completedAt.AddSeconds(-random.Next(180, 1800)),
            ReportCardUrl = $"https://example.com/report_cards/{random.Next(10_000, 100_000)}",
        };
    }
}
