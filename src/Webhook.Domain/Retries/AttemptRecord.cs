using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>A completed delivery attempt.</summary>
/// <param name="EventId">The id of the event.</param>
/// <param name="PayloadRecord">The number of the journal record that contains the event's payload.</param>
/// <param name="StartedAt">When the request started, in UTC.</param>
/// <param name="DurationMs">The duration of the request, in milliseconds.</param>
/// <param name="Outcome">The final outcome. A refusal can count as a failure if the endpoint refuses every event.</param>
/// <param name="Status">The HTTP status code; null if there was no response.</param>
/// <param name="Error">Why the attempt failed; null if the status code is the only information.</param>
/// <param name="Excerpt">
/// Up to 256 bytes of the response body, with secrets redacted; null if the body was empty. If an OAuth token request failed,
/// the response is the token server's.
/// </param>
/// <param name="TimedOut">Whether the request timed out.</param>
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
    /// <summary>The category of <see cref="Error"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ErrorKind ErrorKind { get; init; }

    /// <summary>The event's sequence number; 0 for attempts made by version 0.4.0 or older.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Number { get; init; }

    /// <summary>
    /// The event's type. Omitted for a lesson if no other type was selected, and for attempts made by version 0.22.0 or older.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Type { get; init; }

    [JsonIgnore]
    public DateTimeOffset EndedAt => StartedAt.AddMilliseconds(DurationMs);

    /// <summary>The error message to display; null if the event was delivered.</summary>
    /// <remarks>
    /// Snapshots store this text as <see cref="SubscriptionState.LastError"/>, and erasure finds the attempt by comparing the
    /// two. <see cref="Error"/> must therefore be returned unchanged. The status-only text is safe to reword, because it has
    /// neither response data nor an error kind.
    /// </remarks>
    [JsonIgnore]
    public string? Problem => Outcome == Outcome.Delivered ? null : Error ?? $"{HttpStatusText.Describe(Status ?? 0)}.";

    /// <summary>The part of <see cref="Problem"/> that cannot contain learners' data.</summary>
    [JsonIgnore]
    public string? Summary => WithoutResponse().Problem;

    /// <summary>
    /// Removes all text that can echo the payload: whatever came with a response, such as a redirect's target, and any error
    /// that is not known to be in our own words. Returns the same instance if there is none.
    /// </summary>
    public AttemptRecord WithoutResponse()
    {
        // The status code alone would read as a delivery.
        if (FirewallChallenge.IsError(Error))
        {
            return Excerpt is null ? this : this with { Excerpt = null };
        }

        var error = Status is not null ? null
            // old data: 0.6
            : this is { Outcome: Outcome.TransformationFailed, ErrorKind: ErrorKind.Other } ? "Transformation failed."
            : ErrorSummary.From(Error, ErrorKind);
        return Excerpt is null && error == Error
            ? this
            : this with { Excerpt = null, Error = error, ErrorKind = Status is null ? ErrorKind : default };
    }

    /// <summary>
    /// Creates the record of an attempt. <paramref name="outcome"/> is the final outcome, which can differ from the result's.
    /// </summary>
    public static AttemptRecord From(string subscriptionId, Attempt attempt, PostResult result, Outcome outcome) => new(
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
        Type = EventType.FromCanonical(subscriptionId, attempt.Event.Payload.Span)
            ?? (attempt.Settings.Selection.SelectsOthers ? EventType.Lesson : null),
    };
}

/// <summary>Maintains the last <see cref="SubscriptionState.MaxRecentAttempts"/> attempts for display, oldest first.</summary>
internal static class RecentAttempts
{
    public static ImmutableArray<AttemptRecord> Append(ImmutableArray<AttemptRecord> attempts, AttemptRecord ended) =>
        Append(attempts, [ended], static one => one);

    /// <summary>Appends attempts and drops the oldest beyond the limit.</summary>
    /// <remarks>
    /// Existing attempts are copied as a block. Copying them one by one checks each element's type, which causes a cache miss for
    /// older attempts.
    /// </remarks>
    public static ImmutableArray<AttemptRecord> Append<T>(
        ImmutableArray<AttemptRecord> attempts, IReadOnlyList<T> ended, Func<T, AttemptRecord> selector)
    {
        var added = Math.Min(ended.Count, SubscriptionState.MaxRecentAttempts);
        var kept = Math.Min(attempts.Length, SubscriptionState.MaxRecentAttempts - added);
        var latest = new AttemptRecord[kept + added];
        attempts.AsSpan(^kept..).CopyTo(latest);
        for (var i = 0; i < added; i++)
        {
            latest[kept + i] = selector(ended[ended.Count - added + i]);
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(latest);
    }
}
