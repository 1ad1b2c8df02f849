using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Domain.Notifications;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// Everything that a subscription does between a message and its effects. The time is passed in, and all that it wants done goes
/// to <see cref="ISubscriptionEffects"/>: an actor maps both to Akka, and tests drive the same class in virtual time.
/// </summary>
/// <remarks>
/// An event goes from <see cref="Receive"/> by <c>Accept</c>, <c>DecideOnArrived</c> and <c>Write</c> to the journal.
/// <see cref="Persisted"/> then sends the receipt. <c>Drive</c> follows everything that happens: it starts POSTs and sets timers.
/// <see cref="PostEnded"/> records how a POST ended.
/// </remarks>
public sealed class SubscriptionMachine
{
    private static readonly TimeSpan HandOffTimeout = TimeSpan.FromSeconds(15);

    private readonly string _id;
    private readonly string _node;
    private readonly DeliveryPolicy _policy;
    private readonly MemoryBudget.Share _memory;
    private readonly ISubscriptionEffects _effects;
    private readonly SnapshotKeeper _snapshots;
    private readonly SubscriptionListReporter _list;

    /// <summary>Records that are being written, and answers that wait for them; null before the first.</summary>
    private Queue<PendingWrite>? _pending;

    /// <summary>Events that came in while a record was being written; they share the next one. Null for none.</summary>
    private Requests? _arrived;

    /// <summary>Deliveries without a record; null for none.</summary>
    private List<RecordOutcome>? _delivered;
    private DateTimeOffset _deliveredSince;
    private bool _isWritingDeliveries;
    private bool _isCoalescingTimerSet;

    /// <summary>What the timer for the next attempt waits for.</summary>
    private Backoff? _armedFor;

    /// <summary>
    /// When an attempt last ended, or anything last changed what may be sent: no attempt could have begun before.
    /// </summary>
    private DateTimeOffset _freeSince;

    private NotificationProgress _notifications = NotificationProgress.Idle;
    private bool _isTesting;
    private bool _offersRoom;

    /// <summary>
    /// Whether only the primary may have the last records, while it waits for its standby. No answer rests on them before a later
    /// record is confirmed.
    /// </summary>
    private bool _isUnconfirmed;

    /// <summary>The state that the database was last seen to have.</summary>
    private (long Sequence, long ControlVersion, long LastNumber) _stored;

    /// <summary>A subscription that has recovered nothing yet.</summary>
    /// <param name="id">Its id.</param>
    /// <param name="node">Remoting address <c>host:port</c> of the node that runs it, to be shown.</param>
    /// <param name="policy">The configured numbers.</param>
    /// <param name="passivateAfter">How long it stays in memory with nothing to do.</param>
    /// <param name="memory">What it uses of the node's memory.</param>
    /// <param name="effects">The world around it.</param>
    public SubscriptionMachine(
        string id, string node, DeliveryPolicy policy, TimeSpan passivateAfter, MemoryBudget.Share memory,
        ISubscriptionEffects effects)
    {
        (_id, _node, _policy, _memory, _effects) = (id, node, policy, memory, effects);
        _snapshots = new SnapshotKeeper(id, effects);
        _list = new SubscriptionListReporter(id, passivateAfter, effects);
    }

    /// <summary>The state that rests on durable records only.</summary>
    public SubscriptionState Durable { get; private set; } = SubscriptionState.Initial;

    /// <summary>Runs ahead of <see cref="Durable"/> by the records that are being written; decisions are made on it.</summary>
    public SubscriptionState Ahead { get; private set; } = SubscriptionState.Initial;

    /// <summary>What is under way.</summary>
    public InFlightAttempts InFlight { get; private set; } = InFlightAttempts.None;

    /// <summary>Whether a POST was made, or begun, whose outcome has no durable record.</summary>
    public bool HasUnrecordedAttempts =>
        !InFlight.Attempts.IsEmpty
        || !InFlight.Unrecorded.IsEmpty
        || InFlight.FailureInDoubt is not null
        || _pending?.Any(write => write.IsAttempt) == true;

    // compat: 0.4
    /// <summary>How many records recovery did not find: an earlier version went on after a failover that had lost them.</summary>
    public long MissingRecords { get; private set; }

    /// <summary>The durable state, as the snapshot store keeps it.</summary>
    public SubscriptionSnapshot Snapshot => _snapshots.Of(Durable);

