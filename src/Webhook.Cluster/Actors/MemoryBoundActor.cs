using Akka.Actor;
using Akka.Persistence;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Actors;

/// <summary>
/// A persistent actor that delays its recovery until the <see cref="MemoryBudget"/> admits it, and that can be evicted: it drops
/// its state until the next retry is due. The shard does not notice an eviction, and no request is lost. An evicted actor keeps
/// only the size of its backlog and the time of its next attempt.
/// </summary>
public abstract class MemoryBoundActor : UntypedPersistentActor
{
    private readonly MemoryBudget _budget;

    /// <summary>Starts the delayed recovery; null once it has started.</summary>
    private Action? _startRecovery;

    /// <summary>Uses the scheduler directly, because <see cref="AroundReceive"/> drops timer messages while evicted.</summary>
    private ICancelable? _wakeUp;

    /// <summary>The size of the backlog at the time of eviction; 0 if the actor was not evicted.</summary>
    private long _evictedBytes;

    protected MemoryBoundActor(MemoryBudget budget) => (_budget, Memory) = (budget, new MemoryBudget.Share(budget));

    protected MemoryBudget.Share Memory { get; }

    public sealed override void AroundPreStart()
    {
        _startRecovery = base.AroundPreStart;
        RequestRecovery(isUrgent: false);
    }

    public sealed override void AroundPostRestart(Exception reason, object message)
    {
        _startRecovery = () => base.AroundPostRestart(reason, message);
        if (reason is Evicted evicted)
        {
            _evictedBytes = evicted.Bytes;
            _wakeUp = Context.System.Scheduler.ScheduleTellOnceCancelable(evicted.Duration, Self, WakeUp.Instance, Self);
        }
        else
        {
            RequestRecovery(isUrgent: false);
        }
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        if (_startRecovery is null)
        {
            return base.AroundReceive(receive, message);
        }

        switch (message is Rerouted rerouted ? rerouted.Message : message)
        {
            case RecoveryAdmitted:
                StartRecovery();
                break;
            case WakeUp:
                RequestRecovery(isUrgent: false);
                break;
            case AcceptEvent accept when !_budget.Admits(_evictedBytes):
                RejectTemporarily(accept, Sender);
                break;
            case ISubscriptionMessage:
                Stash.Stash();
                RequestRecovery(isUrgent: message is not AcceptEvent);
                break;
            case HandOff or StopPassivated:
                Context.Stop(Self);
                break;
        }

        // Drop all other messages: they concern state that the eviction discarded.
        return true;
    }

    protected override void PostStop()
    {
        _wakeUp?.Cancel();
        base.PostStop();
    }

    protected abstract void RejectTemporarily(ISubscriptionMessage request, IActorRef sender);

    /// <summary>Drops the state. The actor recovers after <paramref name="duration"/>, or earlier for a request.</summary>
    protected void EvictFor(TimeSpan duration)
    {
        SetReceiveTimeout(null);
        // Restarts the actor as a supervisor would, but without logging an error. Stopping would lose the mailbox.
        var self = (IInternalActorRef)Self;
        self.Suspend();
        self.Restart(new Evicted(duration, Memory.Bytes));
    }

    private void RequestRecovery(bool isUrgent)
    {
        var self = Self;
        if (Memory.TryReserve(() => self.Tell(RecoveryAdmitted.Instance, self), isUrgent, _evictedBytes))
        {
            StartRecovery();
        }
    }

    private void StartRecovery()
    {
        _wakeUp?.Cancel();
        var start = _startRecovery!;
        _startRecovery = null;
        start();
        Stash.UnstashAll();
    }

    /// <summary>The reason for the restart, which is the only way to pass data to the next instance. Never thrown.</summary>
    private sealed class Evicted(TimeSpan duration, long bytes) : Exception
    {
        public TimeSpan Duration => duration;

        public long Bytes => bytes;
    }

    private sealed record RecoveryAdmitted : INoSerializationVerificationNeeded
    {
        public static readonly RecoveryAdmitted Instance = new();
    }

    private sealed record WakeUp : INoSerializationVerificationNeeded
    {
        public static readonly WakeUp Instance = new();
    }
}
