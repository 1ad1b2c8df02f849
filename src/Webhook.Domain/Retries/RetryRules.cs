using System.Text.Json.Serialization;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>The retry schedule: how many retries a failing endpoint gets, and how long each retry waits.</summary>
internal static class RetryRules
{
    public const int TooManyRequests = 429;

    /// <summary>
    /// How many short retries (seconds apart) a recently healthy endpoint gets before the regular retries start. For 429
    /// responses, short retries are limited by time instead.
    /// </summary>
    private const int MaxShortWaits = 2;

    /// <summary>Whether the response is a 429 or has a <c>Retry-After</c> delay.</summary>
    public static bool RequestsDelay(PostResult result) =>
        result.Status == TooManyRequests || RequestedDelay(result) != TimeSpan.Zero;

    /// <summary>The response's <c>Retry-After</c>, capped at one hour; zero if there is none.</summary>
    public static TimeSpan RequestedDelay(PostResult result)
    {
        var requested = result.RetryAfter ?? TimeSpan.Zero;
        return requested < DeliveryPolicy.MaxRetryAfter ? requested : DeliveryPolicy.MaxRetryAfter;
    }

    /// <summary>
    /// Whether a failing endpoint may only be busy: it accepted an event within the last interval, or it has been returning 429
    /// for less than one interval.
    /// </summary>
    public static bool MayBeBusy(DeliveryPolicy policy, SubscriptionState state, PostResult result, DateTimeOffset now) =>
        result.Status == TooManyRequests
            ? !(now - state.Retry?.RateLimitedSince >= policy.Interval)
            : state.Retry is not { Number: > 0 } && now - state.DeliveredAt < policy.Interval;

    /// <summary>Schedules the next retry, or suspends the subscription after the last retry.</summary>
    /// <param name="policy">The retry interval and the number of retries.</param>
    /// <param name="state">The subscription's state, including the current retry.</param>
    /// <param name="outcome">The failed attempt.</param>
    /// <param name="record">The attempt's record for the journal.</param>
    /// <param name="isRefused">Whether the event was refused too often, which suspends without further retries.</param>
    /// <param name="now">The current time.</param>
    public static AttemptFailed AfterFailure(
        DeliveryPolicy policy,
        SubscriptionState state,
        RecordOutcome outcome,
        AttemptRecord record,
        bool isRefused,
        DateTimeOffset now)
    {
        var retry = state.Retry ?? new Retry(0, new Backoff(now, now));
        // If there was a probe, the longer Retry-After applies.
        var latest = outcome.Probe is { } probe && RequestedDelay(probe.Result) > RequestedDelay(outcome.Result)
            ? probe.Result
            : outcome.Result;
        var requested = RequestedDelay(latest);
        var isRateLimited = outcome.Result.Status == TooManyRequests;
        var shortWaits = retry.ShortWaits ?? 0;
        if (isRateLimited)
        {
            retry = retry with { RateLimitedSince = retry.RateLimitedSince ?? now };
        }

        if (MayBeBusy(policy, state, outcome.Result, now) && (isRateLimited || (!isRefused && shortWaits < MaxShortWaits)))
        {
            // A short retry does not use up a regular retry.
            var wait = ShortWait(isRateLimited ? shortWaits : shortWaits + 1, policy.Interval);
            return new AttemptFailed(
                record,
                FailureConsequence.Wait,
                retry with
                {
                    ShortWaits = shortWaits + 1,
                    Wait = BackoffAfter(latest, TimeSpan.Zero, requested > wait ? requested : wait, now),
                },
                now);
        }

        if (isRefused || retry.Number >= policy.Retries)
        {
            var hold = requested == TimeSpan.Zero ? null : new Retry(0, BackoffAfter(latest, TimeSpan.Zero, requested, now));
            return new AttemptFailed(record, FailureConsequence.Suspend, hold, now);
        }

        // Short retries must not delay the regular retry: schedule it one interval after the first failure, unless that time has
        // already passed.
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
                Wait = BackoffAfter(latest, policy.Interval, requested, now, since),
            },
            now);
    }

    /// <summary>
    /// Extends the current wait if a concurrent attempt's <c>Retry-After</c> ends later. Returns null if there is no wait or it
    /// is long enough.
    /// </summary>
    public static Retry? ExtendWait(SubscriptionState state, PostResult result, DateTimeOffset now)
    {
        var requested = RequestedDelay(result);
        var wait = BackoffAfter(result, TimeSpan.Zero, requested, now);
        return requested > TimeSpan.Zero && !state.IsStopped && state.Retry is { } retry && wait.Until > retry.Wait.Until
            ? retry with { Wait = wait }
            : null;
    }

    /// <summary>
    /// Computes a wait. The interval is measured from <paramref name="since"/> or the start of the attempt, and
    /// <c>Retry-After</c> from the end of the attempt. The later time wins.
    /// </summary>
    public static Backoff BackoffAfter(
        PostResult result, TimeSpan interval, TimeSpan requested, DateTimeOffset now, DateTimeOffset? since = null)
    {
        var due = Latest(now, Latest((since ?? result.StartedAt) + interval, result.EndedAt + requested));

        // If the clock was set back during the attempt, the attempt's start and end are in the future.
        var longest = now + (interval > requested ? interval : requested);
        return new Backoff(now, due < longest ? due : longest);
    }

    /// <summary>Exponential backoff from one second, capped at the interval.</summary>
    private static TimeSpan ShortWait(int doublings, TimeSpan interval)
    {
        var wait = TimeSpan.FromSeconds(Math.Pow(2, Math.Min(doublings, 20)));
        return wait < interval ? wait : interval;
    }

    private static DateTimeOffset Latest(DateTimeOffset a, DateTimeOffset b) => a > b ? a : b;
}

/// <summary>A scheduled retry.</summary>
/// <param name="Number">The number of the next retry, starting at 1.</param>
/// <param name="Wait">The wait until the retry is due.</param>
public sealed record Retry(int Number, Backoff Wait)
{
    /// <summary>The time of the first 429 since the last delivery; null if there was none.</summary>
    public DateTimeOffset? RateLimitedSince { get; init; }

    /// <summary>The number of consecutive short retries; null if there were none.</summary>
    [JsonPropertyName("rate_limits")]
    public int? ShortWaits { get; init; }
}