    /// <summary>
    /// Whether a database failover may have lost records that matter. Only deliveries do not: a lost one is just repeated. The
    /// next write would notice the loss; without a write, the actor must check before it stops.
    /// </summary>
    public bool MayBeLost =>
        Durable.Generation > 0
        && Durable.Sequence > _stored.Sequence
        && (Durable.Held.Count > 0
            || Durable.ControlVersion != _stored.ControlVersion
            || Durable.LastNumber != _stored.LastNumber);

    private bool IsWriting => _pending is { Count: > 0 };

    private bool IsQuiet =>
        InFlight.Attempts.IsEmpty && InFlight.Unrecorded.IsEmpty && InFlight.FailureInDoubt is null && !IsWriting && !_isTesting;

    /// <summary>What a command is answered that cannot be taken now: its sender may repeat it.</summary>
    public static object NotNow(SubscriptionCommand command) =>
        command is AcceptEvent e
            ? new Rejected(
                e.SubscriptionId, e.EventId, RejectReason.Overloaded, null,
                "The event could not be made durable just now; send it again.")
            : new CommandRejected(CommandFault.Unavailable, null, "The subscription cannot take this just now; try again.");

    /// <summary>Recovery begins with a snapshot, which covers all records up to <paramref name="sequence"/>.</summary>
    public void Recover(SubscriptionSnapshot snapshot, long sequence)
    {
        Durable = snapshot.State;
        _snapshots.Recover(snapshot, sequence);
    }

    /// <summary>Recovery goes on with record <paramref name="sequence"/>.</summary>
    public void Recover(SubscriptionEvent happened, long sequence)
    {
        if (sequence > Durable.Sequence + 1)
        {
            MissingRecords += sequence - Durable.Sequence - 1;
            Durable = Durable with { Sequence = sequence - 1 };
        }

        _snapshots.NoteDiscarded(Durable, happened);
        // Where its creation is missing, there is nothing that the others could change.
        Durable = Durable.Generation == 0 && happened is not SubscriptionCreated
            ? SubscriptionRules.BeginRecord(Durable)
            : SubscriptionRules.Apply(Durable, happened);
    }

    /// <summary>Recovery is over: goes on where the life before ended.</summary>
    /// <param name="heldUntil">Set where the last life could not write what came of its attempts: nothing is sent before.</param>
    /// <param name="now">The present time, UTC.</param>
    /// <param name="isUnconfirmed">Whether the last life could not write a record: it may be there all the same.</param>
    public void Recovered(Backoff? heldUntil, DateTimeOffset now, bool isUnconfirmed = false)
    {
        Ahead = Durable;
        _isUnconfirmed = isUnconfirmed;
        Stored(Durable);
        if (heldUntil is not null)
        {
            // Only then: every subscription in memory would have a copy.
            InFlight = InFlight with { HeldUntil = heldUntil };
        }

        _freeSince = Durable.Attempts is [.., var last] ? last.EndedAt : DateTimeOffset.MinValue;
        _list.Assume(Durable, now);
        _snapshots.DeleteDiscarded(Durable);
        // compat: 0.4
        if (Durable.Held.HasUnnumbered)
        {
            Write([new EventsNumbered(now)], null, new PendingWrite(), now);
        }

        Drive(now);
    }

    /// <summary>The database has all that led to <paramref name="state"/>.</summary>
    public void Stored(SubscriptionState state) => _stored = (state.Sequence, state.ControlVersion, state.LastNumber);

    /// <summary>Takes a command or query.</summary>
    /// <param name="message">What is asked.</param>
    /// <param name="askedBy">Who gets the answer.</param>
    /// <param name="now">The present time, UTC.</param>
    public void Receive(ISubscriptionMessage message, object askedBy, DateTimeOffset now)
    {
        switch (message)
        {
            case SubscriptionQuery query:
                _effects.Reply(askedBy, SubscriptionViews.Answer(query, _policy, Durable, _node, InFlight.Attempts.Length, now));
                break;
            case SubscriptionCommand command when InFlight.IsStopping || LacksRoom(command):
                _effects.Reply(askedBy, NotNow(command));
                break;
            case AcceptEvent accept:
                if (!Accept(accept, askedBy, now))
                {
                    // It only joined those that wait for the next record.
                    return;
                }

                break;
            case SendTest:
                Test(askedBy);
                break;
            case SubscriptionCommand command:
                var epoch = Ahead.RetryEpoch;
                Execute(command, askedBy, now);
                if (Ahead.RetryEpoch != epoch)
                {
                    // Other settings, or somebody who wants to know: what was learnt before says nothing.
                    InFlight = InFlight.With(Pace.Unknown);
                }

                break;
            case DeleteExpired expired:
                DeleteExpired(expired, askedBy, now);
                break;
            default:
                throw new ArgumentOutOfRangeException(
                    nameof(message), message.GetType().Name, "A subscription does not take this message.");
        }

        Drive(now);
    }

