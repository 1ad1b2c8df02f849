using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>What the end of an attempt means for its event and for the subscription.</summary>
internal static class AttemptRules
{
    /// <summary>The outcome that a status stands for, before any rule that looks at other events.</summary>
    public static Outcome OutcomeOf(int status) => status switch
    {
        >= 200 and <= 299 => Outcome.Delivered,
        401 or 407 or 408 or 421 or 425 or RetryRules.TooManyRequests => Outcome.Failed,
        >= 400 and <= 499 => Outcome.Refused,
        _ => Outcome.Failed,
    };

    public static Decision Delivered(SubscriptionState state, RecordDeliveries command, DateTimeOffset now)
    {
        var deliveries = new List<EventDelivered>(command.Outcomes.Count);
        foreach (var outcome in command.Outcomes)
        {
            if (outcome.Attempt.CreationRecord == state.CreationRecord)
            {
                deliveries.Add(
                    new EventDelivered(
                        RecordOf(state, outcome, Outcome.Delivered), outcome.Attempt.RetryEpoch == state.RetryEpoch)
                    {
                        Late = RetentionRules.CopyFor(state, outcome.Attempt, now),
                    });
            }
        }

        return deliveries.Count == 0 ? Decision.Nothing : new Decision([new EventsDelivered(deliveries, now)], null);
    }

    /// <summary>
    /// Whether another event must tell if the endpoint is broken or only cannot handle this one. Not where it was not reached,
    /// nor where it asks for time.
    /// </summary>
    public static bool NeedsProbe(DeliveryPolicy policy, SubscriptionState state, RecordOutcome outcome, DateTimeOffset now) =>
        Counts(policy, state, outcome, now)
        && !state.IsHeldBack
        && outcome.Result is { Outcome: not Outcome.Delivered, Reached: true }
        && !RetryRules.AsksForTime(outcome.Result)
        && !IsRefusal(policy, state, outcome);

    /// <summary>
    /// Whether a refusal or failure says anything. Not if it is out of date. If the endpoint may only be busy, its first answer
    /// does not count, and no 429 does.
    /// </summary>
    public static bool Counts(DeliveryPolicy policy, SubscriptionState state, RecordOutcome outcome, DateTimeOffset now) =>
        IsCurrent(state, outcome)
        && !(RetryRules.MayBeBusy(policy, state, outcome.Result, now)
            && (outcome.Result.Status == RetryRules.TooManyRequests
                || (state.Retry is not { ShortWaits: > 0 } && !outcome.CountsAtOnce)));

    /// <summary>
    /// Decides on the end of an attempt. The first that fits counts: it belongs to an earlier owner, was delivered, was not sent
    /// because the transformation failed, is out of date, may say only that the endpoint is busy, was refused, only this event
    /// fails, the endpoint fails.
    /// </summary>
    public static Decision Decide(DeliveryPolicy policy, SubscriptionState state, RecordOutcome outcome, DateTimeOffset now)
    {
        if (outcome.Attempt.CreationRecord != state.CreationRecord)
        {
            return Decision.Nothing;
        }

        if (outcome.Result.Outcome == Outcome.Delivered)
        {
            return Delivered(state, new RecordDeliveries(outcome.SubscriptionId, [outcome]), now);
        }

        if (outcome.Result.Outcome == Outcome.TransformationFailed)
        {
            // Under other settings it may work; it is tried again then.
            return new Decision(
                [
                    IsCurrent(state, outcome)
                        ? new TransformationFailed(RecordOf(state, outcome, Outcome.TransformationFailed), now)
                        : Shown(state, outcome, now),
                ],
                null);
        }

        if (!IsCurrent(state, outcome))
        {
            var shown = Shown(state, outcome, now);
            return new Decision(
                [
                    RetryRules.AskedForLonger(state, outcome.Result, now) is { } retry
                        ? shown with { Consequence = FailureConsequence.Wait, Retry = retry }
                        : shown,
                ],
                null);
        }

        if (!Counts(policy, state, outcome, now))
        {
            var record = RecordOf(state, outcome, outcome.Result.Outcome);
            return new Decision([RetryRules.AfterFailure(policy, state, outcome, record, isRefused: false, now)], null);
        }

        if (IsRefusal(policy, state, outcome))
        {
            return new Decision([Refused(policy, state, outcome, state.Delivered, now)], null);
        }

        return new Decision(
            outcome.Probe is { } probe ? Probed(policy, state, outcome, probe, now) : [Failed(policy, state, outcome, now)],
            null);
    }

