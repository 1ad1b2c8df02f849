namespace Webhook.Domain;

/// <summary>
/// Picks the next events while replayed events are queued. Live events overtake them, but not those of their own learner: a
/// receiver that keeps each learner's latest result would overwrite the new result with an old one.
/// </summary>
/// <remarks>
/// Positions do not change, because they also say which events are durable and which is the newest. The argument
/// <c>busyLearners</c> has the learners with an event in flight, and is null without concurrency.
/// </remarks>
internal sealed class LiveFirstOrder(
    EventQueue held, long lastDurable, InFlightAttempts inFlight, HashSet<ulong>? busyLearners, DateTimeOffset now)
{
    /// <summary>Every fourth POST is the oldest replayed event, so that a replay ends under constant live traffic.</summary>
    private const int MaxOvertakes = 3;

    /// <summary>A live event with more replays ahead gets no reserved turn, because it would occupy that turn for long.</summary>
    private const int MaxReplaysForReservedTurn = 20;

    private readonly List<QueuedEvent> _picked = [];

    /// <summary><see cref="InFlightAttempts.Overtakes"/> once the picked events have started.</summary>
    public int Overtakes { get; private set; } = inFlight.Overtakes;

    /// <summary>
    /// False if the next attempt is a retry, which takes the oldest event. A quick retry instead repeats the failed attempt: if
    /// it delivered a replay in its place, a bad live event would pass for a busy endpoint, again and again.
    /// </summary>
    public static bool AppliesTo(SubscriptionState state) =>
        state.Held.HasReplayed
        && state is { Retry: { Number: 0, QuickRetries: > 0 } } or { RetryWait: null, LastError: null };

    public List<QueuedEvent> Pick(int slots)
    {
        while (_picked.Count < slots)
        {
            var oldest = ListStartable(held.Queued.Values).FirstOrDefault();
            if (Choose(oldest) is not { } next)
            {
                break;
            }

            if (next.Position != oldest?.Position)
            {
                Overtakes = Math.Min(Overtakes + 1, MaxOvertakes);
            }
            else if (next.IsReplayed)
            {
                Overtakes = 0;
            }

            _picked.Add(next);
            if (busyLearners is not null && PayloadIds.HashLearner(next.Payload) is { } learner)
            {
                busyLearners.Add(learner);
            }
        }

        return _picked;
    }

    /// <param name="oldest">Null if the lookahead found no event that can start. A live event may still be able to.</param>
    private QueuedEvent? Choose(QueuedEvent? oldest)
    {
        if (oldest is not null && (!oldest.IsReplayed || oldest.Position == inFlight.LastFailedPosition))
        {
            return oldest;
        }

        if (FindOvertaking() is not { } overtaking)
        {
            return oldest;
        }

        var mayOvertake = oldest is null || Overtakes < MaxOvertakes || overtaking.Position == inFlight.LastFailedPosition;
        return mayOvertake ? overtaking : oldest;
    }

    /// <summary>
    /// Finds a live event, or a replayed event of its learner. The first turn after the replay's is reserved for the oldest
    /// live event, so that it does not starve. The others go to the event with the fewest replays ahead.
    /// </summary>
    private QueuedEvent? FindOvertaking()
    {
        (QueuedEvent? Event, int Ahead) best = (null, int.MaxValue);
        var maxAhead = Overtakes > 0 ? 0 : MaxReplaysForReservedTurn;
        // A failed POST is repeated whatever has arrived since.
        var seeksFailed = inFlight.LastFailedPosition is { } failed && held.Queued.ContainsKey(failed);
        foreach (var live in ListStartable(held.Replays!.Live.Select(position => held.Queued[position])))
        {
            var (next, ahead) = FindOwnReplay(live) is { } replay ? (replay, CountOwnReplays(live)) : (live, 0);
            if (next.Position == inFlight.LastFailedPosition)
            {
                return next;
            }

            if (best.Event is null || (best.Ahead > maxAhead && ahead < best.Ahead))
            {
                best = (next, ahead);
            }

            if (best.Ahead == 0 || (best.Ahead <= maxAhead && !seeksFailed))
            {
                break;
            }
        }

        return best.Event;
    }

    /// <summary>Lists the first events that are durable and due, and whose learners have no event in flight.</summary>
    private IEnumerable<QueuedEvent> ListStartable(IEnumerable<QueuedEvent> events) => events
        .TakeWhile(queued => queued.Position <= lastDurable)
        .Where(IsDue)
        .Take(DeliveryPlanner.MaxLookahead)
        .Where(queued => !IsLearnerBusy(queued));

    private int CountOwnReplays(QueuedEvent live) =>
        held.Replays!.CountReplayedBefore(PayloadIds.HashLearner(live.Payload)!.Value, live.Position);

    private QueuedEvent? FindOwnReplay(QueuedEvent live) =>
        PayloadIds.HashLearner(live.Payload) is { } learner
            ? held.Replays!.ReplayedBefore(learner, live.Position).Select(position => held.Queued[position]).FirstOrDefault(IsDue)
            : null;

    private bool IsDue(QueuedEvent queued) =>
        !inFlight.IsUnrecorded(queued.Position)
        && !DeliveryPlanner.IsDeferredOrInFlight(queued, inFlight, now)
        && !_picked.Contains(queued, ReferenceEqualityComparer.Instance);

    private bool IsLearnerBusy(QueuedEvent queued) =>
        busyLearners is not null && PayloadIds.HashLearner(queued.Payload) is { } learner && busyLearners.Contains(learner);
}