    /// <summary>The oldest record that is being written is durable.</summary>
    public void Persisted(SubscriptionEvent happened, DateTimeOffset now)
    {
        var write = _pending!.Dequeue();
        var after = write.After!;
        _isUnconfirmed = false;
        if (InFlight.HeldUntil is not null)
        {
            InFlight = InFlight with { HeldUntil = null };
        }

        if (after.ControlVersion != Durable.ControlVersion)
        {
            _freeSince = now;
        }

        _snapshots.NoteDiscarded(Durable, happened);
        Durable = after;
        _effects.Recorded(happened, write.Deliveries ?? (write.Probe is { } probe ? [probe] : []));
        Complete(write, now);
        while (_pending.TryPeek(out var next) && next.After is null)
        {
            Complete(_pending.Dequeue(), now);
        }

        if (!IsWriting)
        {
            DecideOnArrived(now);
        }

        _snapshots.SaveWhenDue(Durable);
        Drive(now);
    }

    /// <summary>A POST ended.</summary>
    /// <param name="attempt">The attempt that was started.</param>
    /// <param name="result">How it ended; null when it never began, or was given up as the process stops.</param>
    /// <param name="now">The present time, UTC.</param>
    public void PostEnded(Attempt attempt, PostResult? result, DateTimeOffset now)
    {
        if (!InFlight.Has(attempt))
        {
            return;
        }

        _freeSince = now;
        if (InFlight.FailureInDoubt is { } inDoubt && IsProbeOf(inDoubt, attempt))
        {
            // Another delivery may have settled it, which is not recorded yet. Then this is an attempt like any other.
            WriteDeliveries(now);
            Probe(now);
        }

        var outcome = result is null ? null : new RecordOutcome(_id, attempt, result);
        if (result is { Outcome: Outcome.TransformationFailed })
        {
            // Nothing was sent. Where it was to tell whether the endpoint works, another event does.
            InFlight = InFlight.End(attempt);
            Execute(outcome!, askedBy: null, now);
        }
        else if (InFlight.FailureInDoubt is { } doubted && IsProbeOf(doubted, attempt) && outcome is not null)
        {
            // Recorded together: a crash between them repeats both.
            InFlight = InFlight.End(attempt) with { FailureInDoubt = null };
            if (outcome.Result.Outcome != Outcome.Delivered)
            {
                InFlight = InFlight.With(InFlight.Pace.AfterFailedProbe(attempt.Position));
            }

            Execute(doubted with { Probe = outcome }, askedBy: null, now);
        }
        else if (result is { Outcome: Outcome.Delivered })
        {
            InFlight = InFlight.EndDelivered(attempt, now);
            if (attempt.RetryEpoch == Ahead.RetryEpoch)
            {
                InFlight = InFlight.With(InFlight.Pace.AfterDelivery(Ahead.Retry));
            }

            Delivered(outcome!, now);
        }
        else
        {
            InFlight = InFlight.End(attempt);
            if (outcome is not null)
            {
                Failed(outcome, now);
            }
        }

        if (outcome is not null)
        {
            InFlight = InFlight.With(InFlight.Pace.BeginPause(now));
            _freeSince = InFlight.Pace.Pausing?.Until ?? now;
        }

        Drive(now);
    }

    /// <summary>A test POST ended; <paramref name="result"/> is null when it was not made.</summary>
    public void TestEnded(object askedBy, string webhookId, PostResult? result, DateTimeOffset now)
    {
        _isTesting = false;
        _effects.Reply(
            askedBy,
            result is not null
                ? new TestSent(webhookId, result)
                : new CommandRejected(
                    CommandFault.Unavailable, null, "The test was not sent because the node is stopping; try again."));
        Drive(now);
    }

