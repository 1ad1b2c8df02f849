namespace Webhook.Messages;

/// <summary>A learner completed a lesson: one event for one subscription.</summary>
/// <param name="SubscriptionId">1–128 of <c>A–Z a–z 0–9 . _ -</c>, first a letter or digit.</param>
/// <param name="EventId">
/// 1–128 of <c>A–Z a–z 0–9 _ : -</c>, chosen by the sender. Sending an event again under its id is safe; another event needs
/// another id.
/// </param>
/// <param name="User">The learner.</param>
/// <param name="Lesson">The lesson.</param>
/// <param name="CompletedAt">
/// When it was completed; sent as UTC. Mind that .NET converts a <see cref="DateTime"/> whose kind is not UTC as local time of
/// the machine: for a UTC time out of a database use <c>new DateTimeOffset(value, TimeSpan.Zero)</c>.
/// </param>
public sealed record LessonCompleted(string SubscriptionId, string EventId, User User, Lesson Lesson, DateTimeOffset CompletedAt)
{
    /// <summary>
    /// The score as a fraction from 0 to 1, or null. It is not derived from <see cref="ScorePercent"/>. Nodes and outbox
    /// instances older than 0.6.0 reject events that set it.
    /// </summary>
    public decimal? Score { get; init; }

    /// <summary>
    /// 0–100, written as it is (<c>100.0</c> stays <c>100.0</c>); null when there is none. A rounding error beyond 0 or 100 is
    /// corrected.
    /// </summary>
    public decimal? ScorePercent { get; init; }

    /// <summary>When it was started; null or <c>default</c> when unknown.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>
    /// The id of the learning path through which the lesson was taken; null or empty if there is none. Nodes and outbox instances
    /// older than 0.6.0 reject events that set it.
    /// </summary>
    public string? ViaPathId { get; init; }

    /// <summary>When it was assigned; null or <c>default</c> when it was not.</summary>
    public DateTimeOffset? AssignedAt { get; init; }

    /// <summary>Absolute http or https URL of the report card; null or empty when there is none.</summary>
    public string? ReportCardUrl { get; init; }
}

/// <summary>The learner.</summary>
/// <param name="Id">The platform's id; not empty.</param>
/// <param name="Name">Empty where it was erased.</param>
/// <param name="Email">Empty where there is none.</param>
public sealed record User(string Id, string Name, string Email)
{
    /// <summary>The customer's own id of the learner; null where the customer uses none.</summary>
    public string? ExtUid { get; init; }

    /// <summary>The customer's own fields; null when there are none.</summary>
    public CustomFields? CustomFields { get; init; }
}

/// <summary>The lesson.</summary>
/// <param name="Id">Not empty.</param>
/// <param name="Title">Not empty.</param>
public sealed record Lesson(string Id, string Title)
{
    /// <summary>0–100; null when it cannot be retaken.</summary>
    public int? RetakeScore { get; init; }
}