    /// <summary>
    /// What a probe says of a failure, and of all that failed beside it. The deliveries come last: they end a row of refusals.
    /// </summary>
    private static SubscriptionEvent[] Probed(
        DeliveryPolicy policy, SubscriptionState state, RecordOutcome outcome, RecordOutcome probe, DateTimeOffset now)
    {
        if (probe.Result.Outcome != Outcome.Delivered && !CountsAsRefusal(state, probe))
        {
            return
            [
                Failed(policy, state, outcome, now),
                .. outcome.ConcurrentFailures.Select(beside => Shown(state, beside, now)),
                Shown(state, probe, now),
            ];
        }

        var ofProbe = probe.Result.Outcome == Outcome.Delivered
            ? Delivered(state, new RecordDeliveries(probe.SubscriptionId, [probe]), now).Events
            : [Refused(policy, state, probe, state.Delivered, now)];
        var delivered = state.Delivered + (probe.Result.Outcome == Outcome.Delivered ? 1 : 0);
        // The endpoint refused nothing that did not reach it.
        var ofOthers = outcome.ConcurrentFailures.Select(
            SubscriptionEvent (beside) =>
                beside.Result.Reached ? Refused(policy, state, beside, delivered, now) : Shown(state, beside, now));
        return [Refused(policy, state, outcome, delivered, now), .. ofOthers, .. ofProbe];
    }

    /// <summary>What came of attempts that were started before a change is shown and changes nothing.</summary>
    private static bool IsCurrent(SubscriptionState state, RecordOutcome outcome) =>
        outcome.Attempt.CreationRecord == state.CreationRecord && outcome.Attempt.RetryEpoch == state.RetryEpoch;

    private static bool CountsAsRefusal(SubscriptionState state, RecordOutcome outcome) =>
        outcome.Result.Outcome == Outcome.Refused && state.ConsecutiveRefusals.Count < DeliveryPolicy.RefusalsInARow;

    /// <summary>
    /// Whether the event alone is refused. Once it was refused as often as it may be while the endpoint took no other, the
    /// endpoint is in doubt.
    /// </summary>
    private static bool IsRefusal(DeliveryPolicy policy, SubscriptionState state, RecordOutcome outcome) =>
        CountsAsRefusal(state, outcome)
        && (
            state.Held.Find(outcome.Attempt.EventId) is not { } queued
            || queued.Refusals < policy.Retries
            || TookAnother(state, queued, state.Delivered));

    /// <summary>Whether the endpoint took another event since it first refused this one.</summary>
    private static bool TookAnother(SubscriptionState state, QueuedEvent queued, long delivered) =>
        delivered > (queued.Refusals == 0 ? state.Delivered : queued.DeliveredBefore);

    /// <summary>The event is deferred, or parked if it was refused too often while the endpoint took others.</summary>
    private static EventRefused Refused(
        DeliveryPolicy policy, SubscriptionState state, RecordOutcome outcome, long delivered, DateTimeOffset now)
    {
        var isParked = state.Held.Find(outcome.Attempt.EventId) is { } queued
            && queued.Refusals >= policy.Retries
            && TookAnother(state, queued, delivered);
        var asked = RetryRules.AskedBy(outcome.Result);
        return new EventRefused(
            RecordOf(state, outcome, Outcome.Refused),
            isParked ? null : RetryRules.BackoffAfter(outcome.Result, policy.Interval, TimeSpan.Zero, now),
            RestoresBudget: true,
            now)
        {
            Hold = asked == TimeSpan.Zero ? null : RetryRules.BackoffAfter(outcome.Result, TimeSpan.Zero, asked, now),
        };
    }

    /// <summary>
    /// What an endpoint answered may repeat the payload, so it is not kept of an event that was dropped or erased meanwhile.
    /// </summary>
    private static AttemptRecord RecordOf(SubscriptionState state, RecordOutcome outcome, Outcome counted)
    {
        var record = AttemptRecord.From(outcome.Attempt, outcome.Result, counted);
        var without = record.WithoutAnswer();
        // Most answers say nothing: then the event need not be looked up.
        return ReferenceEquals(without, record) || state.Held.Find(record.EventId) is not null ? record : without;
    }

    private static AttemptFailed Shown(SubscriptionState state, RecordOutcome outcome, DateTimeOffset now) =>
        new(RecordOf(state, outcome, outcome.Result.Outcome), FailureConsequence.None, null, now);

    /// <summary>
    /// The endpoint is not well. A refusal comes here when the endpoint took no other event while it refused this one as often as
    /// it may.
    /// </summary>
    private static AttemptFailed Failed(
        DeliveryPolicy policy,
        SubscriptionState state,
        RecordOutcome outcome,
        DateTimeOffset now
    ) =>
        RetryRules.AfterFailure(
            policy, state, outcome, RecordOf(state, outcome, Outcome.Failed), isRefused: CountsAsRefusal(state, outcome),
            now);
}