    /// <summary>The operators' subscription answered; <paramref name="receipt"/> is null when it did not.</summary>
    public void OperatorsAnswered(Receipt? receipt, DateTimeOffset now)
    {
        _notifications = _notifications.End(receipt, out var isTold);
        if (isTold)
        {
            Execute(new RecordNotified(_id, _notifications.Done), askedBy: null, now);
        }
        else if (_notifications.Waits)
        {
            _effects.SetTimer(SubscriptionTimer.Notification, _notifications.Wait);
        }

        Drive(now);
    }

    /// <summary>A timer went off.</summary>
    public void TimerFired(SubscriptionTimer timer, DateTimeOffset now)
    {
        switch (timer)
        {
            case SubscriptionTimer.NextAttempt when _armedFor is { } due:
                _armedFor = null;
                InFlight = InFlight.Ripen(Ahead, due.Until, now);
                break;
            case SubscriptionTimer.WriteCoalescing:
                _isCoalescingTimerSet = false;
                if (_delivered is not null && !_isWritingDeliveries)
                {
                    WaitOrWriteDeliveries(now);
                }

                break;
            case SubscriptionTimer.Notification:
                _notifications = _notifications.TryAgain();
                break;
            case SubscriptionTimer.PayloadDeletion:
                _snapshots.DeleteDiscarded(Durable);
                break;
            case SubscriptionTimer.HandOff:
                Stop(now);
                return;
            case SubscriptionTimer.ListCount:
                _list.CountIsDue(Durable, now);
                return;
        }

        Drive(now);
    }

    /// <summary>The snapshot up to record <paramref name="sequence"/> is stored.</summary>
    public void SnapshotSaved(long sequence)
    {
        _snapshots.Saved(sequence, Durable);
        OfferRoom();
    }

    /// <summary>The latest snapshot could not be stored.</summary>
    public void SnapshotFailed()
    {
        _snapshots.Failed(Durable);
        OfferRoom();
    }

    /// <summary>No snapshot is left before that of record <paramref name="sequence"/>.</summary>
    public void OlderSnapshotsDeleted(long sequence) => _snapshots.ContinueDeletion(sequence);

    /// <summary>Snapshots before the latest could not be deleted.</summary>
    public void OlderSnapshotsLeft() => _snapshots.OlderSnapshotsLeft();

    /// <summary>The journal deleted payloads, or could not.</summary>
    public void PayloadsDeleted(bool isDone)
    {
        _snapshots.PayloadsDeleted(isDone, Durable);
        OfferRoom();
    }

    /// <summary>Whether nothing is under way and nothing becomes due by itself.</summary>
    public bool IsIdle(DateTimeOffset now) =>
        IsQuiet && !_snapshots.IsBusy && !HasDueWork(DeliveryPlanner.Next(Durable, Ahead, InFlight, now));

    /// <summary>The subscription is about to leave memory: its row in the list must hold without it.</summary>
    public void Passivating(DateTimeOffset now) => _list.Report(Durable, now, always: Durable.Generation > 0);

    /// <summary>Others need the room that was offered to them: leaves memory, unless something is to be done by now.</summary>
    public void MakeRoom(DateTimeOffset now)
    {
        _offersRoom = false;
        var plan = DeliveryPlanner.Next(Durable, Ahead, InFlight, now);
        if (_memory.ShouldBeEvicted && IsQuiet && !_snapshots.IsBusy && !HasWorkNow(plan))
        {
            _list.CorrectCount(Durable, now);
            _effects.LeaveMemory(plan.Wake?.Remaining(now));
        }
        else
        {
            Drive(now);
        }
    }

    /// <summary>The subscription moves to another node: ends what is under way, and then stops.</summary>
    public void HandOff(DateTimeOffset now)
    {
        InFlight = InFlight with { IsStopping = true };
        WithdrawAll();
        _effects.SetTimer(SubscriptionTimer.HandOff, HandOffTimeout);
        WriteDeliveries(now);
        Drive(now);
    }

