using Akka.Actor;
using Akka.Persistence;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Actor;

/// <summary>
/// A subscription's actor that recovers only when the node has room for what it may hold. To make room for others it can forget
/// all that it holds until its next retry is due. The shard does not notice, and no message is lost.
/// </summary>
public abstract class MemoryBoundActor : UntypedPersistentActor
{
    private readonly MemoryBudget _budget;

    /// <summary>Begins the recovery; null once it has begun.</summary>
    private Action? _recover;
    private ICancelable? _alarm;

    /// <summary>What the actor held when it was evicted; 0 if it was not.</summary>
    private long _evictedBytes;

    /// <summary>An actor that holds nothing yet.</summary>
    protected MemoryBoundActor(MemoryBudget budget) => (_budget, Memory) = (budget, new MemoryBudget.Share(budget));

    /// <summary>What the actor uses of the budget.</summary>
    protected MemoryBudget.Share Memory { get; }

    /// <inheritdoc />
    public sealed override void AroundPreStart()
    {
        _recover = base.AroundPreStart;
        Enter(isUrgent: false);
    }

    /// <inheritdoc />
    public sealed override void AroundPostRestart(Exception reason, object message)
    {
        _recover = () => base.AroundPostRestart(reason, message);
        if (reason is Asleep { Time: var time, Bytes: var bytes })
        {
            _evictedBytes = bytes;
            _alarm = Context.System.Scheduler.ScheduleTellOnceCancelable(time, Self, WakeUp.Instance, Self);
        }
        else
        {
            Enter(isUrgent: false);
        }
    }

    /// <inheritdoc />
    protected override bool AroundReceive(Receive receive, object message)
    {
        if (_recover is null)
        {
            return base.AroundReceive(receive, message);
        }

        switch (message is HandedBack back ? back.Message : message)
        {
            case RoomGiven:
                Recover();
                break;
            case WakeUp:
                Enter(isUrgent: false);
                break;
            case AcceptEvent accept when !_budget.Admits(_evictedBytes):
                Refuse(accept);
                break;
            case ISubscriptionMessage:
                Stash.Stash();
                Enter(isUrgent: message is not AcceptEvent);
                break;
            case HandOff or StopPassivated:
                Context.Stop(Self);
                break;
        }

        // Anything else belongs to what was forgotten.
        return true;
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _alarm?.Cancel();
        base.PostStop();
    }

    /// <summary>Answers an event that cannot be taken now.</summary>
    protected abstract void Refuse(AcceptEvent accept);

    /// <summary>Forgets everything. The actor recovers after <paramref name="time"/>, or when it is asked something.</summary>
    protected void Sleep(TimeSpan time)
    {
        SetReceiveTimeout(null);
        // What a supervisor does to an actor that failed, but without an error in the log. If the actor stopped instead, the
        // messages in its mailbox would be lost.
        var self = (IInternalActorRef)Self;
        self.Suspend();
        self.Restart(new Asleep(time, Memory.Bytes));
    }

    private void Enter(bool isUrgent)
    {
        var self = Self;
        if (Memory.TryReserve(() => self.Tell(RoomGiven.Instance, self), isUrgent, _evictedBytes))
        {
            Recover();
        }
    }

    private void Recover()
    {
        _alarm?.Cancel();
        var recover = _recover!;
        _recover = null;
        recover();
        Stash.UnstashAll();
    }

    private sealed class Asleep(TimeSpan time, long bytes) : Exception
    {
        public TimeSpan Time => time;

        public long Bytes => bytes;
    }

    private sealed record RoomGiven : INoSerializationVerificationNeeded
    {
        public static readonly RoomGiven Instance = new();
    }

    private sealed record WakeUp : INoSerializationVerificationNeeded
    {
        public static readonly WakeUp Instance = new();
    }
}
