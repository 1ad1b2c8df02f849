using Webhook.Messages;

namespace LessonService;

/// <summary>A learner's completed attempt at a lesson.</summary>
public sealed record Attempt(
    string Customer, string LearnerId, string LearnerName, string? Department, string LessonId, string LessonTitle,
    decimal? ScorePercent)
{
    public LessonCompleted ToEvent(string eventId, DateTimeOffset completedAt) => new(
        SubscriptionId: Customer,
        EventId: eventId,
        new User(LearnerId, LearnerName, Email: "") { CustomFields = new CustomFields().Add("Department", Department) },
        new Lesson(LessonId, LessonTitle),
        completedAt)
    {
        ScorePercent = ScorePercent,
    };
}