    /// <summary>
    /// This life is over. What has not begun must not begin: the next life starts it again, or was told not to. Whoever waits for
    /// an answer learns that the command's fate is not known; an event that is sent again turns out a duplicate if it was stored.
    /// </summary>
    public void Stopped()
    {
        WithdrawAll();
        foreach (var write in _pending ?? [])
        {
            for (var i = 0; i < write.Answers.Count; i++)
            {
                _effects.Reply(write.Requests!.AskedBy[i], NotNow(write.Requests.Commands[i]));
            }
        }

        _pending = null;
        for (var i = 0; i < _arrived?.Commands.Count; i++)
        {
            _effects.Reply(_arrived.AskedBy[i], NotNow(_arrived.Commands[i]));
        }

        _arrived = null;
        _snapshots.Stopped(NotNow(new EraseEvents(_id, [])));
        _memory.Release();
    }

    /// <summary>
    /// Whether the node lacks memory for a command's event. A duplicate needs none, and a full queue must get
    /// <c>OutboxFull</c>, because senders retry <c>Overloaded</c> indefinitely.
    /// </summary>
    private bool LacksRoom(SubscriptionCommand command) =>
        command is AcceptEvent or ReplayDeliveredEvent
        && !_memory.AdmitsEvents
        && Ahead.IsActive
        && !(command is AcceptEvent e
            && (AcceptanceRules.Knows(Ahead, e.EventId) || AcceptanceRules.IsFull(_policy, Ahead.Held, e.Payload.Length)));

    /// <summary>Takes an event up.</summary>
    /// <returns>Whether anything was decided; most events of a busy subscription only join those that wait.</returns>
    private bool Accept(AcceptEvent command, object askedBy, DateTimeOffset now)
    {
        var isDecided = _arrived?.HasRoomFor(command) == false;
        if (isDecided)
        {
            DecideOnArrived(now);
        }

        var arrived = _arrived ??= new Requests();
        arrived.Add(command, askedBy, command.Payload.Length);
        if (IsWriting && !arrived.IsFull)
        {
            _memory.Hold(Ahead.Held, arrived.Bytes);
            return isDecided;
        }

        DecideOnArrived(now);
        return true;
    }

    private void DecideOnArrived(DateTimeOffset now)
    {
        while (_arrived is { } arrived)
        {
            var waiting = _delivered is null ? null : new RecordDeliveries(_id, _delivered);
            var decision = WriteCoalescing.Decide(_policy, Ahead, arrived.Commands, waiting, now);
            _arrived = arrived.After(decision.Answers.Count);
            var write = new PendingWrite { Requests = arrived, Answers = decision.Answers };
            if (decision.RecordsDeliveries)
            {
                (write.Deliveries, _delivered, _isWritingDeliveries) = (_delivered, null, true);
            }

            for (var i = 0; i < decision.Answers.Count; i++)
            {
                if (decision.Answers[i] is Answer.Of { Message: Accepted })
                {
                    _effects.Accepting(arrived.AskedBy[i]);
                }
            }

            Write(decision.Events, decision.After, write, now);
        }
    }

    private void Execute(SubscriptionCommand command, object? askedBy, DateTimeOffset now)
    {
        DecideOnArrived(now);
        WriteDeliveries(now);
        var decision = SubscriptionRules.Decide(_policy, Ahead, command, now);
        Write(
            decision.Events,
            null,
            decision.Answer is null
                ? new PendingWrite
                {
                    IsAttempt = command is RecordOutcome,
                    Probe = command is RecordOutcome { Probe: { Result.Outcome: Outcome.Delivered } probe } ? probe : null,
                }
                : new PendingWrite { Requests = new Requests().Add(command, askedBy!), Answers = [decision.Answer] },
            now);
    }

    /// <summary>
    /// Writes <paramref name="events"/>; <paramref name="write"/> is completed when they and all before them are durable.
    /// </summary>
    /// <param name="events">The records.</param>
    /// <param name="after">What the only one makes of <see cref="Ahead"/>, if that is known.</param>
    /// <param name="write">What follows.</param>
    /// <param name="now">The present time, UTC.</param>
    private void Write(IReadOnlyList<SubscriptionEvent> events, SubscriptionState? after, PendingWrite write, DateTimeOffset now)
    {
        if (events.Count == 0 && !IsWriting)
        {
            if (!_isUnconfirmed || write.Requests is null || Durable.Generation == 0)
            {
                Complete(write, now);
                return;
            }

            events = [OperatorsNotified.OfNothing(now)];
        }

        var pending = _pending ??= new(capacity: 1);
        for (var i = 0; i < events.Count - 1; i++)
        {
            Ahead = SubscriptionRules.Apply(Ahead, events[i]);
            pending.Enqueue(new PendingWrite { After = Ahead });
        }

        if (events.Count > 0)
        {
            write.After = Ahead = after ?? SubscriptionRules.Apply(Ahead, events[^1]);
        }

        pending.Enqueue(write);
        if (events.Count > 0)
        {
            _effects.Persist(events);
        }
    }

