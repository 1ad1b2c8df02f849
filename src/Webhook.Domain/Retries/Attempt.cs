namespace Webhook.Domain;

/// <summary>
/// An attempt that was started. Starts are not recorded, so this lives in memory only. It tells which state of the subscription
/// it was started under, so that a late outcome changes only what it may.
/// </summary>
/// <param name="CreationRecord">The record that created the subscription then. Events that were accepted after another one are
/// not its own.</param>
/// <param name="RetryEpoch">The subscription's epoch when it started; a failure counts only while that is the same.</param>
/// <param name="ControlVersion">The subscription's version when it started; while that is the same, the event is held.</param>
/// <param name="Settings">What it goes by; what comes of it tells nothing of another endpoint.</param>
/// <param name="Event">The event.</param>
public sealed record Attempt(
    long CreationRecord, long RetryEpoch, long ControlVersion, SubscriptionSettings Settings, QueuedEvent Event)
{
    /// <summary>Since when it was due, UTC: attempts that wait for a permit go by this.</summary>
    public DateTimeOffset DueAt { get; private init; }

    /// <summary>When it could have begun, UTC.</summary>
    public DateTimeOffset PossibleAt { get; private init; }

    /// <summary>Whether no attempt of the event can have failed before.</summary>
    public bool IsFirst { get; private init; }

    /// <summary>Whether the subscription's attempt before it timed out; such subscriptions share a part of the permits.</summary>
    public bool IsAfterTimeout { get; private init; }

    /// <summary>Whether it is to tell if the endpoint works, after another event failed.</summary>
    public bool IsProbe { get; init; }

    /// <summary>Whose lesson it tells of, where several events are sent at the same time; else null.</summary>
    public ulong? Learner { get; private init; }

    /// <summary>The event's position in the outbox.</summary>
    public long Position => Event.Position;

    /// <summary>The event's id.</summary>
    public string EventId => Event.EventId;

    /// <summary>An attempt that starts now.</summary>
    /// <param name="state">The state that it starts under.</param>
    /// <param name="queued">The event.</param>
    /// <param name="freeSince">Since when nothing else kept it from starting, UTC.</param>
    public static Attempt Of(SubscriptionState state, QueuedEvent queued, DateTimeOffset freeSince = default)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(queued);
        var due = state.Retry?.Wait.Until ?? queued.Deferral?.Until ?? queued.QueuedAt;
        return new Attempt(state.CreationRecord, state.RetryEpoch, state.ControlVersion, state.Settings!, queued)
        {
            DueAt = due,
            PossibleAt = due > freeSince ? due : freeSince,
            IsFirst = queued.IsFresh && state.LastError is null,
            IsAfterTimeout = state.LastTimedOut,
            Learner = state.Settings!.MaxInFlight > 1 ? Domain.Learner.KeyIn(queued.Payload) : null,
        };
    }
}
