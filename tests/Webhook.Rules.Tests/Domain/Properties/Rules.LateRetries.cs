using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain.Properties;

/// <summary>Invariants of late retries.</summary>
internal sealed partial class Rules
{
    private static readonly TimeSpan LongestLateWait = TimeSpan.FromHours(15);

    private bool MaySend(SubscriptionState state) =>
        state is { IsActive: true, IsPaused: false }
        && (!state.IsSuspended || (subscription.Policy.RetrySuspendedFor > TimeSpan.Zero && state.LateRetries?.Wait is not null));

    private void CheckLateRetry(Post post)
    {
        var state = subscription.Ahead;
        Assert.True(subscription.Open.All(p => p.Attempt.RetryEpoch != state.RetryEpoch), "A late retry is not alone.");
        Assert.True(ClockJumped || subscription.Now >= state.LateRetries!.Wait!.Until, "A late retry starts early.");
        // An attempt from before the suspension can still be open.
        var oldest = state.Held.Queued.Values.First(queued => !subscription.OpenIds.Contains(queued.EventId));
        Assert.True(ClockJumped || post.Attempt.IsProbe || post.EventId == oldest.EventId, "A late retry skips an event.");
    }

    /// <summary>During a suspension, nothing is deferred or parked, and nobody is notified.</summary>
    private void CheckLateRecords()
    {
        var state = SubscriptionState.Initial;
        foreach (var happened in subscription.Journal)
        {
            var next = SubscriptionRules.Apply(state, happened);
            Assert.True(next.IsSuspended || next.LateRetries is null, "Late retries outlive their suspension.");
            Assert.False(state.IsSuspended && happened is EventRefused or TransformationFailed, "A late retry is a refusal.");
            if (state.IsSuspended && happened is AttemptFailed failed)
            {
                Assert.True(next.IsSuspended, "A failure ends a suspension.");
                Assert.Equal(FailureConsequence.None, failed.Consequence);
                Assert.Equal(state.Notifications, next.Notifications);
            }

            state = next;
        }
    }
}