    private void Complete(PendingWrite write, DateTimeOffset now)
    {
        for (var i = 0; i < write.Answers.Count; i++)
        {
            var (askedBy, message) = (write.Requests!.AskedBy[i], MessageOf(write.Answers[i], now));
            if (message is ExpiredDeleted)
            {
                _snapshots.ReplyWhenDeleted(askedBy, message);
            }
            else
            {
                _effects.Reply(askedBy, message);
            }
        }

        if (write.Deliveries is { } deliveries)
        {
            DeliveriesWritten(deliveries, now);
        }
    }

    private object MessageOf(Answer answer, DateTimeOffset now) => answer switch
    {
        Answer.Of of => of.Message,
        Answer.View { Stored: { } created } => new SubscriptionStored(created, View(now)),
        _ => View(now),
    };

    private SubscriptionView View(DateTimeOffset now) =>
        SubscriptionViews.View(_policy, Durable, _id, _node, InFlight.Attempts.Length, now);

    /// <summary>Deliveries that come in within a moment share a record, if they may with the next event.</summary>
    private void Delivered(RecordOutcome outcome, DateTimeOffset now)
    {
        if (_delivered is null)
        {
            (_delivered, _deliveredSince) = ([], now);
        }

        _delivered.Add(outcome);
        if (!_isWritingDeliveries)
        {
            WaitOrWriteDeliveries(now);
        }
    }

    /// <summary>Lets the deliveries wait for what is left of their moment, or writes them when that is over.</summary>
    private void WaitOrWriteDeliveries(DateTimeOffset now)
    {
        var waited = now - _deliveredSince;
        // Below zero after the clock was set back.
        if (!WriteCoalescing.MayWait(_policy, Ahead, InFlight, now)
            || waited < TimeSpan.Zero
            || waited >= _policy.CoalescingDelay)
        {
            WriteDeliveries(now);
        }
        else if (!_isCoalescingTimerSet)
        {
            // It runs on when an event's record takes along what it was set for: a busy subscription would set and cancel one for
            // each event.
            _isCoalescingTimerSet = true;
            _effects.SetTimer(SubscriptionTimer.WriteCoalescing, _policy.CoalescingDelay - waited);
        }
    }

    /// <summary>Writes the deliveries that came in as one record; those that come in meanwhile share the next.</summary>
    private void WriteDeliveries(DateTimeOffset now)
    {
        if (_delivered is not null)
        {
            // An event's record takes them along, if it may.
            DecideOnArrived(now);
        }

        if (_delivered is not { } outcomes)
        {
            return;
        }

        (_delivered, _isWritingDeliveries) = (null, true);
        var decision = SubscriptionRules.Decide(_policy, Ahead, new RecordDeliveries(_id, outcomes), now);
        Write(decision.Events, null, new PendingWrite { Deliveries = outcomes, IsAttempt = true }, now);
    }

    private void DeliveriesWritten(List<RecordOutcome> outcomes, DateTimeOffset now)
    {
        _isWritingDeliveries = false;
        InFlight = InFlight.Recorded(outcomes);
        if (_delivered is not null)
        {
            WaitOrWriteDeliveries(now);
        }
    }

    private void Test(object askedBy)
    {
        if ((ActionRules.Missing(Durable) ?? ActionRules.Cancelled(Durable))?.Answer is Answer.Of rejected)
        {
            _effects.Reply(askedBy, rejected.Message);
        }
        else if (_isTesting)
        {
            _effects.Reply(
                askedBy, new CommandRejected(CommandFault.Conflict, null, "A test is under way; wait for its outcome."));
        }
        else
        {
            _isTesting = true;
            _effects.StartTest(
                askedBy, Durable.Notifications.OperatorsSince is null ? SampleLesson.Payload : NotificationBody.Sample);
        }
    }

