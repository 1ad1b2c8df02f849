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
    /// <summary>Set from the end of recovery until the actor stops. A partly recovered state is never kept.</summary>
    private bool _isRunning;

    /// <summary>Whether this incarnation started with a backoff, and no write has succeeded since.</summary>
    private bool _hasBackoff;

    private AfterCheck _afterCheck;

    /// <summary>What runs after the database check.</summary>
    private enum AfterCheck
    {
        /// <summary>No check is running.</summary>
        None,
        Continue,
        Passivate,
        Evict,
        Stop,
    }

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
        if (_isRunning && _machine.HasUnrecordedAttempts)
        {
            _services.Stopped.AddBackoff(_id, Now);
        }

        _machine.Stopped();
        if (_isRunning && _machine.NeedsDatabaseCheck)
        {
            _services.Stopped.AddState(_id, _machine.Snapshot, Now);
        }

        _isRunning = false;
    }

    private void EndBackoff()
    {
        if (_hasBackoff)
        {
            _hasBackoff = false;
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
            Become(Restoring());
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

        (_isRunning, _hasBackoff) = (true, backoff is not null);
        _machine.Recovered(backoff, Now);
        if (wasUnverified)
        {
            // A snapshot that was saved after a failover can be ahead of the journal, which then rejects every write.
            CheckDatabase(AfterCheck.Continue);
        }
    }

    /// <summary>
    /// Buffers requests while lost records are restored, and ignores other messages. The actor stops afterwards, so stashed
    /// requests would become dead letters.
    /// </summary>
    private UntypedReceive Restoring()
    {
        var buffered = new List<(ISubscriptionMessage Message, IActorRef Sender)>();
        return message =>
        {
            switch (message)
            {
                case ISubscriptionMessage request:
                    buffered.Add((request, Sender));
                    break;
                case DatabaseChecked result:
                    OnRestored(result, buffered);
                    break;
            }
        };
    }

    /// <summary>Stops, so that the next incarnation recovers the restored records.</summary>
    private void OnRestored(DatabaseChecked result, List<(ISubscriptionMessage Message, IActorRef Sender)> buffered)
    {
        LogResult(result);
        if (result.Failure is null)
        {
            RestartThroughShard();
        }

        foreach (var (message, sender) in buffered)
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
    private void CheckDatabase(AfterCheck next)
    {
        if (_afterCheck == AfterCheck.None)
        {
            RestoreLostRecords(_machine.Snapshot);
        }

        _afterCheck = _afterCheck == AfterCheck.Stop ? AfterCheck.Stop : next;
    }

    private void OnDatabaseChecked(DatabaseChecked result)
    {
        (var next, _afterCheck) = (_afterCheck, AfterCheck.None);
        LogResult(result);

        // An actor that goes on may still be stopped before the next failover is seen, and must then leave its state.
        if (result.Failure is null && next != AfterCheck.Continue)
        {
            _machine.DatabaseVerified(result.State);
        }

        switch (next)
        {
            case not AfterCheck.Stop when result.RestoredRecords > 0:
                RestartThroughShard();
                break;
            case AfterCheck.Passivate when result.Failure is null:
                PassivateIfIdle();
                break;
            case AfterCheck.Evict when result.Failure is null:
                _machine.EvictionRequested(Now);
                break;
            case AfterCheck.Stop:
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
        _isPassivating = true;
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
