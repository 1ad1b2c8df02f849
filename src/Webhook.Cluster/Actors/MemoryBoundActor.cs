using Akka.Actor;
using Akka.Persistence;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Actors;

/// <summary>
/// A persistent actor that delays its recovery until the <see cref="MemoryBudget"/> admits it, and that can be unloaded: it drops
/// its state until the next retry is due. The shard does not notice an unload, and no request is lost. An unloaded actor keeps
/// only its <see cref="UnloadedState"/>, the size of its backlog, and its place in line among large backlogs.
/// </summary>
public abstract class MemoryBoundActor(MemoryBudget.Share memory) : UntypedPersistentActor
{
    private static long _lastInstance;

    /// <summary>The base class's start or restart, which waits until the recovery is admitted.</summary>
    private Action? _startRecovery;

    /// <summary>Uses the scheduler directly, because <see cref="AroundReceive"/> drops timer messages while unloaded.</summary>
    private ICancelable? _timer;

    /// <summary>The size of the backlog; null unless the previous instance has reported it.</summary>
    private long? _backlogBytes;

    /// <summary>The scheduler's clock, which is virtual in tests.</summary>
    protected static DateTimeOffset Now => Context.System.Scheduler.Now.ToUniversalTime();

    /// <summary>Identifies this instance in an <see cref="InstanceMessage"/>.</summary>
    protected long Instance { get; } = Interlocked.Increment(ref _lastInstance);

    protected Lifecycle Lifecycle { get; private set; } = Lifecycle.Unloaded;

    protected MemoryBudget.Share Memory => memory;

    /// <summary>What the previous instance has left; null if the actor was not unloaded.</summary>
    protected UnloadedState? Unloaded { get; private set; }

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
        switch (reason)
        {
            case Unloading unloading:
                Unloaded = unloading.State;
                _backlogBytes = unloading.BacklogBytes;
                memory.Turn = unloading.Turn;
                _timer = Context.System.Scheduler.ScheduleTellOnceCancelable(
                    unloading.Duration, Self, new WakeUp(Instance), Self);
                break;
            case Postponement postponement:
                _backlogBytes = postponement.BacklogBytes;
                RequestRecoveryForRetry();
                break;
            default:
                RequestFirstRecovery();
                break;
        }
    }

    public sealed override void AroundPreRestart(Exception cause, object message)
    {
        if (cause is not Unloading)
        {
            memory.LeaveLine();
        }

        base.AroundPreRestart(cause, message);
    }

    /// <summary>Unlike <see cref="PostStop"/>, this does not run for an unload.</summary>
    public sealed override void AroundPostStop()
    {
        memory.LeaveLine();
        base.AroundPostStop();
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is InstanceMessage addressed && addressed.Instance != Instance)
        {
            return true;
        }

        if (Lifecycle != Lifecycle.Unloaded)
        {
            // The timer can fire after the recovery has started.
            return message is Signal || base.AroundReceive(receive, message);
        }

        switch (message is Rerouted rerouted ? rerouted.Message : message)
        {
            case RecoveryAdmitted:
                StartRecovery();
                break;
            case WakeUp:
                Unloaded = Unloaded! with { IsDue = true };
                RequestRecoveryForRetry();
                break;
            case TurnGranted:
                RequestRecovery(RecoveryPriority.Background);
                break;
            case AcceptEvent accept when !memory.MayGrowBacklog(accept, _backlogBytes ?? 0) || !memory.MayGrowWindow(accept):
                RejectTemporarily(accept, Sender);
                break;
            case ISubscriptionMessage request:
                Stash.Stash();
                RequestRecovery(PriorityOf(request));
                break;
            case HandOff or StopPassivated:
                Context.Stop(Self);
                break;
        }

        // Drop all other messages: they concern state that the unload discarded.
        return true;
    }

    protected override void PostStop()
    {
        _timer?.Cancel();
        base.PostStop();
    }

    protected abstract void RejectTemporarily(ISubscriptionMessage request, IActorRef sender);

    protected void Transition(LifecycleTrigger trigger) => Lifecycle = Lifecycle.After(trigger);

    /// <summary>Drops the state. The actor recovers after <paramref name="duration"/>, or earlier for a request.</summary>
    protected void UnloadFor(TimeSpan duration, UnloadedState state) =>
        Restart(new Unloading(memory.Bytes, memory.Turn, duration, state));

    protected void WaitForTurn(long backlogBytes)
    {
        var self = Self;
        memory.WaitForTurn(backlogBytes, Now, () => self.Tell(TurnGranted.Instance, self));
    }

    /// <summary>
    /// Drops a state that has just been recovered, if its backlog turns out to be too large. The actor then waits for room like
    /// any other large backlog. That frees memory sooner than unloading, when a node takes over many full queues.
    /// </summary>
    protected bool TryPostpone(EventQueue held)
    {
        var bytes = MemoryBudget.Share.SizeOf(held);
        if (_backlogBytes is not null || !memory.MustWaitForRoom(bytes))
        {
            return false;
        }

        Restart(new Postponement(bytes));
        return true;
    }

    private static RecoveryPriority PriorityOf(ISubscriptionMessage request) => request switch
    {
        AcceptEvent => RecoveryPriority.Urgent,
        DeleteExpired or GetSettings { IsJob: true } or GetSubscription { IsJob: true } => RecoveryPriority.Job,
        _ => RecoveryPriority.Request,
    };

    /// <summary>Restarts the actor as a supervisor would, but logs no error. Stopping would lose the mailbox.</summary>
    /// <param name="reason">The only way to pass data to the next instance. Never thrown.</param>
    private void Restart(Exception reason)
    {
        SetReceiveTimeout(null);
        var self = (IInternalActorRef)Self;
        self.Suspend();
        self.Restart(reason);
    }

    private void RequestFirstRecovery() =>
        RequestRecovery(HasStateToRepair ? RecoveryPriority.Urgent : RecoveryPriority.Background);

    private void RequestRecovery(RecoveryPriority priority)
    {
        if (memory.TryReserve(CreateAdmissionCallback(), priority, _backlogBytes ?? DeliveryPolicy.MaxBytes))
        {
            StartRecovery();
        }
    }

    private void RequestRecoveryForRetry()
    {
        if (memory.NeedsTurn(_backlogBytes!.Value))
        {
            WaitForTurn(_backlogBytes.Value);
        }
        else
        {
            RequestRecovery(RecoveryPriority.Background);
        }
    }

    private Action CreateAdmissionCallback()
    {
        var self = Self;
        return () => self.Tell(new RecoveryAdmitted(Instance), self);
    }

    private void StartRecovery()
    {
        _timer?.Cancel();
        _timer = null;
        Transition(LifecycleTrigger.Admitted);
        _startRecovery!();
        _startRecovery = null;
        Stash.UnstashAll();
    }

    private sealed class Postponement(long backlogBytes) : Exception
    {
        public long BacklogBytes => backlogBytes;
    }

    private sealed class Unloading(long backlogBytes, MemoryBudget.Turn? turn, TimeSpan duration, UnloadedState state) : Exception
    {
        public long BacklogBytes => backlogBytes;

        public MemoryBudget.Turn? Turn => turn;

        public TimeSpan Duration => duration;

        public UnloadedState State => state;
    }

    /// <summary>A message to the actor itself while it is unloaded.</summary>
    private abstract record Signal(long Instance) : InstanceMessage(Instance), INotInfluenceReceiveTimeout;

    private sealed record RecoveryAdmitted(long Instance) : Signal(Instance);

    private sealed record WakeUp(long Instance) : Signal(Instance);
}
