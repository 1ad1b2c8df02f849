namespace Webhook.Domain;

/// <summary>Picks the probe: the event that is most likely to be delivered, and that disturbs the order least.</summary>
internal static class ProbeRules
{
    /// <summary>
    /// Narrows down the events that are due, and returns the newest of the rest. Returns null if no event is due.
    /// </summary>
    /// <remarks>Before a suspension (<paramref name="isLast"/>), trying new data matters more than its lesson or order.</remarks>
    public static QueuedEvent? Pick(List<QueuedEvent> due, EventQueue held, InFlightAttempts inFlight, bool isLast)
    {
        var candidates = Prefer(due, queued => !inFlight.Throttle.FailedProbes.Contains(queued.Position));
        candidates = Prefer(candidates, queued => queued.Refusals == 0);
        if (isLast && candidates is [{ Refusals: 0 }, ..])
        {
            // A replay puts older events at the end of the queue.
            return candidates.MaxBy(queued => (queued.Number, queued.Position));
        }

        var delivered = inFlight.Unrecorded.Select(attempt => attempt.Position).ToHashSet();
        var queue = held.Queued.Values.Where(queued => !delivered.Contains(queued.Position)).ToList();
        var suspect = SuspectPositions(queue, inFlight);
        candidates = Prefer(candidates, queued => !suspect.Contains(queued.Position));

        var (overtaking, overtakingGood) = OvertakingPositions(queue, suspect);
        candidates = Prefer(candidates, queued => !overtaking.Contains(queued.Position));
        // A retake stays behind its first try, even if both have to overtake the learner's suspect lesson.
        return Prefer(candidates, queued => !overtakingGood.Contains(queued.Position)).LastOrDefault();
    }

    /// <summary>
    /// The events whose last attempt is longest ago, as far as <paramref name="attempts"/> shows. Late retries need this to vary
    /// their probes, because passivation forgets <see cref="Throttle.FailedProbes"/>.
    /// </summary>
    public static List<QueuedEvent> LeastRecentlyTried(List<QueuedEvent> due, IEnumerable<AttemptRecord> attempts)
    {
        var tried = attempts.Select(attempt => attempt.EventId).ToList();
        return due.GroupBy(queued => tried.LastIndexOf(queued.EventId)).MinBy(group => group.Key)?.ToList() ?? [];
    }

    /// <summary>Returns the events that meet the condition, or all of them if none does.</summary>
    private static List<QueuedEvent> Prefer(List<QueuedEvent> events, Predicate<QueuedEvent> condition) =>
        events.FindAll(condition) is { Count: > 0 } preferred ? preferred : events;

    /// <summary>
    /// Positions of the events whose lesson is suspect: at least two of its events had an error. A single error could be due to
    /// the learner.
    /// </summary>
    private static HashSet<long> SuspectPositions(List<QueuedEvent> queue, InFlightAttempts inFlight)
    {
        return
        [
            .. queue.GroupBy(queued => PayloadIds.HashLesson(queued.Payload))
                .Where(lesson => lesson.Key is not null && lesson.Count(HadError) >= 2)
                .SelectMany(lesson => lesson, (_, queued) => queued.Position),
        ];

        bool HadError(QueuedEvent queued) =>
            queued.Refusals > 0
            || inFlight.Throttle.FailedProbes.Contains(queued.Position)
            || inFlight.IsAwaitingProbe(queued.Position);
    }

    /// <summary>
    /// Positions of the events that are queued behind any event of the same learner, and behind an event of that learner whose
    /// lesson is not suspect.
    /// </summary>
    private static (HashSet<long> Any, HashSet<long> Good) OvertakingPositions(List<QueuedEvent> queue, HashSet<long> suspect)
    {
        var any = new HashSet<long>();
        var good = new HashSet<long>();
        var learners = queue.GroupBy(queued => PayloadIds.HashLearner(queued.Payload), queued => queued.Position);
        foreach (var positions in learners.Where(learner => learner.Key is not null))
        {
            any.UnionWith(positions.Skip(1));
            good.UnionWith(positions.SkipWhile(suspect.Contains).Skip(1));
        }

        return (any, good);
    }
}
