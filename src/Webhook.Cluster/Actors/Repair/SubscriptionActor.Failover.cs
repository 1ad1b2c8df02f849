using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Persistence;
using Webhook.Cluster.Repair;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Cluster.Actors;

// Failed writes, and repair after a database failover. A standby that lagged behind lacks records that the primary had already
// confirmed, so a state leaves memory only after a database check. If the actor is stopped without one, as by a failed write or
// a shard restart, StoppedActors keeps the state and the next incarnation makes the check. It also keeps a state that a person
// has just changed. RepairRules makes the decisions.
public sealed partial class SubscriptionActor
{
    private static readonly TimeSpan CheckRetryDelay = TimeSpan.FromSeconds(5);

    private Lineage _lineage = Lineage.None;

    /// <summary>Includes the writes of earlier incarnations whose state this one has taken over.</summary>
    private WriteTimes _written;

    /// <summary>The last record that this incarnation has recovered. Later records are its own.</summary>
    private long _recoveredRecord;

    /// <summary>The requests that arrived during a repair; null if there are none.</summary>
    private List<(ISubscriptionMessage Request, IActorRef Sender)>? _buffered;

    /// <summary>The round in which the latest database check started; null before the first check.</summary>
    private int? _checkRound;

    /// <summary>This incarnation's entry in <see cref="Rounds"/>; null until it has a state.</summary>
    private RepairRounds.MemoryCopy? _copy;

    protected override bool HasStateToRepair => _services.Stopped.FindState(_id) is { } kept && MayBeLost(kept);

    private RepairRounds Rounds => _services.Stopped.Rounds;

    /// <summary>
    /// Whether the event is a duplicate only by a window that a pending restore may shorten. Its resend must wait for the next
    /// incarnation, because an outbox does not resend a duplicate again.
    /// </summary>
    private bool MustAwaitRestore(AcceptEvent accept) =>
        _copy is { IsChecked: false }
        && _machine.Ahead.Held.Find(accept.EventId) is null
        && _machine.Ahead.Deduplication.Find(accept.EventId) is not null;

    private void PassRound(int round)
    {
        _copy ??= Rounds.TrackState(round);
        _copy.SetChecked(round);
    }

    private static bool MayBeLost(KeptState kept) => !kept.WasVerified || !kept.Copy.IsChecked;

