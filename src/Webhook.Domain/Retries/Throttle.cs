using System.Collections.Immutable;

namespace Webhook.Domain;

/// <summary>
/// Slows down delivery to an endpoint whose responses show that it is busy, and remembers the quick retries and probes that
/// have failed. Not persisted, so it resets on restart.
/// </summary>
public sealed record Throttle
{
    /// <summary>No throttling. The first non-2xx response after a recent delivery gets a quick retry.</summary>
    public static readonly Throttle None = new();

    /// <summary>
    /// How many error responses skip the quick retry once a quick retry has failed, which shows that the endpoint is not just
    /// busy.
    /// </summary>
    private const int ImmediateFailures = 10;

    private static readonly TimeSpan InitialPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(10);

    /// <summary>The delay before each POST; zero if the endpoint is not throttled.</summary>
    public TimeSpan Pause { get; private init; }

    /// <summary>The pause in progress; null if there is none.</summary>
    public Backoff? CurrentPause { get; private init; }

    /// <summary>Whether the next error <see cref="AttemptRules.Counts">counts</see> without a quick retry first.</summary>
    public bool CountsImmediately => Pause == TimeSpan.Zero && ImmediateFailuresLeft > 0;

    /// <summary>Positions of events that failed as probes. Other events are preferred for the next probe.</summary>
    public ImmutableHashSet<long> FailedProbes { get; private init; } = [];

    private int ImmediateFailuresLeft { get; init; }

    /// <summary>Doubles the pause if the delivery followed a quick retry, and otherwise shrinks it by a tenth.</summary>
    /// <param name="retry">The retry that the delivery ended; null if there was none.</param>
    public Throttle AfterDelivery(Retry? retry)
    {
        if (retry is { QuickRetries: > 0 })
        {
            var longer = Pause * 2;
            return this with
            {
                Pause = longer < InitialPause ? InitialPause : longer > MaxPause ? MaxPause : longer,
                ImmediateFailuresLeft = 0,
            };
        }

        return Pause == TimeSpan.Zero ? this : this with { Pause = Pause > MinPause ? Pause * 0.9 : TimeSpan.Zero };
    }

    /// <summary>Updates the throttle after a refusal or failure that <see cref="AttemptRules.Counts">counts</see>.</summary>
    /// <param name="retry">The retry that preceded the attempt; null if there was none.</param>
    public Throttle AfterFailure(Retry? retry) =>
        retry is { QuickRetries: 1 } ? this with { ImmediateFailuresLeft = ImmediateFailures }
        : ImmediateFailuresLeft > 0 ? this with { ImmediateFailuresLeft = ImmediateFailuresLeft - 1 }
        : this;

    public Throttle AfterFailedProbe(long position)
    {
        var failed = FailedProbes.Add(position);
        // If this event has already failed as a probe, every candidate has been tried, so start a new round.
        return this with { FailedProbes = ReferenceEquals(failed, FailedProbes) ? [position] : failed };
    }

    /// <summary>Starts the pause between the POST that just ended and the next POST.</summary>
    public Throttle BeginPause(DateTimeOffset now) =>
        Pause == TimeSpan.Zero && CurrentPause is null
            ? this
            : this with { CurrentPause = Pause == TimeSpan.Zero ? null : new Backoff(now, now + Pause) };

    /// <summary>Ends the pause if it was due by <paramref name="until"/>, the time of the timer that fired.</summary>
    public Throttle EndPause(DateTimeOffset until) => CurrentPause?.Until <= until ? this with { CurrentPause = null } : this;
}
