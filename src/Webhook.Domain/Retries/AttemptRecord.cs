using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>One attempt that ended, as it is recorded and shown.</summary>
/// <param name="EventId">The event that was POSTed.</param>
/// <param name="PayloadRecord">Sequence number of the journal record that carries the event's payload.</param>
/// <param name="StartedAt">When the POST began, UTC.</param>
/// <param name="DurationMs">From its start to its end, in milliseconds.</param>
/// <param name="Outcome">The outcome after all rules; a refusal may count as failed.</param>
/// <param name="Status">The HTTP status, or null when none arrived.</param>
/// <param name="Error">Why it failed, in a sentence; null when a status says it all.</param>
/// <param name="Excerpt">At most 256 bytes of the answer, secrets struck out; null when it was empty.</param>
/// <param name="TimedOut">Whether the deadline ended it.</param>
public sealed record AttemptRecord(
    string EventId,
    [property: JsonPropertyName("payload_at")] long PayloadRecord,
    DateTimeOffset StartedAt,
    double DurationMs,
    Outcome Outcome,
    int? Status,
    string? Error,
    string? Excerpt,
    bool TimedOut)
{
    /// <summary>What kind of error <see cref="Error"/> tells of.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ErrorKind ErrorKind { get; init; }

    /// <summary>
    /// The event's number: days later, no other record may tell it. 0 in records of version 0.4.0 and before.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Number { get; init; }

    /// <summary>When the POST ended, UTC.</summary>
    [JsonIgnore]
    public DateTimeOffset EndedAt => StartedAt.AddMilliseconds(DurationMs);

    /// <summary>What went wrong, in words; null when it was delivered.</summary>
    [JsonIgnore]
    public string? Problem => Outcome == Outcome.Delivered ? null : Error ?? $"The endpoint answered {Status}.";

    /// <summary>
    /// The same without what the endpoint said, which may repeat the payload, also in the target of a redirect.
    /// </summary>
    public AttemptRecord WithoutAnswer() =>
        Excerpt is null && (Error is null || Status is null)
            ? this
            : this with
            {
                Excerpt = null,
                Error = Status is null ? Error : null,
                ErrorKind = Status is null ? ErrorKind : default,
            };

    /// <summary>The record of <paramref name="result"/>, with the outcome that the rules made of it.</summary>
    public static AttemptRecord From(Attempt attempt, PostResult result, Outcome outcome) => new(
        attempt.EventId,
        attempt.Event.PayloadRecord,
        result.StartedAt,
        Math.Round(result.Duration.TotalMilliseconds, 3),
        outcome,
        result.Status,
        result.Error,
        result.Excerpt.Length == 0 ? null : result.Excerpt,
        result.TimedOut)
    {
        ErrorKind = result.ErrorKind,
        Number = attempt.Event.Number,
    };
}

/// <summary>
/// The latest attempts that a state keeps to be shown, oldest first: <see cref="SubscriptionState.AttemptsKept"/> at most.
/// </summary>
internal static class LatestAttempts
{
    /// <summary>What they are after one more.</summary>
    public static ImmutableArray<AttemptRecord> After(ImmutableArray<AttemptRecord> attempts, AttemptRecord ended) =>
        After(attempts, [ended], static one => one);

    /// <summary>What they are after several more.</summary>
    /// <remarks>What stays is copied as a block: element by element, the type of each is looked at, and an attempt of a while ago
    /// is in no cache any more.</remarks>
    /// <param name="attempts">What they were.</param>
    /// <param name="ended">What tells of the new ones, in their order.</param>
    /// <param name="attemptOf">The attempt that one of them tells of.</param>
    public static ImmutableArray<AttemptRecord> After<T>(
        ImmutableArray<AttemptRecord> attempts, IReadOnlyList<T> ended, Func<T, AttemptRecord> attemptOf)
    {
        var added = Math.Min(ended.Count, SubscriptionState.AttemptsKept);
        var kept = Math.Min(attempts.Length, SubscriptionState.AttemptsKept - added);
        var latest = new AttemptRecord[kept + added];
        attempts.AsSpan(^kept..).CopyTo(latest);
        for (var i = 0; i < added; i++)
        {
            latest[kept + i] = attemptOf(ended[ended.Count - added + i]);
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(latest);
    }
}
