using System.Text.Json.Serialization;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>When an endpoint that failed is tried again: how many retries there are, and how long each waits.</summary>
internal static class RetryRules
{
    public const int TooManyRequests = 429;

    /// <summary>
    /// How often an endpoint that worked shortly before is tried again after seconds, before retries are used up. A 429 has its
    /// own limit, which is a time.
    /// </summary>
    private const int ShortWaitsAtMost = 2;

    /// <summary>Whether the endpoint wants fewer requests, or none for a while.</summary>
    public static bool AsksForTime(PostResult result) => result.Status == TooManyRequests || AskedBy(result) != TimeSpan.Zero;

    /// <summary>The time that the endpoint asks for by <c>Retry-After</c>, up to an hour.</summary>
    public static TimeSpan AskedBy(PostResult result)
    {
        var asked = result.RetryAfter ?? TimeSpan.Zero;
        return asked < DeliveryPolicy.LongestRetryAfter ? asked : DeliveryPolicy.LongestRetryAfter;
    }

    /// <summary>
    /// Whether an endpoint that did not deliver may only be busy: it delivered an event within the last interval, or asks for a
    /// slower pace and did not do so for longer.
    /// </summary>
    public static bool MayBeBusy(DeliveryPolicy policy, SubscriptionState state, PostResult result, DateTimeOffset now) =>
        result.Status == TooManyRequests
            ? !(now - state.Retry?.RateLimitedSince >= policy.Interval)
            : state.Retry is not { Number: > 0 } && now - state.DeliveredAt < policy.Interval;

    /// <summary>The next retry, or the suspension after the last one.</summary>
    /// <param name="policy">The configured numbers.</param>
    /// <param name="state">The subscription, with the retry that was under way.</param>
    /// <param name="outcome">How the attempt ended.</param>
    /// <param name="record">The same, as it is recorded.</param>
    /// <param name="isRefused">Whether the endpoint refused the event once too often. Then no retry is left.</param>
    /// <param name="now">UTC.</param>
    public static AttemptFailed AfterFailure(
        DeliveryPolicy policy,
        SubscriptionState state,
        RecordOutcome outcome,
        AttemptRecord record,
        bool isRefused,
        DateTimeOffset now)
    {
        var retry = state.Retry ?? new Retry(0, new Backoff(now, now));
        // Of two answers, the one that asks for more time.
        var latest =
            outcome.Probe is { } probe && AskedBy(probe.Result) > AskedBy(outcome.Result) ? probe.Result : outcome.Result;
        var asked = AskedBy(latest);
        var isRateLimited = outcome.Result.Status == TooManyRequests;
        var shortWaits = retry.ShortWaits ?? 0;
        if (isRateLimited)
        {
            retry = retry with { RateLimitedSince = retry.RateLimitedSince ?? now };
        }

        if (MayBeBusy(policy, state, outcome.Result, now) && (isRateLimited || (!isRefused && shortWaits < ShortWaitsAtMost)))
        {
            // No retry is used up.
            var wait = ShortWait(isRateLimited ? shortWaits : shortWaits + 1, policy.Interval);
            return new AttemptFailed(
                record,
                FailureConsequence.Wait,
                retry with
                {
                    ShortWaits = shortWaits + 1,
                    Wait = BackoffAfter(latest, TimeSpan.Zero, asked > wait ? asked : wait, now),
                },
                now);
        }

        if (isRefused || retry.Number >= policy.Retries)
        {
            var hold = asked == TimeSpan.Zero ? null : new Retry(0, BackoffAfter(latest, TimeSpan.Zero, asked, now));
            return new AttemptFailed(record, FailureConsequence.Suspend, hold, now);
        }

        // After short waits, the interval counts from the attempt before them, unless they took longer than that.
        var since = shortWaits > 0 && retry.RateLimitedSince is null && state.FailingSince + policy.Interval > now
            ? state.FailingSince
            : null;
        return new AttemptFailed(
            record,
            FailureConsequence.Wait,
            retry with
            {
                Number = retry.Number + 1,
                ShortWaits = null,
                Wait = BackoffAfter(latest, policy.Interval, asked, now, since),
            },
            now);
    }

    /// <summary>
    /// A wait that another attempt began lasts at least as long as this answer asks for. Null if it does anyway, or if there is
    /// none.
    /// </summary>
    public static Retry? AskedForLonger(SubscriptionState state, PostResult result, DateTimeOffset now)
    {
        var asked = AskedBy(result);
        var wait = BackoffAfter(result, TimeSpan.Zero, asked, now);
        return asked > TimeSpan.Zero && !state.IsHeldBack && state.Retry is { } retry && wait.Until > retry.Wait.Until
            ? retry with { Wait = wait }
            : null;
    }

    /// <summary>
    /// The interval counts from the start of the attempt or from <paramref name="since"/>, what the endpoint asks for from the
    /// end of the attempt.
    /// </summary>
    public static Backoff BackoffAfter(
        PostResult result, TimeSpan interval, TimeSpan asked, DateTimeOffset now, DateTimeOffset? since = null)
    {
        var due = Latest(now, Latest((since ?? result.StartedAt) + interval, result.EndedAt + asked));

        // After a clock that was set back during the attempt, its start and end lie ahead of now.
        var longest = now + (interval > asked ? interval : asked);
        return new Backoff(now, due < longest ? due : longest);
    }

    /// <summary>1, 2, 4 … seconds, at most the interval.</summary>
    private static TimeSpan ShortWait(int doublings, TimeSpan interval)
    {
        var wait = TimeSpan.FromSeconds(Math.Pow(2, Math.Min(doublings, 20)));
        return wait < interval ? wait : interval;
    }

    private static DateTimeOffset Latest(DateTimeOffset a, DateTimeOffset b) => a > b ? a : b;
}

/// <summary>The wait between a failed attempt and the next one.</summary>
/// <param name="Number">The retry that comes next: 1 is the first.</param>
/// <param name="Wait">Until it is due.</param>
public sealed record Retry(int Number, Backoff Wait)
{
    /// <summary>When the endpoint first answered 429 since its last delivery, UTC; null when it did not.</summary>
    public DateTimeOffset? RateLimitedSince { get; init; }

    /// <summary>How many waits of seconds followed each other; null for none.</summary>
    [JsonPropertyName("rate_limits")]
    public int? ShortWaits { get; init; }
}
