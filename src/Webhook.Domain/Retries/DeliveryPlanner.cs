namespace Webhook.Domain;

/// <summary>What an actor should do now.</summary>
/// <param name="Start">Events to attempt, in this order.</param>
/// <param name="Withdraw">Attempts of an earlier retry epoch, or of an event that was dropped: to be withdrawn unless they have
/// begun.</param>
/// <param name="Wake">The wait after which to look again; null when nothing becomes due by itself.</param>
public sealed record DeliveryPlan(IReadOnlyList<QueuedEvent> Start, IReadOnlyList<Attempt> Withdraw, Backoff? Wake)
{
    /// <summary>Nothing to do, now or later.</summary>
    public static readonly DeliveryPlan Nothing = new([], [], null);
}

/// <summary>
/// Derives what to do from the state alone: after a decision, after a recovery and after a tick alike. An attempt starts only
/// where both the durable state and the one that runs ahead of it allow it.
/// </summary>
public static class DeliveryPlanner
{
    /// <summary>Where several events are sent at the same time, of how many the learner is looked up for the next ones.</summary>
    private const int LooksAhead = 256;

    /// <summary>The plan at <paramref name="now"/>.</summary>
    /// <param name="durable">The state that rests on durable records.</param>
    /// <param name="ahead">The same, or further by records that are being written.</param>
    /// <param name="flight">What is under way.</param>
    /// <param name="now">UTC.</param>
    public static DeliveryPlan Next(
        SubscriptionState durable, SubscriptionState ahead, InFlightAttempts flight, DateTimeOffset now)
    {
        IReadOnlyList<Attempt> outdated = Outdated(ahead, flight) ?? [];
        if (flight.IsStopping || ahead.IsHeldBack || ahead.Held.Outbox.IsEmpty)
        {
            return PlanOf([], outdated, null);
        }

        if (flight.WriteFailureBackoff is { } hold && !hold.IsOver(now))
        {
            return PlanOf([], outdated, hold);
        }

        if (flight.Pace.Pausing is { } pause && !pause.IsOver(now))
        {
            return PlanOf([], outdated, pause);
        }

        if (ahead.Retry is { } retry && !retry.Wait.IsOver(now) && flight.DueEpoch != ahead.RetryEpoch)
        {
            return PlanOf([], outdated, retry.Wait);
        }

        // A wait goes on while a record that starts must rest on is being written: a timer set anew would begin it again after a
        // jump of the clock.
        var room = flight.FailureAwaitingProbe is null && MayStart(durable, ahead, flight, now) ? Room(ahead, flight) : 0;
        IReadOnlyList<QueuedEvent> start = [];
        if (room > 0)
        {
            start = Eligible(durable, ahead, flight, room, now, LearnersUnderWay(ahead, flight));
        }

        return PlanOf(start, outdated, ahead.Held.Deferred.IsEmpty ? null : NextDeferral(ahead, flight, now));
    }

    /// <summary>
    /// Whether all is durable that an attempt must rest on, and neither too many are in flight nor too many deliveries
    /// unrecorded.
    /// </summary>
    public static bool MayStart(
        SubscriptionState durable,
        SubscriptionState ahead,
        InFlightAttempts flight,
        DateTimeOffset now
    ) =>
        durable.ControlVersion == ahead.ControlVersion
        && flight.Attempts.Length < ahead.Settings!.MaxInFlight
        && flight.Unrecorded.Length < InFlightAttempts.UnrecordedAtMost
        && !(now - flight.UnrecordedSince > InFlightAttempts.UnrecordedFor);

    /// <summary>
    /// Picks the probe: the newest event that is not deferred and has not failed as a probe yet, preferably one that overtakes no
    /// older event of its learner. Null if the failed event is the only durable one.
    /// </summary>
    public static QueuedEvent? Probe(
        SubscriptionState durable, SubscriptionState ahead, InFlightAttempts flight, DateTimeOffset now)
    {
        var all = Eligible(durable, ahead, flight, int.MaxValue, now);
        // By id too: the one that failed may have been dropped and replayed since.
        all.RemoveAll(queued =>
            flight.IsAwaitingProbe(queued.Position) || queued.EventId == flight.FailureAwaitingProbe?.Attempt.EventId);
        var untried = all.FindAll(queued => !flight.Pace.FailedProbes.Contains(queued.Position));
        var candidates = untried.Count > 0 ? untried : all;
        var overtaking = OvertakingPositions(ahead, flight);
        return candidates.FindLast(queued => !overtaking.Contains(queued.Position)) ?? candidates.LastOrDefault();
    }

    /// <summary>Positions of the events that are queued behind an undelivered event of the same learner.</summary>
    private static HashSet<long> OvertakingPositions(SubscriptionState ahead, InFlightAttempts flight)
    {
        var delivered = flight.Unrecorded.Select(attempt => attempt.Position).ToHashSet();
        var (learners, overtaking) = (new HashSet<ulong>(), new HashSet<long>());
        foreach (var (position, queued) in ahead.Held.Outbox)
        {
            if (!delivered.Contains(position) && Learner.KeyIn(queued.Payload) is { } learner && !learners.Add(learner))
            {
                overtaking.Add(position);
            }
        }

        return overtaking;
    }

