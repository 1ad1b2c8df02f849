using System.Collections.Immutable;

namespace Webhook.Domain;

/// <summary>
/// How fast the endpoint takes events, as far as its answers have told. It lives in memory only: after a restart they tell it
/// again.
/// </summary>
public sealed record Pace
{
    /// <summary>Nothing is known: no pause, and the first answer that is not 2xx does not count.</summary>
    public static readonly Pace Unknown = new();

    /// <summary>After an endpoint was tried again and still did not deliver, so many further answers count at once.</summary>
    private const int CountingAnswers = 10;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(10);

    /// <summary>What passes before each POST to an endpoint that was busy; zero for any other.</summary>
    public TimeSpan Pause { get; private init; }

    /// <summary>The pause that goes on now; null for none.</summary>
    public Backoff? Pausing { get; private init; }

    /// <summary>Whether an answer counts at once though the endpoint may only be busy.</summary>
    public bool CountsAtOnce => Pause == TimeSpan.Zero && AnswersLeft > 0;

    /// <summary>
    /// Positions of events that were to tell whether the endpoint works, and failed: others have their turn first.
    /// </summary>
    public ImmutableHashSet<long> FailedProbes { get; private init; } = [];

    private int AnswersLeft { get; init; }

    /// <summary>After a delivery.</summary>
    /// <param name="retry">The wait that it ended; null for none.</param>
    public Pace AfterDelivery(Retry? retry)
    {
        if (retry is { ShortWaits: > 0 })
        {
            var longer = Pause * 2;
            return this with
            {
                Pause = longer < FirstPause ? FirstPause : longer > LongestPause ? LongestPause : longer,
                AnswersLeft = 0,
            };
        }

        return Pause == TimeSpan.Zero ? this : this with { Pause = Pause > ShortestPause ? Pause * 0.9 : TimeSpan.Zero };
    }

    /// <summary>After a refusal or failure that counts.</summary>
    /// <param name="retry">The wait before it; null for none.</param>
    public Pace AfterProblem(Retry? retry) =>
        retry is { ShortWaits: 1 } ? this with { AnswersLeft = CountingAnswers }
        : AnswersLeft > 0 ? this with { AnswersLeft = AnswersLeft - 1 }
        : this;

    /// <summary>After the event at <paramref name="position"/> was to tell whether the endpoint works, and failed.</summary>
    public Pace AfterFailedProbe(long position)
    {
        var failed = FailedProbes.Add(position);
        // Its second turn: all others have had theirs.
        return this with { FailedProbes = ReferenceEquals(failed, FailedProbes) ? [position] : failed };
    }

    /// <summary>A POST ended: the pause before the next one begins.</summary>
    public Pace BeginPause(DateTimeOffset now) =>
        Pause == TimeSpan.Zero && Pausing is null
            ? this
            : this with { Pausing = Pause == TimeSpan.Zero ? null : new Backoff(now, now + Pause) };

    /// <summary>A timer that was set for <paramref name="until"/> went off.</summary>
    public Pace EndPause(DateTimeOffset until) => Pausing?.Until <= until ? this with { Pausing = null } : this;
}
