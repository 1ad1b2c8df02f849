using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Domain.Notifications;

namespace Webhook.Domain;

/// <summary>
/// The rules of a subscription: what a command leads to, and what a record makes of the state. The time and the configured
/// numbers are passed in, and everything that a record says about time is decided in <see cref="Decide"/>, so that
/// <see cref="Apply"/> needs neither.
/// </summary>
public static class SubscriptionRules
{
    /// <summary>The answer about a subscription that does not exist.</summary>
    public const string NoSubscription = "No subscription has this id; create it first.";

    /// <summary>Decides on <paramref name="state"/>, which may run ahead of what is durable.</summary>
    /// <param name="policy">The configured numbers.</param>
    /// <param name="state">All that was decided so far.</param>
    /// <param name="command">What is asked for.</param>
    /// <param name="now">The present time, UTC.</param>
    public static Decision Decide(
        DeliveryPolicy policy,
        SubscriptionState state,
        SubscriptionCommand command,
        DateTimeOffset now
    ) =>
        command switch
        {
            AcceptEvent c => AcceptanceRules.Decide(policy, state, c, now),
            RecordDeliveries c => AttemptRules.Delivered(state, c, now),
            RecordOutcome c => AttemptRules.Decide(policy, state, c, now),
            PutSubscription c => SettingsChangeRules.Decide(policy, state, c, now),
            CancelSubscription => ActionRules.Cancel(state, now),
            PauseSubscription => ActionRules.Pause(state, now),
            ResumeSubscription c => ActionRules.Resume(state, c, now),
            ReplayParkedEvents c => ReplayRules.Parked(state, c, now),
            ReplayDeliveredEvent c => ReplayRules.Delivered(policy, state, c, now),
            DropEvent c => ReplayRules.Drop(state, c, now),
            EraseEvents c => ReplayRules.Erase(state, c, now),
            RecordNotified c => new Decision([new OperatorsNotified(c.UpTo, now)], null),
            _ => throw new ArgumentOutOfRangeException(
                nameof(command), command.GetType().Name, "No rule says what this command does."),
        };

    /// <summary>The state after <paramref name="happened"/>.</summary>
    public static SubscriptionState Apply(SubscriptionState state, SubscriptionEvent happened) =>
        happened.Parts.Aggregate(BeginRecord(state), ApplyPartAndNote);

    /// <summary>The state with one more record, before any part of that is applied.</summary>
    internal static SubscriptionState BeginRecord(SubscriptionState state) => state with { Sequence = state.Sequence + 1 };

    /// <summary>
    /// Applies one part of the latest record, and notes what operators are to be told of it. Most records have one part.
    /// </summary>
    internal static SubscriptionState ApplyPartAndNote(SubscriptionState next, SubscriptionEvent happened) =>
        NotificationRules.Note(next, ApplyPart(next, happened), happened);

    private static SubscriptionState ApplyPart(SubscriptionState next, SubscriptionEvent happened) =>
        happened switch
        {
            // The tombstone of a dropped or erased event. Only a recovery without a snapshot reads it.
            EventAccepted { EventId: "" } e => next with { LastNumber = Math.Max(next.LastNumber, e.Number) },
            EventAccepted e => Accepted(next, e),
            EventsDelivered e => Delivered(next, e),
            OperatorsNotified or EventsSummarized => next,
            _ => ApplyOther(WithNewControlVersion(next), happened),
        };

    private static SubscriptionState ApplyOther(SubscriptionState next, SubscriptionEvent happened) =>
        happened switch
        {
            EventRefused e => Refused(next, e),
            TransformationFailed e => next with
            {
                Held = next.Held.Park(e.Attempt.EventId),
                Attempts = LatestAttempts.After(next.Attempts, e.Attempt),
            },
            AttemptFailed e => Failed(next, e),
            SubscriptionCreated e => Created(next, e),
            SettingsChanged e => Changed(next, e),
            SubscriptionRecreated e => Recreated(next, e),
            SubscriptionCancelled e => WithAllRetries(next) with { IsCancelled = true, CancelledAt = e.RetainedFrom },
            SubscriptionPaused => WithAllRetries(next) with { IsPaused = true },
            SubscriptionResumed { IsNewData: true } e => WithoutSuspension(next, e.At),
            // The time that the endpoint asked for goes on.
            SubscriptionResumed { Cause: ReplayRules.Cause } e => WithoutRefusals(WithoutSuspension(next, e.At)),
            SubscriptionResumed => WithoutRefusals(WithAllRetries(next)) with { IsPaused = false },
            ParkedEventReplayed e => WithoutRefusals(WithoutSuspension(Replayed(next, e), e.At)),
            DeliveredEventReplayed e => WithoutSuspension(Replayed(next, e), e.At),
            EventDropped e => Dropped(next, e),
            EventsErased e => Erased(next, e),
            EventsNumbered => Numbered(next),
            _ => throw new ArgumentOutOfRangeException(
                nameof(happened), happened.GetType().Name, "No rule says what this record does."),
        };