    private static DeliveryPlan PlanOf(IReadOnlyList<QueuedEvent> start, IReadOnlyList<Attempt> withdraw, Backoff? wake) =>
        start.Count == 0 && withdraw.Count == 0 && wake is null ? DeliveryPlan.Nothing : new DeliveryPlan(start, withdraw, wake);

    private static List<Attempt>? Outdated(SubscriptionState ahead, InFlightAttempts flight)
    {
        // Loops, and queries only behind conditions that seldom hold: this is looked at after everything that happens, most often
        // for one event or none.
        if (flight.Attempts.IsEmpty)
        {
            return null;
        }

        List<Attempt>? outdated = null;
        foreach (var attempt in flight.Attempts)
        {
            if (attempt.RetryEpoch != ahead.RetryEpoch
                || attempt.CreationRecord != ahead.CreationRecord
                || IsDropped(attempt, ahead))
            {
                (outdated ??= []).Add(attempt);
            }
        }

        return outdated;
    }

    /// <summary>Only where something was steered since the attempt started is its position looked up.</summary>
    private static bool IsDropped(Attempt attempt, SubscriptionState ahead) =>
        attempt.ControlVersion != ahead.ControlVersion && !ahead.Held.Outbox.ContainsKey(attempt.Position);

    private static int Room(SubscriptionState ahead, InFlightAttempts flight)
    {
        var room = Math.Min(
            ahead.Settings!.MaxInFlight - flight.Attempts.Length, InFlightAttempts.UnrecordedAtMost - flight.Unrecorded.Length);
        if (ahead.Retry is null)
        {
            // One that was busy gets one POST at a time.
            return flight.Pace.Pause == TimeSpan.Zero ? room : flight.Attempts.IsEmpty ? Math.Min(room, 1) : 0;
        }

        // A retry is one probe, whatever the width; attempts of earlier epochs may still be ending beside it.
        return IsProbing(ahead, flight) ? 0 : Math.Min(room, 1);
    }

    private static bool IsProbing(SubscriptionState ahead, InFlightAttempts flight) =>
        flight.Attempts.Any(a => a.RetryEpoch == ahead.RetryEpoch);

    /// <summary>
    /// At most <paramref name="room"/>, oldest first; what is accepted but not yet durable stands at the end and is not reached.
    /// No event overtakes one of the same learner, if <paramref name="learners"/> says whose events are under way.
    /// </summary>
    private static List<QueuedEvent> Eligible(
        SubscriptionState durable,
        SubscriptionState ahead,
        InFlightAttempts flight,
        int room,
        DateTimeOffset now,
        HashSet<ulong>? learners = null)
    {
        var looked = 0;
        var eligible = new List<QueuedEvent>(Math.Min(room, ahead.Held.Outbox.Count));
        // Both go by position: side by side, for a busy subscription holds dozens of successes that are not recorded yet, all
        // before what it could send.
        var unrecorded = flight.Unrecorded;
        var next = 0;
        foreach (var (position, held) in ahead.Held.Outbox)
        {
            if (eligible.Count == room || position > durable.LastPosition || looked == LooksAhead)
            {
                break;
            }

            while (next < unrecorded.Length && unrecorded[next].Position < position)
            {
                next++;
            }

            if ((next < unrecorded.Length && unrecorded[next].Position == position)
                || (held.Deferral is { } deferral && !deferral.IsOver(now) && !flight.DuePositions.Contains(position))
                || IsUnderWay(held, flight))
            {
                continue;
            }

            looked += learners is null ? 0 : 1;
            if (learners is null || Learner.KeyIn(held.Payload) is not { } learner || learners.Add(learner))
            {
                eligible.Add(held);
            }
        }

        return eligible;
    }

    /// <summary>Whose events are under way; null where one is sent at a time.</summary>
    private static HashSet<ulong>? LearnersUnderWay(SubscriptionState ahead, InFlightAttempts flight)
    {
        if (ahead.Settings!.MaxInFlight == 1)
        {
            return null;
        }

        var learners = new HashSet<ulong>();
        foreach (var attempt in flight.Attempts)
        {
            if (attempt.Learner is { } learner)
            {
                learners.Add(learner);
            }
        }

        return learners;
    }

    /// <summary>By id too, since an event that was dropped and replayed during its attempt has a new position.</summary>
    private static bool IsUnderWay(QueuedEvent held, InFlightAttempts flight)
    {
        foreach (var attempt in flight.Attempts)
        {
            if (attempt.Position == held.Position || attempt.EventId == held.EventId)
            {
                return true;
            }
        }

        return false;
    }

    private static Backoff? NextDeferral(SubscriptionState ahead, InFlightAttempts flight, DateTimeOffset now)
    {
        var deferred = ahead.Held.Deferred;
        // Not found, so the complement of where it would stand: behind all that are over.
        for (var i = ~deferred.IndexOf((now, long.MaxValue)); i < deferred.Count; i++)
        {
            var position = deferred[i].Position;
            if (!flight.HasPosition(position) && !flight.DuePositions.Contains(position) && !flight.IsAwaitingProbe(position))
            {
                return ahead.Held.Outbox[position].Deferral;
            }
        }

        return null;
    }
}
