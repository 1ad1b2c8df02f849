using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Persistence;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Actors;

// Failed writes, and repair after a database failover. A standby that lagged behind lacks records that the primary had already
// confirmed. The actor still has their state in memory, and restores it: after a failed write, or before it stops.
public sealed partial class SubscriptionActor
{
    /// <summary>Whether this incarnation started after a failed write, and no write has succeeded since.</summary>
    private bool _hasWriteFailure;

    private AfterCheck _afterCheck;

    /// <summary>What runs after the database check.</summary>
    private enum AfterCheck
    {
        /// <summary>No check is running.</summary>
        None,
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
        OnWriteFailed();
        Context.Stop(Self);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        OnWriteFailed();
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

    /// <summary>
    /// Leaves the state for the next incarnation. If an attempt could not be recorded, that incarnation backs off before it
    /// repeats the POST; otherwise the endpoint would get the event every few seconds.
    /// </summary>
    private void OnWriteFailed()
    {
        _services.Meter.JournalFailed();
        _services.WriteFailures.Add(_id, _machine.Snapshot, _machine.HasUnrecordedAttempts, Now);
    }

    private void ClearWriteFailure()
    {
        if (_hasWriteFailure)
        {
            _hasWriteFailure = false;
            _services.WriteFailures.Remove(_id);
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

        var failure = _services.WriteFailures.Find(_id, LastSequenceNr);
        if (failure?.LastKnown is { } lastKnown)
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

        _hasWriteFailure = failure is not null;
        if (failure?.Backoff is { } backoff)
        {
            Log.Info(
                "Subscription {0}: the last journal write failed; delaying delivery until {1:O} or until a write succeeds", _id,
                backoff.Until);
        }

        _machine.Recovered(failure?.Backoff, Now, isUnconfirmed: failure is not null);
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

    /// <summary>
    /// Stops, so that the next incarnation recovers the restored records. The failover may also have lost the shard's record of
    /// this entity; passivating and waking it makes the shard remember it again.
    /// </summary>
    private void OnRestored(DatabaseChecked result, List<(ISubscriptionMessage Message, IActorRef Sender)> buffered)
    {
        LogResult(result);
        if (result.Failure is null)
        {
            Context.Parent.Tell(new Passivate(StopPassivated.Instance));
            WakeNextIncarnation();
        }

        foreach (var (message, sender) in buffered)
        {
            if (result.Failure is null)
            {
                _services.Region().Tell(message as Rerouted ?? new Rerouted(message), sender);
            }
            else if (message is SubscriptionCommand command)
            {
                sender.Tell(SubscriptionMachine.TemporaryRejection(command));
            }
        }

        Context.Stop(Self);
    }

    /// <summary>Verifies that the database has the latest records before the actor discards its copy of them.</summary>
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
        if (result.Failure is null)
        {
            _machine.DatabaseVerified(result.State);
        }

        switch (next)
        {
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

    private void RestoreLostRecords(SubscriptionSnapshot known) => _services.RestoreLostRecords(_id, known).PipeTo(
        Self,
        success: restored => new DatabaseChecked(known.State, restored, null),
        failure: e => new DatabaseChecked(known.State, 0, e));

    /// <summary>
    /// Starts the next incarnation explicitly, because the failover may also have lost the shard's remember-entities record.
    /// </summary>
    private void WakeNextIncarnation() => _services.Region().Tell(new GetSubscription(_id), ActorRefs.Nobody);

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
