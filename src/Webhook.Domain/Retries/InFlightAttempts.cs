using System.Collections.Immutable;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>
/// What an actor is doing that no record tells: attempts under way, successes whose record is not durable, and waits that a
/// timer found over. Gone with the process, and derived again from the state. Short arrays: they are walked after everything that
/// happens, and cost less to copy than trees to change.
/// </summary>
public sealed record InFlightAttempts
{
    /// <summary>The most successes that may be unrecorded while another attempt starts.</summary>
    public const int UnrecordedAtMost = 64;

    /// <summary>The longest that a success may be unrecorded while another attempt starts.</summary>
    public static readonly TimeSpan UnrecordedFor = TimeSpan.FromMilliseconds(100);

    /// <summary>Nothing under way.</summary>
    public static readonly InFlightAttempts None = new();

    /// <summary>Attempts under way, at most one for each position, in the order in which they began.</summary>
    public ImmutableArray<Attempt> Attempts { get; private init; } = [];

    /// <summary>Successes whose record is not durable, by position.</summary>
    public ImmutableArray<UnrecordedSuccess> Unrecorded { get; private init; } = [];

    /// <summary>Since when the oldest of them waits for its record; null when none does.</summary>
    public DateTimeOffset? UnrecordedSince { get; private init; }

    /// <summary>The retry epoch whose retry a timer found due; the wall clock may disagree after a jump.</summary>
    public long DueEpoch { get; init; } = -1;

    /// <summary>Positions of deferred events that a timer found due.</summary>
    public ImmutableHashSet<long> DuePositions { get; init; } = [];

    /// <summary>A failure whose meaning another event must tell; nothing else starts meanwhile. Null for none.</summary>
    public RecordOutcome? FailureAwaitingProbe { get; init; }

    /// <summary>
    /// Until when nothing starts, since the life before could not record what came of its attempts; null when it could.
    /// </summary>
    public Backoff? WriteFailureBackoff { get; init; }

    /// <summary>How fast the endpoint takes events.</summary>
    public Pace Pace { get; private init; } = Pace.Unknown;

    /// <summary>Whether the actor is about to stop and starts nothing more.</summary>
    public bool IsStopping { get; init; }

    /// <summary>The same with this pace.</summary>
    public InFlightAttempts With(Pace pace) => ReferenceEquals(pace, Pace) ? this : this with { Pace = pace };

    /// <summary>Begins <paramref name="attempt"/>.</summary>
    public InFlightAttempts Begin(Attempt attempt) => this with
    {
        Attempts = Attempts.Add(attempt),
        DuePositions = DuePositions.Remove(attempt.Position),
    };

    /// <summary>Whether <paramref name="attempt"/> is under way: the very one, not another of the same event.</summary>
    public bool Has(Attempt attempt) => IndexOf(attempt.Position) is >= 0 and var at && ReferenceEquals(Attempts[at], attempt);

    /// <summary>Whether the event at <paramref name="position"/> is under way.</summary>
    public bool HasPosition(long position) => IndexOf(position) >= 0;

    /// <summary>
    /// Whether the event at <paramref name="position"/> failed or was refused, and what that means is not known yet.
    /// </summary>
    public bool IsAwaitingProbe(long position) =>
        FailureAwaitingProbe is { } failure
        && (failure.Attempt.Position == position || failure.ConcurrentFailures.Any(other => other.Attempt.Position == position));

    /// <summary>Ends <paramref name="attempt"/>.</summary>
    public InFlightAttempts End(Attempt attempt) =>
        IndexOf(attempt.Position) is >= 0 and var at ? this with { Attempts = Attempts.RemoveAt(at) } : this;

    /// <summary>Ends <paramref name="attempt"/> with a success that is yet to be recorded.</summary>
    public InFlightAttempts EndDelivered(Attempt attempt, DateTimeOffset now) => this with
    {
        Attempts = IndexOf(attempt.Position) is >= 0 and var at ? Attempts.RemoveAt(at) : Attempts,
        Unrecorded = Unrecorded.Insert(IndexAmongUnrecorded(attempt.Position), new UnrecordedSuccess(attempt.Position, now)),
        UnrecordedSince = UnrecordedSince ?? now,
    };

    /// <summary>The record of these <paramref name="successes"/> is durable.</summary>
    public InFlightAttempts Recorded(IReadOnlyList<RecordOutcome> successes)
    {
        var left = ImmutableArray.CreateBuilder<UnrecordedSuccess>(Unrecorded.Length);
        DateTimeOffset? since = null;
        foreach (var success in Unrecorded)
        {
            if (!IsAmong(successes, success.Position))
            {
                left.Add(success);
                since = since < success.Since ? since : success.Since;
            }
        }

        return this with { Unrecorded = left.DrainToImmutable(), UnrecordedSince = since };
    }

    /// <summary>
    /// A timer set for <paramref name="until"/> went off: what waited no longer than that is due. An event in flight waits for
    /// nothing, nor does one whose failure is in doubt; were it due already, it would not be deferred when it is refused again.
    /// What was deferred in the future, as the clock has it since it was set back, is due too: each event would else wait an
    /// interval after the one before.
    /// </summary>
    public InFlightAttempts MarkDue(SubscriptionState state, DateTimeOffset until, DateTimeOffset now) =>
        this with
        {
            WriteFailureBackoff = WriteFailureBackoff is { } hold && hold.Until <= until ? null : WriteFailureBackoff,
            Pace = Pace.EndPause(until),
            DueEpoch = state.Retry is { } retry && retry.Wait.Until <= until ? state.RetryEpoch : DueEpoch,
            DuePositions = DuePositions.Union(
                state.Held.Deferred.TakeWhile(deferred => deferred.Until <= until)
                    .Concat(
                        state.Held.Deferred.Reverse()
                            .TakeWhile(deferred => state.Held.Outbox[deferred.Position].Deferral!.From > now))
                    .Select(deferred => deferred.Position)
                    .Where(position => !HasPosition(position) && !IsAwaitingProbe(position))),
        };

    private static bool IsAmong(IReadOnlyList<RecordOutcome> successes, long position)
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

    /// <summary>From the end: most often it is the latest.</summary>
    private int IndexAmongUnrecorded(long position)
    {
        var at = Unrecorded.Length;
        while (at > 0 && Unrecorded[at - 1].Position > position)
        {
            at--;
        }

        return at;
    }
}

/// <summary>A success whose record is not durable.</summary>
/// <param name="Position">The position of its event.</param>
/// <param name="Since">When it came in, UTC.</param>
public readonly record struct UnrecordedSuccess(long Position, DateTimeOffset Since);