    private void DeleteExpired(DeleteExpired command, object askedBy, DateTimeOffset now)
    {
        var expired = IsWriting ? Durable : RetentionRules.Expire(Durable, command.EndedBefore);
        var isChanged = !ReferenceEquals(expired, Durable);
        if (isChanged)
        {
            Durable = Ahead = expired;
            _list.Report(Durable, now, always: true);
        }

        _snapshots.DeleteExpired(askedBy, command.EndedBefore, Durable, isChanged);
    }

    /// <summary>A failure or refusal is recorded, or waits for what a probe says of the endpoint.</summary>
    private void Failed(RecordOutcome outcome, DateTimeOffset now)
    {
        if (InFlight.FailureInDoubt is { } doubted
            && doubted.Attempt.RetryEpoch == outcome.Attempt.RetryEpoch
            && !RetryRules.AsksForTime(outcome.Result))
        {
            InFlight = InFlight with { FailureInDoubt = doubted with { Beside = doubted.Beside.Add(outcome) } };
        }
        else
        {
            // A delivery before it tells that the endpoint may only be busy.
            WriteDeliveries(now);
            var judged = outcome with { CountsAtOnce = InFlight.Pace.CountsAtOnce };
            if (AttemptRules.Counts(_policy, Ahead, judged, now))
            {
                InFlight = InFlight.With(InFlight.Pace.AfterProblem(Ahead.Retry));
            }

            if (AttemptRules.NeedsProbe(_policy, Ahead, judged, now))
            {
                InFlight = InFlight with { FailureInDoubt = judged };
            }
            else
            {
                Execute(judged, askedBy: null, now);
            }
        }
    }

    /// <summary>
    /// Sends the event that tells whether the endpoint works, or takes the failure as it is where there is none to send.
    /// </summary>
    private void Probe(DateTimeOffset now)
    {
        if (InFlight.FailureInDoubt is not { } doubted)
        {
            return;
        }

        if (AttemptRules.NeedsProbe(_policy, Ahead, doubted, now))
        {
            if (InFlight.Attempts.Any(attempt => IsProbeOf(doubted, attempt)))
            {
                return;
            }

            if (!InFlight.IsStopping && !DeliveryPlanner.MayStart(Durable, Ahead, InFlight, now))
            {
                // A record that is being written comes first.
                return;
            }

            if (DeliveryPlanner.Probe(Durable, Ahead, InFlight, now) is { } newest)
            {
                if (InFlight.IsStopping)
                {
                    // Without its probe it is not recorded, as in a crash: the next life repeats both.
                    InFlight = InFlight with { FailureInDoubt = null };
                }
                else
                {
                    Start(Attempt.Of(Ahead, newest, _freeSince) with { IsProbe = true });
                }

                return;
            }

            if (_arrived is not null || Ahead.LastPosition > Durable.LastPosition)
            {
                // Waits for the new event to be durable. A suspension recorded behind it would leave it untried.
                return;
            }
        }

        // It is settled without a probe, and each of the others is judged by itself.
        InFlight = InFlight with { FailureInDoubt = null };
        Execute(doubted with { Beside = [] }, askedBy: null, now);
        foreach (var beside in doubted.Beside)
        {
            Failed(beside, now);
        }
    }

    /// <summary>
    /// Whether an attempt tells if the endpoint works after this failure. A probe of an earlier one began before the attempt that
    /// failed.
    /// </summary>
    private static bool IsProbeOf(RecordOutcome doubted, Attempt attempt) =>
        attempt.IsProbe
        && attempt.RetryEpoch == doubted.Attempt.RetryEpoch
        && attempt.ControlVersion >= doubted.Attempt.ControlVersion;

    private void Start(Attempt attempt)
    {
        InFlight = InFlight.Begin(attempt);
        _effects.StartPost(attempt);
    }

    /// <summary>Derives what to do from the state, and does it. Called after everything that happens.</summary>
    private void Drive(DateTimeOffset now)
    {
        Probe(now);
        var plan = DeliveryPlanner.Next(Durable, Ahead, InFlight, now);
        foreach (var outdated in plan.Withdraw)
        {
            _effects.WithdrawPost(outdated);
        }

        foreach (var queued in plan.Start)
        {
            Start(Attempt.Of(Ahead, queued, _freeSince));
        }

        if (plan.Wake != _armedFor)
        {
            _armedFor = plan.Wake;
            _effects.SetTimer(SubscriptionTimer.NextAttempt, plan.Wake?.Remaining(now));
        }

        NotifyOperators();
        _list.Report(Durable, now, isSending: !InFlight.Attempts.IsEmpty || !InFlight.Unrecorded.IsEmpty);
        _memory.Hold(Ahead.Held, _arrived?.Bytes ?? 0);
        if (!InFlight.IsStopping)
        {
            // A subscription with something due stays: it is what the shard remembers and wakes after a crash.
            _effects.AllowPassivation(IsQuiet && !HasDueWork(plan));
            OfferRoom();
        }
        else if (IsQuiet)
        {
            Stop(now);
        }
    }

