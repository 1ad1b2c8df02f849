using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain.Properties;

/// <summary>Invariants of the journal.</summary>
internal sealed partial class Rules
{
    private void CheckNothingIsLost()
    {
        var outstanding = new HashSet<string>(StringComparer.Ordinal);
        var start = 0L;
        foreach (var (happened, sequence) in subscription.Journal.SelectMany((e, i) => e.Parts.Select(part => (part, i + 1L))))
        {
            switch (happened)
            {
                case SubscriptionCreated:
                    start = sequence;
                    outstanding.Clear();
                    break;
                case SubscriptionRecreated { HasExpired: true }:
                    outstanding.Clear();
                    break;
                case EventAccepted e:
                    Assert.True(outstanding.Add(e.EventId), "An event is accepted twice.");
                    break;
                case DeliveredEventReplayed e:
                    Assert.True(outstanding.Add(e.EventId), "An event is queued twice.");
                    break;
                case EventsDelivered e:
                    Assert.All(e.Deliveries, d => Assert.Contains((start, d.Attempt.EventId), Answered));
                    outstanding.ExceptWith(e.Deliveries.Select(d => d.Attempt.EventId));
                    break;
                case EventDropped e:
                    Assert.True(outstanding.Remove(e.EventId), "Something is dropped that is not held.");
                    break;
            }
        }

        Assert.Equal(outstanding.Order(StringComparer.Ordinal), subscription.Durable.Held.Positions.Keys.Order(StringComparer.Ordinal));
        var recorded = subscription.Recorded<EventAccepted>().Select(e => e.EventId).ToHashSet(StringComparer.Ordinal);
        Assert.All(subscription.Answers.OfType<Accepted>(), receipt => Assert.Contains(receipt.EventId, recorded));
        // A wrong Duplicate receipt would lose an event silently, because the sender treats it as accepted.
        recorded.UnionWith(subscription.Recorded<DeliveredEventReplayed>().Select(e => e.EventId));
        Assert.All(subscription.Answers.OfType<Duplicate>(), receipt => Assert.Contains(receipt.EventId, recorded));
    }

    /// <summary>Sequence numbers have no gaps, and the completeness watermark never decreases.</summary>
    private void CheckNumbers()
    {
        var last = 0L;
        var pending = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var happened in subscription.Journal.SelectMany(e => e.Parts))
        {
            switch (happened)
            {
                case SubscriptionCreated or SubscriptionRecreated { HasExpired: true }:
                    pending.Clear();
                    break;
                case EventAccepted e:
                    Assert.Equal(++last, e.Number);
                    pending[e.EventId] = e.Number;
                    break;
                case DeliveredEventReplayed e:
                    // An event that was never accepted here is treated as an older version's event.
                    Assert.InRange(e.Number, 1, last + 1);
                    last = Math.Max(last, e.Number);
                    break;
                case EventsDelivered e:
                    e.Deliveries.ToList().ForEach(d => pending.Remove(d.Attempt.EventId));
                    break;
                case EventRefused { Deferral: null } e:
                    pending.Remove(e.Attempt.EventId);
                    break;
                case TransformationFailed e:
                    pending.Remove(e.Attempt.EventId);
                    break;
                case EventDropped e:
                    pending.Remove(e.EventId);
                    break;
            }
        }

        Assert.Equal((last, pending.Count == 0 ? last : pending.Values.Min() - 1), (subscription.Durable.LastNumber, subscription.Durable.CompleteUntil));
        Assert.InRange(subscription.Durable.CompleteUntil, _completeUntil, last);
        _completeUntil = subscription.Durable.CompleteUntil;
    }

    /// <summary>The interval is measured from the start of the attempt, and <c>Retry-After</c> from its end.</summary>
    private void CheckDueTimes()
    {
        if (ClockJumped)
        {
            return;
        }

        var state = SubscriptionState.Initial;
        foreach (var happened in subscription.Journal)
        {
            var before = state;
            state = SubscriptionRules.Apply(before, happened);
            if (happened is not AttemptFailed { Consequence: FailureConsequence.Wait, Attempt.Status: not 429 } failed || MayBeShort(before, failed))
            {
                continue;
            }

            var started = failed.Attempt.StartedAt;
            var ended = started.AddMilliseconds(failed.Attempt.DurationMs);
            var asked = failed.Attempt.Status == RandomLife.Busy ? RandomLife.BusyFor : TimeSpan.Zero;
            DateTimeOffset[] bounds = [started + subscription.Policy.Interval, ended + asked, failed.At];
            // The probe's response may have had a longer Retry-After.
            Assert.InRange(failed.Retry!.Wait.Until, bounds.Max(), bounds.Max() + RandomLife.BusyFor);
        }
    }

    /// <summary>One failing event never suspends a reachable endpoint while a probe is possible.</summary>
    private void CheckProbes()
    {
        if (ClockJumped)
        {
            return;
        }

        var state = SubscriptionState.Initial;
        foreach (var happened in subscription.Journal)
        {
            if (happened is AttemptFailed { Consequence: FailureConsequence.Suspend, Attempt: { Status: 422 or 500 } failed })
            {
                var others = state.Held.Queued.Values.Where(e => e.EventId != failed.EventId && e.Deferral is null);
                Assert.True(
                    WasWide || !others.Any() || subscription.Posts.Any(p => p.Attempt.IsProbe && p.StartedAt >= failed.StartedAt),
                    "A subscription is suspended without a probe.");
            }

            state = SubscriptionRules.Apply(state, happened);
        }
    }

    /// <summary>Whether a quick retry is allowed: the endpoint worked recently or asked for a delay.</summary>
    private bool MayBeShort(SubscriptionState before, AttemptFailed failed) =>
        failed.At - before.DeliveredAt < subscription.Policy.Interval || before.Retry is { QuickRetries: > 0 }
        || failed.Attempt.Status == 429 || (before.Retry is not null && failed.Attempt.Status == RandomLife.Busy);

    /// <summary>At most 1 + retries failures count between two resets of the retry count.</summary>
    private void CheckBudget()
    {
        var failures = 0;
        SubscriptionState state = SubscriptionState.Initial;
        foreach (var happened in subscription.Journal)
        {
            var next = SubscriptionRules.Apply(state, happened);
            if (happened is AttemptFailed { Consequence: not FailureConsequence.None } failed)
            {
                var isPaced = failed.Consequence == FailureConsequence.Wait && MayBeShort(state, failed) && failed.Retry!.Number == failures;
                failures += isPaced ? 0 : 1;
                Assert.True(failures <= 1 + subscription.Policy.Retries, "A budget is overdrawn.");
                Assert.Equal(failed.Consequence == FailureConsequence.Suspend, next.IsSuspended);
                Assert.True(
                    next.IsSuspended
                        ? failures > subscription.Policy.Retries || failed.Attempt.Status == 422
                        : failed.Retry!.Number == failures,
                    "A retry has a wrong number.");
            }
            else if (happened is EventsDelivered or EventsAccepted { Delivered: not null } or EventRefused
                ? next.Retry is null or { Number: 0 }
                : next.RetryEpoch != state.RetryEpoch)
            {
                failures = 0;
            }

            state = next;
        }
    }
}
