using Newtonsoft.Json;
using Webhook.Messages.Serialization;

namespace Webhook.Messages;

/// <summary>The event that a learner completed a lesson, addressed to one subscription.</summary>
/// <param name="SubscriptionId">
/// The customer's subscription id: 1–128 characters of <c>A–Z a–z 0–9 . _ -</c>, starting with a letter or digit.
/// <c>RememberEntitiesStore</c> is reserved.
/// </param>
/// <param name="EventId">
/// The idempotency key, chosen by the sender: 1–128 characters of <c>A–Z a–z 0–9 _ : -</c>. Resending an event with the same id
/// is safe. Use <c>attempt-</c> and 32 random hex digits, stored with the attempt, because a row's id can repeat after a restore
/// or failover. For a regraded result, append a revision, such as <c>-2</c>.
/// </param>
/// <param name="User">The learner.</param>
/// <param name="Lesson">The lesson.</param>
/// <param name="CompletedAt">
/// When the lesson was completed. Delivered in UTC. .NET treats a <see cref="DateTime"/> whose kind is not UTC as local time, so
/// convert a UTC value from a database with <c>new DateTimeOffset(value, TimeSpan.Zero)</c>.
/// </param>
public sealed record LessonCompleted(string SubscriptionId, string EventId, User User, Lesson Lesson, DateTimeOffset CompletedAt)
{
    /// <summary>Takes the scores as text. Json.NET would read them for a converter as doubles, without trailing zeros.</summary>
    [JsonConstructor]
    internal LessonCompleted(
        string subscriptionId, string eventId, User user, Lesson lesson, DateTimeOffset completedAt, string? score,
        string? scorePercent)
        : this(subscriptionId, eventId, user, lesson, completedAt)
    {
        Score = ScoreConverter.Parse(score);
        ScorePercent = ScoreConverter.Parse(scorePercent);
    }

    /// <summary>
    /// The score as a fraction from 0 to 1, or null. It is not derived from <see cref="ScorePercent"/>.
    /// </summary>
    [JsonConverter(typeof(ScoreConverter))]
    public decimal? Score { get; init; }

    /// <summary>
    /// The score from 0 to 100, or null. Trailing zeros are preserved (<c>100.0</c> stays <c>100.0</c>). A value that is out of
    /// range by a rounding error is clamped.
    /// </summary>
    [JsonConverter(typeof(ScoreConverter))]
    public decimal? ScorePercent { get; init; }

    /// <summary>When the learner started the lesson; null or <c>default</c> if unknown.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>
    /// The id of the learning path through which the lesson was taken; null or empty if there is none.
    /// </summary>
    public string? ViaPathId { get; init; }

    /// <summary>When the lesson was assigned; null or <c>default</c> if it was not assigned.</summary>
    public DateTimeOffset? AssignedAt { get; init; }

    /// <summary>The absolute http or https URL of the report card; null or empty if there is none.</summary>
    public string? ReportCardUrl { get; init; }
}

/// <summary>The learner who completed the lesson.</summary>
/// <param name="Id">The learner's id on the platform. Must not be empty.</param>
/// <param name="Name">The learner's name; empty if it was erased.</param>
/// <param name="Email">The learner's email address; empty if there is none.</param>
public sealed record User(string Id, string Name, string Email)
{
    /// <summary>The learner's id in the customer's own system, or null.</summary>
    public string? ExtUid { get; init; }

    /// <summary>The fields that the customer has defined for the learner, or null.</summary>
    public CustomFields? CustomFields { get; init; }
}

/// <summary>The lesson that was completed.</summary>
/// <param name="Id">The lesson's id. Must not be empty.</param>
/// <param name="Title">The lesson's title. Must not be empty.</param>
public sealed record Lesson(string Id, string Title)
{
    /// <summary>The lesson's retake score, from 0 to 100; null if the lesson cannot be retaken.</summary>
    public int? RetakeScore { get; init; }
}
