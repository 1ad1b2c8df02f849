using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain.Properties;

/// <summary>Sending always ends, and new data gets its chance. Each check returns the violation, or null.</summary>
internal static class Liveness
{
    /// <summary>The subscription has stopped sending, and its status shows any events that it still holds.</summary>
    public static string? CheckSilence(TestSubscription subscription)
    {
        var state = subscription.Durable;
        if (subscription.Open.Any() || subscription.FiresAt is not null || (!state.IsSuspended && !state.Held.Queued.IsEmpty))
        {
            return "sending never ends";
        }

        var problems = StatusRules.AddTo(subscription.View, subscription.Policy, subscription.Now).Problems!;
        return state.Held.Count > 0 && problems.All(p => p.Kind == ProblemKind.Deferred) ? "nobody is told" : null;
    }

    /// <summary>
    /// An endpoint that always gives the same response gets its last POST within <c>retries + 3</c> intervals of the last new
    /// data or action, plus the requests' own time.
    /// </summary>
    public static string? CheckDeadline(TestSubscription subscription, TimeSpan since, TimeSpan requestTime)
    {
        var requests = subscription.Posts.Count(post => post.StartedAfter >= since) * requestTime;
        var deadline = since + ((subscription.Policy.Retries + 3) * subscription.Policy.Interval) + requests;
        return subscription.Posts[^1].StartedAfter > deadline ? "sending ends too late" : null;
    }

    /// <summary>
    /// Before each suspension, the newest event that preceded the last attempt was POSTed. That does not apply if the endpoint
    /// was unreachable or asked for a delay.
    /// </summary>
    public static string? CheckNewestEvent(TestSubscription subscription)
    {
        var accepted = new List<EventAccepted>();
        foreach (var record in subscription.Journal.SelectMany(record => record.Parts))
        {
            if (record is EventAccepted e)
            {
                accepted.Add(e);
            }

            if (record is not AttemptFailed { Consequence: FailureConsequence.Suspend, Retry: null } suspension
                || suspension.Attempt is { Status: 429 } or { Status: null, TimedOut: false })
            {
                continue;
            }

            var newest = accepted.FindLastIndex(earlier => earlier.At <= suspension.Attempt.StartedAt);
            var posted = subscription.Posts.Where(post => post.StartedAt <= suspension.At).Select(post => post.EventId);
            if (!posted.Intersect(accepted.Skip(newest).Select(later => later.EventId)).Any())
            {
                return $"{accepted[newest].EventId} is not POSTed before the suspension";
            }
        }

        return null;
    }
}