    private static SubscriptionState Accepted(SubscriptionState next, EventAccepted e)
    {
        var held = NewlyHeld(next, e.EventId, e.At, e.Payload) with { Number = e.Number, TraceParent = e.TraceParent };
        var accepted = next with
        {
            Held = next.Held.Queue(held),
            LastPosition = held.Position,
            LastNumber = Math.Max(next.LastNumber, e.Number),
            Remembered = next.Remembered.Add(new RememberedId(e.EventId, held.Hash, e.At, held.PayloadRecord)),
        };
        return next.IsSuspended ? WithNewControlVersion(WithoutSuspension(accepted, e.At)) : accepted;
    }

    private static QueuedEvent NewlyHeld(
        SubscriptionState next,
        string eventId,
        DateTimeOffset at,
        ReadOnlyMemory<byte> payload
    ) => new(NextPosition(next), next.Sequence, eventId, PayloadHash.Of(payload.Span), at, payload, 0, null);

    private static SubscriptionState Replayed(SubscriptionState next, DeliveredEventReplayed e)
    {
        var held = NewlyHeld(next, e.EventId, e.AcceptedAt ?? e.At, e.Payload) with
        {
            Number = e.Number,
            IsReplayed = true,
            ReplayedAt = e.At,
        };
        return next with
        {
            Held = next.Held.Queue(held),
            LastPosition = held.Position,
            LastNumber = Math.Max(next.LastNumber, e.Number),
        };
    }

    private static SubscriptionState Replayed(SubscriptionState next, ParkedEventReplayed e) => next with
    {
        Held = next.Held.Replay(e.EventId, NextPosition(next), next.Sequence),
        LastPosition = NextPosition(next),
    };

    private static long NextPosition(SubscriptionState next) => Math.Max(next.LastPosition + 1, next.Sequence);

    private static SubscriptionState Delivered(SubscriptionState next, EventsDelivered e)
    {
        var restores = false;
        for (var i = 0; i < e.Deliveries.Count; i++)
        {
            restores |= e.Deliveries[i].RestoresBudget;
        }

        var held = next.Held.RemoveAll(e.Deliveries);
        return next with
        {
            // An endpoint that was only busy may take what it refused meanwhile.
            Held = restores && next.Retry is { ShortWaits: > 0 } ? held.EndDeferrals(next.ConsecutiveRefusals) : held,
            Attempts = LatestAttempts.After(next.Attempts, e.Deliveries, static d => d.Attempt),
            Delivered = next.Delivered + e.Deliveries.Count,
            DeliveredAt = e.At,
            FailingSince = null,
            ConsecutiveRefusals = next.ConsecutiveRefusals.Clear(),
            Retry = restores ? null : next.Retry,
            LastError = restores ? null : next.LastError,
        };
    }

    private static SubscriptionState Numbered(SubscriptionState next)
    {
        var (held, last) = next.Held.NumberFrom(next.LastNumber);
        return next with { Held = held, LastNumber = last };
    }

    private static SubscriptionState Erased(SubscriptionState next, EventsErased e) =>
        next with
        {
            ErasureRecord = next.Sequence,
            Held = e.EventIds.Aggregate(next.Held, (held, eventId) => held.Remove(eventId)),
            Attempts = [.. next.Attempts.Select(a => e.EventIds.Contains(a.EventId) ? a.WithoutAnswer() : a)],
            LastError = next.Attempts.FirstOrDefault(a => e.EventIds.Contains(a.EventId) && a.Problem == next.LastError)
                is { } told
                ? told.WithoutAnswer().Problem
                : next.LastError,
        };

