using System.Text;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>When a suspended subscription is retried, if <see cref="DeliveryPolicy.RetrySuspendedFor"/> is set.</summary>
internal static class LateRetryRules
{
    private const int IntervalsPerFirstWait = 12;
    private const int FirstWaitsPerLongestWait = 12;

    private static readonly TimeSpan MaxFirstWait = TimeSpan.FromHours(1);

    public static TimeSpan FirstWait(DeliveryPolicy policy) => Shorter(policy.Interval * IntervalsPerFirstWait, MaxFirstWait);

    public static TimeSpan LongestWait(DeliveryPolicy policy) => FirstWait(policy) * FirstWaitsPerLongestWait;

    /// <summary>Schedules a new suspension's first late retry. Returns null if late retries are off.</summary>
    public static LateRetries? Begin(DeliveryPolicy policy, AttemptOutcome failure, Retry? hold, DateTimeOffset now) =>
        policy.RetrySuspendedFor == TimeSpan.Zero ? null : Next(policy, since: now, failure, hold, now);

    /// <summary>Schedules the next late retry, or ends the schedule if its period is over.</summary>
    /// <remarks>
    /// Adding the time since the suspension doubles the waits without a counter (about 1, 2, 4, 8 and then 12 hours), and makes
    /// up for no missed retry.
    /// </remarks>
    /// <param name="policy">The interval and the period.</param>
    /// <param name="since">When the subscription was suspended.</param>
    /// <param name="failure">The attempt that has just failed.</param>
    /// <param name="hold">The endpoint's <c>Retry-After</c>, if any.</param>
    /// <param name="now">The current time.</param>
    public static LateRetries Next(
        DeliveryPolicy policy, DateTimeOffset since, AttemptOutcome failure, Retry? hold, DateTimeOffset now)
    {
        // If the clock was set back, the period starts again.
        since = since < now ? since : now;
        var elapsed = now - since;
        if (elapsed >= policy.RetrySuspendedFor)
        {
            return new LateRetries(since, EndedAt: now);
        }

        var wait = Shorter(FirstWait(policy) + elapsed, LongestWait(policy));
        var due = now + (wait * SpreadOf(failure.SubscriptionId));
        return new LateRetries(since, new Backoff(now, hold?.Wait.Until > due ? hold.Wait.Until : due));
    }

    /// <summary>
    /// Whether the wait began in the future, because the clock was set back. The retry is then due: a passivated subscription
    /// has no timer that would keep the wait from growing.
    /// </summary>
    public static bool IsOutdated(Backoff wait, DateTimeOffset now) =>
        now < wait.From && StoredTime.HasElapsed(wait.From, wait.Until - wait.From, now);

    /// <summary>From 0.75 to 1.25, so that subscriptions that were suspended together are not retried together.</summary>
    private static double SpreadOf(string subscriptionId) =>
        0.75 + (0.5 * PayloadHash.Compute(Encoding.UTF8.GetBytes(subscriptionId)).Low / ulong.MaxValue);

    private static TimeSpan Shorter(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