    /// <summary>
    /// Stops the actor. Later decisions assumed that the rejected record would be stored, so the state must be recovered.
    /// </summary>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        base.OnPersistRejected(cause, @event, sequenceNr);
        _services.Meter.JournalFailed();
        Context.Stop(Self);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _services.Meter.JournalFailed();
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        _services.Meter.JournalFailed();
        base.OnRecoveryFailure(reason, message);
    }

    /// <summary>Intercepts the journal's replies, which are the only messages that name a record's writer.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        switch (message)
        {
            case WriteMessageSuccess { Persistent: var written }:
                _lineage = _lineage.WithRecord(written.SequenceNr, written.WriterGuid);
                break;
            case ReplayedMessage { Persistent: var replayed }:
                _lineage = _lineage.WithRecord(replayed.SequenceNr, replayed.WriterGuid);
                // A change whose reply was lost is confirmed by its retry, which writes only a barrier.
                if (replayed.Payload is SubscriptionEvent { IsUserChange: true } record)
                {
                    _written = _written.With(record, record.At);
                }

                break;
            case WriteMessagesSuccessful or WriteMessagesFailed when IsRecovering:
                // Drop the reply to a write from before a restart. It carries no instance id, so Akka would take it for the end
                // of the current write and start a second one concurrently.
                return true;
        }

        return base.AroundReceive(receive, message);
    }

    protected override void PreRestart(Exception reason, object message)
    {
        OnStopped();
        base.PreRestart(reason, message);
    }

    protected override void PostStop()
    {
        OnStopped();
        base.PostStop();
    }

    private void OnStopped()
    {
        // A partly recovered state is never kept.
        var wasRunning = Lifecycle.IsLoaded();
        Transition(LifecycleTrigger.Stop);
        if (wasRunning && _machine.HasUnrecordedAttempts)
        {
            _services.Backoffs.Add(_id, Now);
        }

        _machine.Stopped();
        DropSecretCache();
        if (wasRunning && _machine.NeedsDatabaseCheck)
        {
            _services.Stopped.AddState(_id, _machine.Snapshot, _lineage, Now, _copy!.CheckedRound, _written);
        }
        else if (wasRunning)
        {
            _services.Stopped.Changed.Add(new KeptState(_id, _machine.Snapshot, _lineage, Now)
            {
                WasVerified = true,
                Copy = Rounds.TrackState(_copy!.CheckedRound),
                Written = _written,
            });
        }

        _copy?.Release();
        ReleaseBuffered(RejectTemporarily);
    }

    /// <summary>An incarnation's first successful write ends the backoff that earlier incarnations left.</summary>
    private void EndBackoff()
    {
        if (_machine.Durable.LastRecord == _recoveredRecord + 1)
        {
            _services.Backoffs.Remove(_id);
        }
    }

    private void OnRecoveryCompleted()
    {
        if (_machine.Durable.LastRecord != LastSequenceNr)
        {
            // Stop instead of throwing: the shard restarts the actor with a backoff, but a supervisor would loop without one.
            Log.Error(
                "Subscription {0}: records are missing (journal at {1}, recovered state at {2}); will retry recovery", _id,
                LastSequenceNr, _machine.Durable.LastRecord);
            Context.Stop(Self);
            return;
        }

        _lineage = _lineage.ExistingAt(Now.UtcTicks);
        if (_services.Stopped.FindState(_id) is { } kept)
        {
            Transition(LifecycleTrigger.StateWasKept);
            StartRepair(kept.Snapshot, kept.Lineage);
            return;
        }

        // A subscription that sends nothing can be unloaded immediately, and a suspended one must first see its new data.
        var maySend = _machine.Durable is { IsActive: true, IsPaused: false, IsSuspended: false };
        if (!maySend || !TryPostpone(_machine.Durable.Held))
        {
            StartRunning();
        }
    }

    private void StartRunning()
    {
        if (_machine.MissingRecords > 0)
        {
            Log.Error(
                "Subscription {0}: {1} records are missing from the journal, probably after a failover to a lagging standby. "
                    + "Continuing without them; check its settings and have senders resend events from that period",
                _id, _machine.MissingRecords);
        }

        var backoff = _services.Backoffs.Find(_id, Now);
        if (backoff is not null)
        {
            Log.Info(
                "Subscription {0}: an attempt was not recorded; delaying delivery until {1:O} or until a write succeeds", _id,
                backoff.Until);
        }

        Transition(LifecycleTrigger.Ready);
        _recoveredRecord = LastSequenceNr;
        PassRound(_checkRound ?? Rounds.Current);
        _machine.Recovered(backoff, Now, Unloaded);
    }

    private void OnMessageDuringRepair(object message)
    {
        switch (message is Rerouted rerouted ? rerouted.Message : message)
        {
            // The actor may stop after the repair, so stashed requests would become dead letters.
            case ISubscriptionMessage request when _services.Admission.Wait(0):
                (_buffered ??= []).Add((request, Sender));
                break;
            case ISubscriptionMessage request:
                RejectTemporarily(request, Sender);
                break;
            case DatabaseChecked result:
                OnKeptStateChecked(result);
                break;
            default:
                Stash.Stash();
                break;
        }
    }

    /// <summary>Ends a repair: the database has been compared with the state that the previous incarnation left.</summary>
    private void OnKeptStateChecked(DatabaseChecked result)
    {
        if (result.Decision is not { } decision)
        {
            // The state stays in StoppedActors, so the shard or FailoverRepair starts another incarnation.
            ReportFailure(result);
            Context.Stop(Self);
            return;
        }

        // Register first, so that the node does not seem to have finished its repair while the state moves.
        PassRound(_checkRound!.Value);
        // FailoverRepair may have finished with the state in the meantime.
        if (_services.Stopped.FindState(_id) is { } kept)
        {
            Resolve(kept, decision.Action);
        }

        if (decision.Action == RepairAction.Restore)
        {
            ReportRestored();
            RestartThroughShard();
            ReleaseBuffered((request, sender) => _services.Region.ActorRef.Tell(new Rerouted(request), sender));
            Context.Stop(Self);
            return;
        }

        StartRunning();
        if (decision.LastRecord != _recoveredRecord)
        {
            // The journal has grown since the recovery, or it is behind a snapshot that was saved after a failover.
            RequestDatabaseCheck(LifecycleTrigger.PossibleLoss);
        }

        ReleaseBuffered(OnSubscriptionMessage);
        Stash.UnstashAll();
    }

    private void Resolve(KeptState kept, RepairAction action)
    {
        switch (action)
        {
            case RepairAction.None:
                _written = _written.Max(kept.Written);
                _machine.TakeOver(kept.Snapshot);
                _services.Stopped.Remove(kept);
                break;
            case RepairAction.Restore:
                // Keep the state until the next incarnation has recovered it.
                _services.Stopped.AddState(
                    _id, kept.Snapshot, RestoredLineage(), kept.StoppedAt, _checkRound!.Value, kept.Written.RestoredAt(Now));
                break;
            case RepairAction.Resend when kept.WasVerified:
                // Without a loss, the subscription has run on another node, which has deleted the state's last record.
                if (MayBeLost(kept))
                {
                    Log.Warning("Subscription {0}: the journal has continued without recent changes; check the settings", _id);
                }

                _services.Stopped.Forget(kept, RepairRounds.Lost);
                break;
            case RepairAction.Resend:
                var remaining = RepairRules.WithOnlyLostEvents(kept.Snapshot.State, kept.StoppedAt, _machine.Durable);
                _services.Stopped.Supersede(kept, remaining);
                Log.Warning(
                    "Subscription {0}: the journal has continued without the state in this node's memory. Resending the {1} "
                        + "events that it lacks; check the subscription's settings",
                    _id, remaining.Held.Count);
                break;
        }
    }

    private void ReleaseBuffered(Action<ISubscriptionMessage, IActorRef> handle)
    {
        if (_buffered is { } buffered)
        {
            _buffered = null;
            _services.Admission.Release(buffered.Count);
            buffered.ForEach(waiting => handle(waiting.Request, waiting.Sender));
        }
    }

    /// <summary>Checks the database now, or soon if a running check may have read it too early.</summary>
    private void RequestDatabaseCheck(LifecycleTrigger reason)
    {
        // A shard can ignore a passivation, and the actor then keeps running.
        if (Lifecycle.IsChecking() || Lifecycle == Lifecycle.Passivating)
        {
            RepeatCheckLater(reason);
        }
        else if (_machine.Durable.Generation == 0)
        {
            PassRound(Rounds.Current);
        }
        else if (Lifecycle == Lifecycle.Running)
        {
            CheckDatabase(reason);
        }
    }

    /// <summary>Each kind of check has its own timer, because the memory budget does not repeat its request.</summary>
    private void RepeatCheckLater(LifecycleTrigger reason) =>
        Timers.StartSingleTimer(reason, new RepeatDatabaseCheck(reason), CheckRetryDelay);

    /// <summary>Compares the database with this incarnation's state. A running check is not repeated.</summary>
    private void CheckDatabase(LifecycleTrigger reason)
    {
        if (!Lifecycle.IsChecking())
        {
            _machine.DatabaseCheckStarted();
            StartRepair(_machine.Snapshot, _lineage);
        }

        Transition(reason);
    }

    private void StartRepair(SubscriptionSnapshot known, Lineage lineage)
    {
        _checkRound = Rounds.Current;
        _services.LostRecords.RepairAsync(_id, known, lineage).PipeTo(
            Self,
            success: decision => new DatabaseChecked(Instance, known.State, decision, null),
            failure: e => new DatabaseChecked(Instance, known.State, null, e));
    }

    private void OnDatabaseChecked(DatabaseChecked result)
    {
        var check = Lifecycle;
        Transition(LifecycleTrigger.DatabaseCheckEnded);
        if (result.Decision is not { } decision)
        {
            ReportFailure(result);
            // An idle actor retries on its next receive timeout, which keeps the log quiet during a database outage.
            if (check is Lifecycle.Checking or Lifecycle.CheckingToUnload)
            {
                RepeatCheckLater(check == Lifecycle.Checking ? LifecycleTrigger.PossibleLoss : LifecycleTrigger.LowMemory);
            }
        }
        else if (RepairRules.IsOvertaken(decision, _machine.Ahead))
        {
            // Stop immediately: a snapshot of this state could hide the other writer's records.
            Log.Warning("Subscription {0}: another writer has continued its journal; recovering again", _id);
            RestartThroughShard();
            Context.Stop(Self);
            return;
        }
        else
        {
            OnDatabaseHasState(check, result.State, decision);
        }

        if (check == Lifecycle.CheckingToStop)
        {
            Context.Stop(Self);
        }
    }

    private void OnDatabaseHasState(Lifecycle check, SubscriptionState state, RepairDecision decision)
    {
        PassRound(_checkRound!.Value);
        // An actor that goes on may still be stopped before the next failover is seen, and must then leave its state.
        // A check that began before the latest suspected loss may have read the former primary.
        if (check != Lifecycle.Checking && _checkRound == Rounds.Current)
        {
            _machine.DatabaseVerified(state);
        }

        if (decision.Action == RepairAction.Restore)
        {
            ReportRestored();
            Transition(LifecycleTrigger.Passivate);
            _lineage = RestoredLineage();
            _written = _written.RestoredAt(Now);
            RestartThroughShard();
        }
        else if (check == Lifecycle.CheckingToPassivate)
        {
            PassivateIfIdle();
        }
        else if (check == Lifecycle.CheckingToUnload)
        {
            _machine.UnloadRequested(Now);
        }
    }

    /// <summary>Restored records do not name their original writers.</summary>
    private static Lineage RestoredLineage() => Lineage.None.ExistingAt(Now.UtcTicks);

    /// <summary>
    /// The failover may also have lost the shard's record of this entity and its row in the subscription list. Passivating and
    /// waking the actor writes both again. During a hand-off, the shard is stopping anyway.
    /// </summary>
    private void RestartThroughShard()
    {
        if (!_machine.InFlight.IsStopping)
        {
            Context.Parent.Tell(new Passivate(StopPassivated.Instance));
        }

        _services.Region.ActorRef.Tell(new GetSubscription(_id) { RefreshList = true }, ActorRefs.Nobody);
    }

    private void ReportFailure(DatabaseChecked result)
    {
        JournalHealthCheck.RecordRepair(Context.System, result.Failure);
        Log.Warning(result.Failure, "Subscription {0}: failed to check the database for lost records; will retry", _id);
    }

    private static void ReportRestored() => JournalHealthCheck.RecordRepair(Context.System, failure: null);
}