    /// <summary>
    /// Ends this life after a hand-off. The next one begins when it has something to do, so the list gets the last count now.
    /// </summary>
    private void Stop(DateTimeOffset now)
    {
        _list.CorrectCount(Durable, now);
        _effects.Stop();
    }

    /// <summary>
    /// Offers the room that its events take to others while nothing is to be done. <see cref="MakeRoom"/> follows when they need
    /// it.
    /// </summary>
    private void OfferRoom()
    {
        var isOffered =
            _memory.Bytes > 0 && IsQuiet && !_snapshots.IsBusy && !InFlight.IsStopping && !_notifications.HasWork(Durable);
        if (isOffered != _offersRoom)
        {
            _offersRoom = isOffered;
            _effects.OfferRoom(isOffered);
        }
    }

    private bool HasDueWork(DeliveryPlan plan) => plan.Wake is not null || HasWorkNow(plan);

    private bool HasWorkNow(DeliveryPlan plan) => plan.Start.Count > 0 || _notifications.HasWork(Durable);

    /// <summary>Hands over the oldest notification that is durable, one at a time.</summary>
    private void NotifyOperators()
    {
        if (!InFlight.IsStopping && _notifications.Next(Durable) is { } notification)
        {
            _notifications = _notifications.Begin(Durable, notification);
            _effects.NotifyOperators(NotificationBody.EventOf(_id, notification));
        }
    }

    private void WithdrawAll()
    {
        foreach (var attempt in InFlight.Attempts)
        {
            _effects.WithdrawPost(attempt);
        }
    }

    /// <summary>
    /// A record that is being written and what follows when it is durable; without a record, answers that wait for those before.
    /// </summary>
    private sealed class PendingWrite
    {
        /// <summary>The state after the record; null without one.</summary>
        public SubscriptionState? After { get; set; }

        /// <summary>What was asked; null for nothing.</summary>
        public Requests? Requests { get; init; }

        /// <summary>The answers, in the order of <see cref="Requests"/>, which may be more.</summary>
        public IReadOnlyList<Answer> Answers { get; init; } = [];

        /// <summary>Deliveries that the record tells of; null for none.</summary>
        public List<RecordOutcome>? Deliveries { get; set; }

        /// <summary>
        /// A probe that was delivered, which the record tells of beside the failure that it tests; null for none.
        /// </summary>
        public RecordOutcome? Probe { get; init; }

        /// <summary>Whether the record tells of an attempt.</summary>
        public bool IsAttempt { get; init; }
    }

    /// <summary>Commands in their order, and who asked for each.</summary>
    private sealed class Requests
    {
        /// <summary>Of the events' payloads.</summary>
        public int Bytes { get; private set; }

        public List<SubscriptionCommand> Commands { get; } = new(capacity: 1);

        public List<object> AskedBy { get; } = new(capacity: 1);

        /// <summary>Whether no more events share a record with these.</summary>
        public bool IsFull => Commands.Count >= WriteCoalescing.EventsAtMost;

        /// <summary>Whether <paramref name="command"/> shares a record with these.</summary>
        public bool HasRoomFor(AcceptEvent command) => Bytes + command.Payload.Length <= WriteCoalescing.EventBytesAtMost;

        public Requests Add(SubscriptionCommand command, object askedBy, int bytes = 0)
        {
            Commands.Add(command);
            AskedBy.Add(askedBy);
            Bytes += bytes;
            return this;
        }

        /// <summary>All but the first <paramref name="count"/>, which are events; null when there are no more.</summary>
        public Requests? After(int count)
        {
            if (count == Commands.Count)
            {
                return null;
            }

            var rest = new Requests();
            for (var i = count; i < Commands.Count; i++)
            {
                rest.Add(Commands[i], AskedBy[i], ((AcceptEvent)Commands[i]).Payload.Length);
            }

            return rest;
        }
    }
}
