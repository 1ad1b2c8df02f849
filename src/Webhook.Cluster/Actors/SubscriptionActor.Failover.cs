using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Persistence;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Actors;

// Failed writes, and repair after a database failover. A standby that lagged behind lacks records that the primary had already
// confirmed, so a state leaves memory only after a database check. If the actor is stopped without one, as by a failed write or
// a shard restart, StoppedActors keeps the state and the next incarnation makes the check.
public sealed partial class SubscriptionActor
{
    /// <summary>The last record that this incarnation has recovered. Later records are its own.</summary>
    private long _recoveredRecord;

    /// <summary>The requests that arrived during a repair; null if there are none.</summary>
    private List<(ISubscriptionMessage Request, IActorRef Sender)>? _buffered;

    private bool IsChecking =>
        _lifecycle is Lifecycle.Checking or Lifecycle.CheckingToPassivate or Lifecycle.CheckingToEvict
            or Lifecycle.CheckingToStop;

    private bool MustCheckBeforeLeaving => _machine.NeedsDatabaseCheck || IsChecking;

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

    /// <summary>
    /// Drops the journal's reply to a write from before a restart. The reply carries no instance id, so Akka would take it for
    /// the end of the current write and start a second one concurrently.
    /// </summary>
    protected override bool AroundReceive(Receive receive, object message) =>
        (IsRecovering && message is (WriteMessagesSuccessful or WriteMessagesFailed)) || base.AroundReceive(receive, message);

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
        var wasRunning = _lifecycle is not (Lifecycle.Recovering or Lifecycle.Repairing or Lifecycle.Stopped);
        _lifecycle = Lifecycle.Stopped;
        if (wasRunning && _machine.HasUnrecordedAttempts)
        {
            _services.Stopped.AddBackoff(_id, Now);
        }

        _machine.Stopped();
        if (wasRunning && _machine.NeedsDatabaseCheck)
        {
            _services.Stopped.AddState(_id, _machine.Snapshot, Now);
        }
    }

    /// <summary>An incarnation's first successful write ends the backoff that earlier incarnations left.</summary>
    private void EndBackoff()
    {
        if (_machine.Durable.Sequence == _recoveredRecord + 1)
        {
            _services.Stopped.RemoveBackoff(_id);
        }
    }

    private void OnRecoveryCompleted()
    {
        if (_machine.Durable.Sequence != LastSequenceNr)
        {
            // Stop instead of throwing: the shard restarts the actor with a backoff, but a supervisor would loop without one.
            Log.Error(
                "Subscription {0}: records are missing (journal at {1}, recovered state at {2}); will retry recovery", _id,
                LastSequenceNr, _machine.Durable.Sequence);
            Context.Stop(Self);
            return;
        }

        var wasUnverified = _services.Stopped.HasState(_id);
        if (_services.Stopped.FindLostState(_id, LastSequenceNr) is { } lastKnown)
        {
            RestoreLostRecords(lastKnown);
            _lifecycle = Lifecycle.Repairing;
            return;
        }

        if (_machine.MissingRecords > 0)
        {
            Log.Error(
                "Subscription {0}: {1} records are missing from the journal, probably after a failover to a lagging standby. "
                    + "Continuing without them; check its settings and have senders resend events from that period",
                _id, _machine.MissingRecords);
        }

        var backoff = _services.Stopped.FindBackoff(_id);
        if (backoff is not null)
        {
            Log.Info(
                "Subscription {0}: an attempt was not recorded; delaying delivery until {1:O} or until a write succeeds", _id,
                backoff.Until);
        }

        (_lifecycle, _recoveredRecord) = (Lifecycle.Running, LastSequenceNr);
        _machine.Recovered(backoff, Now);
        if (wasUnverified)
        {
            // A snapshot that was saved after a failover can be ahead of the journal, which then rejects every write.
            CheckDatabase(Lifecycle.Checking);
        }
    }

    /// <summary>
    /// Buffers requests while lost records are restored, and ignores other messages. The actor stops afterwards, so stashed
    /// requests would become dead letters.
    /// </summary>
    private void OnMessageDuringRepair(object message)
    {
        switch (message)
        {
            case ISubscriptionMessage request:
                (_buffered ??= []).Add((request, Sender));
                break;
            case DatabaseChecked result:
                OnRestored(result);
                break;
        }
    }

    /// <summary>Stops, so that the next incarnation recovers the restored records.</summary>
    private void OnRestored(DatabaseChecked result)
    {
        LogResult(result);
        if (result.Failure is null)
        {
            RestartThroughShard();
        }

        foreach (var (message, sender) in _buffered ?? [])
        {
            if (result.Failure is null)
            {
                _services.Region.ActorRef.Tell(message as Rerouted ?? new Rerouted(message), sender);
            }
            else if (message is SubscriptionCommand command)
            {
                sender.Tell(SubscriptionMachine.TemporaryRejection(command));
            }
        }

        Context.Stop(Self);
    }

    /// <summary>Verifies that the database has the latest records, and restores those that it lacks.</summary>
    private void CheckDatabase(Lifecycle check)
    {
        if (!IsChecking)
        {
            RestoreLostRecords(_machine.Snapshot);
        }

        _lifecycle = _lifecycle == Lifecycle.CheckingToStop ? Lifecycle.CheckingToStop : check;
    }

    private void OnDatabaseChecked(DatabaseChecked result)
    {
        (var check, _lifecycle) = (_lifecycle, Lifecycle.Running);
        LogResult(result);

        // An actor that goes on may still be stopped before the next failover is seen, and must then leave its state.
        if (result.Failure is null && check != Lifecycle.Checking)
        {
            _machine.DatabaseVerified(result.State);
        }

        switch (check)
        {
            case not Lifecycle.CheckingToStop when result.RestoredRecords > 0:
                _lifecycle = Lifecycle.Passivating;
                RestartThroughShard();
                break;
            case Lifecycle.CheckingToPassivate when result.Failure is null:
                PassivateIfIdle();
                break;
            case Lifecycle.CheckingToEvict when result.Failure is null:
                _machine.EvictionRequested(Now);
                break;
            case Lifecycle.CheckingToStop:
                if (result.RestoredRecords > 0)
                {
                    WakeNextIncarnation();
                }

                Context.Stop(Self);
                break;
        }
    }

    private void RestoreLostRecords(SubscriptionSnapshot known) => _services.LostRecords.RestoreAsync(_id, known).PipeTo(
        Self,
        success: restored => new DatabaseChecked(known.State, restored, null),
        failure: e => new DatabaseChecked(known.State, 0, e));

    /// <summary>
    /// The failover may also have lost the shard's record of this entity and its row in the subscription list. Passivating and
    /// waking the actor writes both again.
    /// </summary>
    private void RestartThroughShard()
    {
        Context.Parent.Tell(new Passivate(StopPassivated.Instance));
        WakeNextIncarnation();
    }

    private void WakeNextIncarnation() => _services.Region.ActorRef.Tell(new GetSubscription(_id), ActorRefs.Nobody);

    private void LogResult(DatabaseChecked result)
    {
        if (result.Failure is not null)
        {
            Log.Warning(
                result.Failure, "Subscription {0}: failed to check the database for lost records; will retry", _id);
        }
        else if (result.RestoredRecords > 0)
        {
            Log.Warning(
                "Subscription {0}: restored the last {1} records from memory. The database had lost them, probably in a "
                    + "failover to a lagging standby",
                _id, result.RestoredRecords);
        }
    }
}