    /// <summary>An answer may repeat the payload.</summary>
    private static SubscriptionState Dropped(SubscriptionState next, EventDropped e) => next with
    {
        Held = next.Held.Remove(e.EventId),
        Attempts = next.Attempts.Any(a => a.EventId == e.EventId && a.Excerpt is not null)
            ? [.. next.Attempts.Select(a => a.EventId == e.EventId ? a with { Excerpt = null } : a)]
            : next.Attempts,
    };

    private static SubscriptionState Refused(SubscriptionState next, EventRefused e) =>
        next with
        {
            Held = next.Held.Refuse(e.Attempt.EventId, e.Deferral, next.Delivered),
            Attempts = LatestAttempts.After(next.Attempts, e.Attempt),
            ConsecutiveRefusals = next.Held.Find(e.Attempt.EventId) is { Refusals: 0 }
                ? next.ConsecutiveRefusals.Add(e.Attempt.EventId)
                : next.ConsecutiveRefusals,
            RetryEpoch = e.Hold is null ? next.RetryEpoch : next.RetryEpoch + 1,
            Retry =
                e.Hold is { } hold ? new Retry(0, hold)
                : e.RestoresBudget ? null
                : next.Retry,
            LastError = e.RestoresBudget ? null : next.LastError,
        };

    private static SubscriptionState Failed(SubscriptionState next, AttemptFailed e)
    {
        var recorded = next with { Attempts = LatestAttempts.After(next.Attempts, e.Attempt) };
        return e.Consequence switch
        {
            FailureConsequence.None => recorded,
            _ => recorded with
            {
                RetryEpoch = next.RetryEpoch + 1,
                Retry = e.Retry,
                IsSuspended = e.Consequence == FailureConsequence.Suspend,
                LastError = e.Attempt.Problem,
                FailingSince = next.FailingSince ?? e.Attempt.StartedAt,
            },
        };
    }

    /// <summary>All counters go on across generations, so that nothing old is taken for new.</summary>
    private static SubscriptionState Created(SubscriptionState next, SubscriptionCreated e) => new()
    {
        Sequence = next.Sequence,
        LastPosition = next.LastPosition,
        LastNumber = next.LastNumber,
        Generation = e.Generation,
        CreationRecord = next.Sequence,
        RetryEpoch = next.RetryEpoch + 1,
        ControlVersion = next.ControlVersion,
        Settings = e.Settings,
    };

    /// <summary>
    /// What it holds and remembers stays; what the endpoint did with it so far says nothing about the next attempts.
    /// </summary>
    private static SubscriptionState Recreated(SubscriptionState next, SubscriptionRecreated e) =>
        WithoutRefusals(WithAllRetries(next)) with
        {
            Generation = next.Generation + 1,
            Settings = e.Settings,
            IsCancelled = false,
            CancelledAt = null,
            IsPaused = false,
            LastError = null,
        };

    /// <summary>Another endpoint gets all retries, and the old one's refusals say nothing about it.</summary>
    private static SubscriptionState Changed(SubscriptionState next, SettingsChanged e) =>
        e.IsOtherEndpoint
            ? WithoutRefusals(WithAllRetries(next)) with { Settings = e.Settings }
            : next with { Settings = e.Settings };

    /// <summary>New data and replays end a suspension, but not the time that the endpoint asked for.</summary>
    private static SubscriptionState WithoutSuspension(SubscriptionState next, DateTimeOffset at) =>
        !next.IsSuspended ? next : WithAllRetries(next) with { Retry = next.Retry?.Wait.Until > at ? next.Retry : null };

    /// <summary>Refused events are due at once, and their refusals are forgotten.</summary>
    private static SubscriptionState WithoutRefusals(SubscriptionState next) =>
        next with { Held = next.Held.EndDeferrals(), ConsecutiveRefusals = next.ConsecutiveRefusals.Clear() };

    private static SubscriptionState WithAllRetries(SubscriptionState next) =>
        next with { RetryEpoch = next.RetryEpoch + 1, Retry = null, IsSuspended = false };

    private static SubscriptionState WithNewControlVersion(SubscriptionState next) =>
        next with { ControlVersion = next.ControlVersion + 1 };
}
