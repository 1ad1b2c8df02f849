using System.Collections.Immutable;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>
/// Delivery state that is not persisted: attempts in flight, deliveries that are not durable yet, and waits whose timer has
/// fired. It is derived from the state again after a restart.
/// </summary>
/// <remarks>
/// Uses arrays because they are short, are scanned after every change, and are cheaper to copy than trees are to update.
/// </remarks>
public sealed record InFlightAttempts
{
    /// <summary>New attempts are blocked while this many deliveries are not yet durable in the journal.</summary>
    public const int MaxUnrecorded = 64;

    /// <summary>New attempts are blocked while a delivery has been waiting longer than this to become durable.</summary>
    public static readonly TimeSpan MaxUnrecordedTime = TimeSpan.FromMilliseconds(100);

    public static readonly InFlightAttempts None = new();

    /// <summary>Attempts in flight in start order, at most one for each queue position.</summary>
    public ImmutableArray<Attempt> Attempts { get; private init; } = [];

    /// <summary>Deliveries that are not durable yet, sorted by position.</summary>
    public ImmutableArray<UnrecordedDelivery> Unrecorded { get; private init; } = [];

    /// <summary>When the oldest unrecorded delivery completed; null if there is none.</summary>
    public DateTimeOffset? UnrecordedSince { get; private init; }

    /// <summary>The retry epoch whose timer has fired. The retry is then due even if the wall clock has jumped back.</summary>
    public long DueEpoch { get; init; } = -1;

    /// <summary>Positions of deferred events whose timer has fired.</summary>
    public ImmutableHashSet<long> DuePositions { get; init; } = [];

    /// <summary>A failure that a probe must classify before any other attempt starts; null if there is none.</summary>
    public AttemptOutcome? FailureAwaitingProbe { get; init; }

    /// <summary>Delays all attempts after the previous incarnation failed to record an outcome; otherwise null.</summary>
    public Backoff? WriteFailureBackoff { get; init; }

    /// <summary>How many attempts have overtaken the oldest replayed event since such an event was last attempted.</summary>
    public int Overtakes { get; init; }

    /// <summary>The position of the event that last failed or was refused, so that its retry need not wait its turn.</summary>
    public long? LastFailedPosition { get; init; }

    public Throttle Throttle { get; private init; } = Throttle.None;

    /// <summary>Whether the actor is stopping and must not start new attempts.</summary>
    public bool IsStopping { get; init; }

    public InFlightAttempts With(Throttle throttle) =>
        ReferenceEquals(throttle, Throttle) ? this : this with { Throttle = throttle };

    public InFlightAttempts Begin(Attempt attempt) => this with
    {
        Attempts = Attempts.Add(attempt),
        DuePositions = DuePositions.Remove(attempt.Position),
    };

    /// <summary>Whether this exact attempt is in flight, as opposed to another attempt for the same event.</summary>
    public bool Has(Attempt attempt) => IndexOf(attempt.Position) is >= 0 and var at && ReferenceEquals(Attempts[at], attempt);

    /// <summary>Whether the event at <paramref name="position"/> is in flight.</summary>
    public bool HasPosition(long position) => IndexOf(position) >= 0;

    /// <summary>
    /// Whether the event at <paramref name="position"/> has a failure or refusal that a probe has yet to classify.
    /// </summary>
    public bool IsAwaitingProbe(long position) =>
        FailureAwaitingProbe is { } failure
        && (failure.Attempt.Position == position || failure.ConcurrentFailures.Any(other => other.Attempt.Position == position));

    public bool IsUnrecorded(long position) =>
        InsertionIndex(position) is > 0 and var at && Unrecorded[at - 1].Position == position;

    public InFlightAttempts End(Attempt attempt) =>
        IndexOf(attempt.Position) is >= 0 and var at ? this with { Attempts = Attempts.RemoveAt(at) } : this;

    /// <summary>Ends a successful attempt and tracks it until its record is durable.</summary>
    public InFlightAttempts EndDelivered(Attempt attempt, DateTimeOffset now) => this with
    {
        Attempts = IndexOf(attempt.Position) is >= 0 and var at ? Attempts.RemoveAt(at) : Attempts,
        Unrecorded = Unrecorded.Insert(InsertionIndex(attempt.Position), new UnrecordedDelivery(attempt.Position, now)),
        UnrecordedSince = UnrecordedSince ?? now,
    };

    /// <summary>Stops tracking deliveries whose record is now durable.</summary>
    public InFlightAttempts Recorded(IReadOnlyList<AttemptOutcome> successes)
    {
        var left = ImmutableArray.CreateBuilder<UnrecordedDelivery>(Unrecorded.Length);
        DateTimeOffset? since = null;
        foreach (var success in Unrecorded)
        {
            if (!ContainsPosition(successes, success.Position))
            {
                left.Add(success);
                since = since < success.Since ? since : success.Since;
            }
        }

        return this with { Unrecorded = left.DrainToImmutable(), UnrecordedSince = since };
    }

    /// <summary>
    /// Marks every wait that ends by <paramref name="until"/> as due, because the timer for that time has fired.
    /// </summary>
    /// <remarks>
    /// Events in flight or awaiting a probe are skipped; otherwise their next refusal would not defer them. Deferrals that start
    /// in the future (the clock was set back) are also due; otherwise they would expire one interval apart.
    /// </remarks>
    public InFlightAttempts MarkDue(SubscriptionState state, DateTimeOffset until, DateTimeOffset now) =>
        this with
        {
            WriteFailureBackoff = WriteFailureBackoff is { } hold && hold.Until <= until ? null : WriteFailureBackoff,
            Throttle = Throttle.EndPause(until),
            DueEpoch = state.RetryWait?.Until <= until ? state.RetryEpoch : DueEpoch,
            DuePositions = DuePositions.Union(
                state.Held.Deferred.TakeWhile(deferred => deferred.Until <= until)
                    .Concat(
                        state.Held.Deferred.Reverse()
                            .TakeWhile(deferred => state.Held.Queued[deferred.Position].Deferral!.From > now))
                    .Select(deferred => deferred.Position)
                    .Where(position => !HasPosition(position) && !IsAwaitingProbe(position))),
        };

    private static bool ContainsPosition(IReadOnlyList<AttemptOutcome> successes, long position)
    {
        for (var i = 0; i < successes.Count; i++)
        {
            if (successes[i].Attempt.Position == position)
            {
                return true;
            }
        }

        return false;
    }

    private int IndexOf(long position)
    {
        for (var i = 0; i < Attempts.Length; i++)
        {
            if (Attempts[i].Position == position)
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>Finds the insertion index. Searches from the end, since deliveries usually complete in order.</summary>
    private int InsertionIndex(long position)
    {
        var at = Unrecorded.Length;
        while (at > 0 && Unrecorded[at - 1].Position > position)
        {
            at--;
        }

        return at;
    }
}

/// <summary>A delivery whose record is not durable yet.</summary>
/// <param name="Position">The event's position in the queue.</param>
/// <param name="Since">When the delivery completed.</param>
public readonly record struct UnrecordedDelivery(long Position, DateTimeOffset Since);
