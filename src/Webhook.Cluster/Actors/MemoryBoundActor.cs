using Akka.Actor;
using Akka.Persistence;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Actors;

/// <summary>
/// A persistent actor that delays its recovery until the <see cref="MemoryBudget"/> admits it, and that can be evicted: it drops
/// its state until the next retry is due. The shard does not notice an eviction, and no request is lost. An evicted actor keeps
/// only its <see cref="EvictedState"/>.
/// </summary>
public abstract class MemoryBoundActor : UntypedPersistentActor
{
    /// <summary>Most recoveries are admitted sooner than this, and so cost no lookup in the subscription list.</summary>
    private static readonly TimeSpan LookupDelay = TimeSpan.FromSeconds(1);

    /// <summary>The list can lag behind the journal, so a restart that has waited this long is assumed to be due.</summary>
    private static readonly TimeSpan MaxRestartDelay = TimeSpan.FromMinutes(1);

    private static long _lastInstance;

    private readonly MemoryBudget _budget;
    private readonly long _instance = Interlocked.Increment(ref _lastInstance);

    /// <summary>Starts the delayed recovery; null once it has started.</summary>
    private Action? _startRecovery;

    /// <summary>Uses the scheduler directly, because <see cref="AroundReceive"/> drops timer messages while evicted.</summary>
    private ICancelable? _timer;

    /// <summary>The expected size of the backlog; 0 if unknown.</summary>
    private long _backlogBytes;

    private bool _hasStashedEvent;

    protected MemoryBoundActor(MemoryBudget budget) => (_budget, Memory) = (budget, new MemoryBudget.Share(budget));

    protected MemoryBudget.Share Memory { get; }

    /// <summary>What the previous instance has left; null if the actor was not evicted.</summary>
    protected EvictedState? Evicted { get; private set; }

    /// <summary>Whether the node keeps a state that only this actor's recovery can bring back into the database.</summary>
    protected abstract bool HasStateToRepair { get; }

    public sealed override void AroundPreStart()
    {
        _startRecovery = base.AroundPreStart;
        RequestFirstRecovery();
    }

    public sealed override void AroundPostRestart(Exception reason, object message)
    {
        _startRecovery = () => base.AroundPostRestart(reason, message);
        if (reason is Eviction eviction)
        {
            Evicted = eviction.State;
            _backlogBytes = eviction.State.BacklogBytes;
            Schedule(new WakeUp(_instance), eviction.Duration);
        }
        else
        {
            RequestFirstRecovery();
        }
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        if (_startRecovery is null)
        {
            // A timer or a lookup can end after the recovery has started.
            return message is Signal || base.AroundReceive(receive, message);
        }

        switch (message is Rerouted rerouted ? rerouted.Message : message)
        {
            case Signal signal when signal.Instance == _instance:
                OnSignal(signal);
                break;
            case AcceptEvent accept when !CanStashEvent():
                RejectTemporarily(accept, Sender);
                break;
            case ISubscriptionMessage request:
                Stash.Stash();
                _hasStashedEvent |= request is AcceptEvent;
                RequestRecovery(ReasonFor(request));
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
        _timer?.Cancel();
        base.PostStop();
    }

    protected abstract void RejectTemporarily(ISubscriptionMessage request, IActorRef sender);

    /// <summary>Looks the subscription up in the subscription list, without recovering it.</summary>
    protected abstract Task<ListedWork> FindListedWorkAsync();

    /// <summary>Drops the state. The actor recovers after <paramref name="duration"/>, or earlier for a request.</summary>
    protected void EvictFor(TimeSpan duration, EvictedState state)
    {
        SetReceiveTimeout(null);
        // Restarts the actor as a supervisor would, but without logging an error. Stopping would lose the mailbox.
        var self = (IInternalActorRef)Self;
        self.Suspend();
        self.Restart(new Eviction(duration, state));
    }

    private static RecoveryReason ReasonFor(ISubscriptionMessage request) => request switch
    {
        AcceptEvent => RecoveryReason.Event,
        DeleteExpired or GetSettings { IsJob: true } or GetSubscription { IsJob: true } => RecoveryReason.Job,
        _ => RecoveryReason.Request,
    };

    /// <summary>At the windows' hard limit, only one event waits. Senders' retries would otherwise fill the stash.</summary>
    private bool CanStashEvent() =>
        _budget.Admits(Evicted?.BacklogBytes ?? 0) && !(_hasStashedEvent && _budget.AreWindowsUsedUp);

    private void RequestFirstRecovery()
    {
        RequestRecovery(HasStateToRepair ? RecoveryReason.Event : RecoveryReason.Restart);
        if (_startRecovery is not null)
        {
            Schedule(new LookUpWork(_instance), LookupDelay);
        }
    }

    private void OnSignal(Signal signal)
    {
        switch (signal)
        {
            case RecoveryAdmitted:
                StartRecovery();
                break;
            case WakeUp:
                Evicted = Evicted is null ? null : Evicted with { IsDue = true };
                RequestRecovery(RecoveryReason.Retry);
                break;
            case LookUpWork:
                Schedule(new WakeUp(_instance), MaxRestartDelay);
                FindListedWorkAsync().PipeTo(
                    Self,
                    success: work => new WorkFound(_instance, work),
                    failure: _ => new WorkFound(_instance, ListedWork.Unknown));
                break;
            case WorkFound found:
                OnWorkFound(found.Work);
                break;
        }
    }

    private void OnWorkFound(ListedWork work)
    {
        _backlogBytes = work.BacklogBytes;
        var dueIn = work.DueAt is { } dueAt ? dueAt - Context.System.Scheduler.Now : MaxRestartDelay;
        if (dueIn <= TimeSpan.Zero)
        {
            RequestRecovery(RecoveryReason.Retry);
            return;
        }

        if (dueIn < MaxRestartDelay)
        {
            Schedule(new WakeUp(_instance), dueIn);
        }

        // A large backlog moves to another queue.
        RequestRecovery(RecoveryReason.Restart);
    }

    private void Schedule(Signal signal, TimeSpan delay)
    {
        _timer?.Cancel();
        _timer = Context.System.Scheduler.ScheduleTellOnceCancelable(delay, Self, signal, Self);
    }

    private void RequestRecovery(RecoveryReason reason)
    {
        var self = Self;
        if (Memory.TryReserve(() => self.Tell(new RecoveryAdmitted(_instance), self), reason, _backlogBytes))
        {
            StartRecovery();
        }
    }

    private void StartRecovery()
    {
        _timer?.Cancel();
        _timer = null;
        var start = _startRecovery!;
        _startRecovery = null;
        start();
        Stash.UnstashAll();
    }

    /// <summary>The reason for the restart, which is the only way to pass data to the next instance. Never thrown.</summary>
    private sealed class Eviction(TimeSpan duration, EvictedState state) : Exception
    {
        public TimeSpan Duration => duration;

        public EvictedState State => state;
    }

    /// <summary>
    /// A message to the actor itself before its recovery. An eviction keeps the mailbox, so each signal names its instance. A
    /// reference to the instance would keep an evicted state in memory for as long as the scheduler has a cancelled timer.
    /// </summary>
    private abstract record Signal(long Instance) : INoSerializationVerificationNeeded, INotInfluenceReceiveTimeout;

    private sealed record RecoveryAdmitted(long Instance) : Signal(Instance);

    private sealed record WakeUp(long Instance) : Signal(Instance);

    private sealed record LookUpWork(long Instance) : Signal(Instance);

    private sealed record WorkFound(long Instance, ListedWork Work) : Signal(Instance);
}
