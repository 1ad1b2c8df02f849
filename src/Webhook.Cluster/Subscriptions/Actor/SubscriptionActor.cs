using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Persistence;
using Webhook.Cluster.Delivery;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.Actor;

/// <summary>
/// One subscription, on one node of the cluster. It maps messages to a <see cref="SubscriptionMachine"/>, which decides
/// everything, and what that asks for to Akka, the journal and the endpoint.
/// </summary>
public sealed class SubscriptionActor : MemoryBoundActor, ISubscriptionEffects
{
    private readonly string _id;
    private readonly SubscriptionServices _services;
    private readonly SubscriptionMachine _machine;

    /// <summary>Made with the first attempt: most subscriptions in memory have none.</summary>
    private Dictionary<Attempt, IPendingPost>? _posts;

    /// <summary>By <see cref="SubscriptionTimer"/>; made with the first timer.</summary>
    private Timer?[]? _timers;

    /// <summary>The callback URL, read once for many attempts.</summary>
    private Uri? _url;

    /// <summary>Passivation was asked for; until the stop message comes, messages go back to the shard.</summary>
    private bool _isPassivating;

    /// <summary>Whether the last life could not write a record, and this one has not yet.</summary>
    private bool _isAfterWriteFailure;

    /// <summary>Messages that wait while what the database lost is written again; null when nothing is.</summary>
    private List<(ISubscriptionMessage Message, IActorRef Sender)>? _early;

    /// <summary>What follows when the database has the state, which it is being asked for; null when it is not.</summary>
    private Action? _onStored;

    /// <summary>An actor for the subscription <paramref name="id"/>.</summary>
    public SubscriptionActor(string id, SubscriptionServices services)
        : base(services.Memory)
    {
        _id = id;
        _services = services;
        _machine = new SubscriptionMachine(id, services.Node, services.Policy, services.PassivateAfter, Memory, this);
    }

    /// <inheritdoc />
    public override string PersistenceId => PersistenceIdOf(_id);

    private static DateTimeOffset Now => Context.System.Scheduler.Now.ToUniversalTime();

    /// <summary>The journal's id of a subscription.</summary>
    public static string PersistenceIdOf(string subscriptionId) => $"subscription-{subscriptionId}";

    /// <summary>How the shard region makes an actor.</summary>
    public static Props Props(string id, SubscriptionServices services) =>
        Akka.Actor.Props.Create(() => new SubscriptionActor(id, services)).WithMailbox(SubscriptionMailbox.Section);

    void ISubscriptionEffects.Persist(IReadOnlyList<SubscriptionEvent> events)
    {
        if (events is [var only])
        {
            PersistAsync(only, OnPersisted);
        }
        else
        {
            PersistAllAsync(events, OnPersisted);
        }
    }

    void ISubscriptionEffects.Recorded(SubscriptionEvent happened, IReadOnlyList<RecordOutcome> deliveries)
    {
        if (_isAfterWriteFailure)
        {
            _isAfterWriteFailure = false;
            _services.WriteFailures.Forget(_id);
        }

        _services.Meter.DeliveredAfter(deliveries, _machine.Durable.CreationRecord);
        foreach (var part in happened.Parts)
        {
            _services.Meter.Recorded(part, _machine.Durable);
            _services.Outcomes.Recorded(_id, part);
        }
    }

    void ISubscriptionEffects.Accepting(object askedBy) => (askedBy as TracedSender)?.BeginWriting();

    void ISubscriptionEffects.Reply(object askedBy, object message)
    {
        if (message is Accepted)
        {
            FailPoint.Reach(FailPoint.BeforeReceipt);
        }

        if (message is Receipt receipt)
        {
            _services.Admission.Release();
            _services.Meter.Answered(receipt);
        }

        var traced = askedBy as TracedSender;
        (traced?.Sender ?? (IActorRef)askedBy).Tell(message);
        traced?.Dispose();
    }

    void ISubscriptionEffects.StartPost(Attempt attempt)
    {
        var (settings, queued) = (attempt.Settings, attempt.Event);
        if (_url?.OriginalString != settings.CallbackUrl)
        {
            _url = new Uri(settings.CallbackUrl);
        }

        var request = new PostRequest(_url, settings, queued.EventId, queued.Payload, IsTest: false)
        {
            SubscriptionId = _id,
            Number = queued.Number,
            CompleteUntil = _machine.Durable.CompleteUntil,
            TraceParent = queued.TraceParent,
            IsFirst = attempt.IsFirst,
        };
        var self = Self;
        _posts ??= new(ReferenceEqualityComparer.Instance);
        _posts[attempt] = _services.Posts.Enqueue(request, attempt.DueAt, attempt.IsAfterTimeout, result =>
            self.Tell(new PostEnded(attempt, result), ActorRefs.NoSender));
    }

    void ISubscriptionEffects.WithdrawPost(Attempt attempt) => _posts?.GetValueOrDefault(attempt)?.Withdraw();

    void ISubscriptionEffects.StartTest(object askedBy, ReadOnlyMemory<byte> payload)
    {
        var settings = _machine.Durable.Settings!;
        var webhookId = $"test-{Guid.NewGuid():N}";
        var request = new PostRequest(new Uri(settings.CallbackUrl), settings, webhookId, payload, IsTest: true)
        {
            SubscriptionId = _id,
            CompleteUntil = _machine.Durable.CompleteUntil,
        };
        var self = Self;
        _services.Posts.Enqueue(request, Now, _machine.Durable.LastTimedOut, result =>
            self.Tell(new TestEnded(askedBy, webhookId, result), ActorRefs.NoSender));
    }

    void ISubscriptionEffects.NotifyOperators(AcceptEvent notification) => _services.NotifyOperators(notification).PipeTo(
        Self,
        success: static receipt => new OperatorsAnswered(receipt),
        failure: static _ => new OperatorsAnswered(null));

    void ISubscriptionEffects.SetTimer(SubscriptionTimer timer, TimeSpan? delay)
    {
        _timers ??= new Timer?[Enum.GetValues<SubscriptionTimer>().Length];
        _timers[(int)timer]?.Scheduled.Cancel();
        if (delay is { } time)
        {
            var fired = new TimerFired(timer);
            _timers[(int)timer] = new Timer(fired, Context.System.Scheduler.ScheduleTellOnceCancelable(time, Self, fired, Self));
        }
        else
        {
            _timers[(int)timer] = null;
        }
    }

    void ISubscriptionEffects.SaveSnapshot(SubscriptionSnapshot snapshot)
    {
        // Secrets move under the newest key, so that old keys are needed only for old records.
        var state = snapshot.State;
        SaveSnapshot(
            state.Settings is { } settings
                ? snapshot with
                {
                    State = state with { Settings = settings.SelectSecrets(_services.Secrets.Reseal) },
                }
                : snapshot);
    }

    void ISubscriptionEffects.DeleteOlderSnapshots(long sequence) => DeleteSnapshots(new SnapshotSelectionCriteria(sequence - 1));

    void ISubscriptionEffects.DeletePayloads(PayloadDeletion deletion) => _services.DeletePayloads(deletion).PipeTo(
        Self,
        success: static () => new PayloadsDeleted(null),
        failure: static e => new PayloadsDeleted(e));

    void ISubscriptionEffects.UpdateList(SubscriptionListRow row) => _services.UpdateList(row);

    void ISubscriptionEffects.AllowPassivation(bool isAllowed) => SetReceiveTimeout(isAllowed ? _services.PassivateAfter : null);

    void ISubscriptionEffects.OfferRoom(bool isOffered)
    {
        var self = Self;
        Memory.SetEvictable(isOffered ? () => self.Tell(RoomWanted.Instance, self) : null);
    }

    void ISubscriptionEffects.LeaveMemory(TimeSpan? time)
    {
        if (_machine.MayBeLost)
        {
            // Then the machine decides once more.
            CheckStored(() => _machine.MakeRoom(Now));
        }
        else if (time is { } known)
        {
            Sleep(known);
        }
        else
        {
            SetReceiveTimeout(_services.PassivateAfter);
            OnReceiveTimeout();
        }
    }

    void ISubscriptionEffects.Stop()
    {
        if (_machine.MayBeLost)
        {
            CheckStored(Stop);
        }
        else
        {
            Context.Stop(Self);
        }
    }

    /// <inheritdoc />
    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case WrittenAgain ended when _early is not null:
                OnWrittenAgain(ended);
                break;
            case ISubscriptionMessage early when _early is not null:
                _early.Add((early, Sender));
                break;
            case var _ when _early is not null:
                // Nothing has begun, and this life ends soon.
                break;
            case WrittenAgain ended:
                OnChecked(ended);
                break;
            case HandedBack back:
                _isPassivating = false;
                Receive(back.Message);
                break;
            case ISubscriptionMessage early when _isPassivating:
                // The shard forgets an actor that it passivates, and would forget with it what the actor took now.
                _services.Region().Tell(new HandedBack(early), Sender);
                break;
            case ISubscriptionMessage mine:
                Receive(mine);
                break;
            case PostEnded ended:
                OnPostEnded(ended);
                break;
            case TestEnded ended:
                _machine.TestEnded(ended.AskedBy, ended.WebhookId, ended.Result, Now);
                break;
            case OperatorsAnswered answered:
                _machine.OperatorsAnswered(answered.Receipt, Now);
                break;
            case TimerFired fired when ReferenceEquals(_timers?[(int)fired.Timer]?.Message, fired):
                _timers[(int)fired.Timer] = null;
                _machine.TimerFired(fired.Timer, Now);
                break;
            case TimerFired:
                // It was set again, or cancelled, when this was on its way.
                break;
            case PayloadsDeleted { Failure: var failure }:
                if (failure is not null)
                {
                    Log.Warning(failure, "Subscription {0}: payloads could not be deleted; it is tried again", _id);
                }

                _machine.PayloadsDeleted(failure is null);
                break;
            case RoomWanted:
                _machine.MakeRoom(Now);
                break;
            case ReceiveTimeout:
                OnReceiveTimeout();
                break;
            case HandOff:
                _machine.HandOff(Now);
                break;
            case StopPassivated:
                Context.Stop(Self);
                break;
            default:
                OnSnapshotMessage(message);
                break;
        }
    }

    /// <inheritdoc />
    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case SnapshotOffer { Snapshot: SubscriptionSnapshot snapshot } offer:
                _machine.Recover(snapshot, offer.Metadata.SequenceNr);
                break;
            case SubscriptionEvent happened:
                FailPoint.Reach(FailPoint.DuringRecovery);
                _machine.Recover(happened, LastSequenceNr);
                break;
            case RecoveryCompleted:
                OnRecovered();
                break;
            default:
                throw new InvalidOperationException(
                    $"A record of type {message.GetType().Name} cannot be recovered by this version; run a newer node.");
        }
    }

    /// <summary>
    /// Drops the journal's answer to a write from before a restart. It does not say which instance wrote, so Akka would start a
    /// second write beside the first.
    /// </summary>
    protected override bool AroundReceive(Receive receive, object message) =>
        (IsRecovering && message is (WriteMessagesSuccessful or WriteMessagesFailed)) || base.AroundReceive(receive, message);

    /// <inheritdoc />
    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        _services.Meter.JournalFailed();
        base.OnRecoveryFailure(reason, message);
    }

    /// <summary>The journal said no, so what was decided since is not true: only a recovery tells what is.</summary>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        base.OnPersistRejected(cause, @event, sequenceNr);
        OnWriteFailed();
        Context.Stop(Self);
    }

    /// <inheritdoc />
    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        OnWriteFailed();
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    /// <inheritdoc />
    protected override void PreRestart(Exception reason, object message)
    {
        _machine.Stopped();
        base.PreRestart(reason, message);
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        foreach (var timer in _timers ?? [])
        {
            timer?.Scheduled.Cancel();
        }

        _machine.Stopped();
        base.PostStop();
    }

    /// <inheritdoc />
    protected override void Refuse(AcceptEvent accept)
    {
        var refused = (Receipt)SubscriptionMachine.NotNow(accept);
        _services.Meter.Answered(refused);
        Sender.Tell(refused);
    }

    private void Receive(ISubscriptionMessage message)
    {
        switch (message)
        {
            case AcceptEvent accept:
                Accept(accept);
                break;
            case PutSubscription put:
                _machine.Receive(put with { Change = _services.Secrets.Unify(put.Change, _machine.Ahead.Settings) }, Sender, Now);
                break;
            default:
                _machine.Receive(message, Sender, Now);
                break;
        }
    }

    private void Accept(AcceptEvent accept)
    {
        var sender = TracedSender.Begin(Sender, ref accept);
        if (_services.Admission.Wait(0))
        {
            _machine.Receive(accept, (object?)sender ?? Sender, Now);
            return;
        }

        Refuse(accept);
        sender?.Dispose();
    }

    private void OnPersisted(SubscriptionEvent happened) => _machine.Persisted(happened, Now);

    /// <summary>
    /// If a POST was made whose outcome could not be recorded, the next life waits before it makes it again: the endpoint would
    /// get it every few seconds. An event that could not be accepted has made none.
    /// </summary>
    private void OnWriteFailed()
    {
        _services.Meter.JournalFailed();
        _services.WriteFailures.Note(_id, _machine.Snapshot, _machine.HasUnrecordedAttempts, Now);
    }

    private void OnPostEnded(PostEnded ended)
    {
        if (_posts?.Remove(ended.Attempt) != true)
        {
            return;
        }

        if (ended.Result is { } result)
        {
            _services.Meter.Began(result.StartedAt - ended.Attempt.PossibleAt);
            if (result.Outcome == Outcome.Delivered)
            {
                FailPoint.Reach(FailPoint.BeforeDeliveryRecord);
            }
        }

        _machine.PostEnded(ended.Attempt, ended.Result, Now);
    }

    private void OnReceiveTimeout()
    {
        if (!_machine.IsIdle(Now))
        {
            return;
        }

        if (!_isPassivating)
        {
            if (_machine.MayBeLost)
            {
                CheckStored(OnReceiveTimeout);
                return;
            }

            _machine.Passivating(Now);
        }

        // Asked for again after each time as long as this, until the stop message comes: a shard that does not agree says
        // nothing.
        _isPassivating = true;
        Context.Parent.Tell(new Passivate(StopPassivated.Instance));
        FailPoint.Reach(FailPoint.BeforePassivationStop);
    }

    private void OnRecovered()
    {
        if (_machine.Durable.Sequence != LastSequenceNr)
        {
            // Stopped rather than thrown: the shard starts it again after a pause, where a supervisor would at once and for ever.
            Log.Error(
                "Subscription {0}: the journal ends at record {1}, the state at {2}: records are missing; it is tried again", _id,
                LastSequenceNr, _machine.Durable.Sequence);
            Context.Stop(Self);
            return;
        }

        var failure = _services.WriteFailures.Find(_id, LastSequenceNr);
        if (failure?.Lost is { } lost)
        {
            _early = [];
            WriteAgain(lost);
            return;
        }

        if (_machine.MissingRecords > 0)
        {
            Log.Error(
                "Subscription {0}: {1} records are missing in the journal, as after a failover to a standby that lagged behind. "
                    + "It goes on without them: look at its settings, and have senders repeat their events of that time",
                _id, _machine.MissingRecords);
        }

        _isAfterWriteFailure = failure is not null;
        if (failure?.Wait is { } wait)
        {
            Log.Info(
                "Subscription {0}: its last record could not be written; until one can, nothing is sent before {1:O}", _id,
                wait.Until);
        }

        _machine.Recovered(failure?.Wait, Now, isUnconfirmed: failure is not null);
    }

    /// <summary>
    /// Before this leaves memory: after a failover the database may lack the last records, and no write has noticed.
    /// </summary>
    private void CheckStored(Action then)
    {
        var isUnderWay = _onStored is not null;
        _onStored = _onStored == Stop ? Stop : then;
        if (!isUnderWay)
        {
            WriteAgain(_machine.Snapshot);
        }
    }

    private void Stop() => Context.Stop(Self);

    private void WriteAgain(SubscriptionSnapshot known) => _services.WriteAgain(_id, known).PipeTo(
        Self,
        success: missing => new WrittenAgain(known.State, missing, null),
        failure: e => new WrittenAgain(known.State, 0, e));

    private void OnChecked(WrittenAgain ended)
    {
        var then = _onStored!;
        _onStored = null;
        LogWrittenAgain(ended);
        if (ended.Failure is null)
        {
            _machine.Stored(ended.State);
        }

        if (then == Stop && ended.Missing > 0)
        {
            WakeNext();
        }

        if (then == Stop || ended.Failure is null)
        {
            then();
        }
    }

    /// <summary>
    /// The next life recovers what was written again. The shard has to remember it again, because its own record may be lost too:
    /// so this passivates, and wakes the next life.
    /// </summary>
    private void OnWrittenAgain(WrittenAgain ended)
    {
        LogWrittenAgain(ended);
        if (ended.Failure is null)
        {
            Context.Parent.Tell(new Passivate(StopPassivated.Instance));
            WakeNext();
        }

        foreach (var (message, sender) in _early!)
        {
            if (ended.Failure is null)
            {
                _services.Region().Tell(message as HandedBack ?? new HandedBack(message), sender);
            }
            else if (message is SubscriptionCommand command)
            {
                sender.Tell(SubscriptionMachine.NotNow(command));
            }
        }

        Context.Stop(Self);
    }

    /// <summary>The shard's record of this subscription may be lost too, and then it would not wake the next life.</summary>
    private void WakeNext() => _services.Region().Tell(new GetSubscription(_id), ActorRefs.Nobody);

    private void LogWrittenAgain(WrittenAgain ended)
    {
        if (ended.Failure is not null)
        {
            Log.Warning(
                ended.Failure, "Subscription {0}: the database did not say whether it has all records; it is asked again", _id);
        }
        else if (ended.Missing > 0)
        {
            Log.Warning(
                "Subscription {0}: the database lacked the last {1} records, as after a failover to a standby that lagged "
                    + "behind. They were still in memory, and were written again",
                _id, ended.Missing);
        }
    }

    private void OnSnapshotMessage(object message)
    {
        switch (message)
        {
            case SaveSnapshotSuccess { Metadata.SequenceNr: var sequence }:
                FailPoint.Reach(FailPoint.BeforeDelete);
                _machine.SnapshotSaved(sequence);
                break;
            case SaveSnapshotFailure failed:
                Log.Warning(
                    failed.Cause,
                    "Subscription {0}: no snapshot of record {1} was stored; the next follows after as many records again", _id,
                    failed.Metadata.SequenceNr);
                _machine.SnapshotFailed();
                break;
            case DeleteSnapshotsSuccess deleted:
                _machine.OlderSnapshotsDeleted(deleted.Criteria.MaxSequenceNr + 1);
                break;
            case DeleteSnapshotsFailure failed:
                Log.Warning(failed.Cause, "Subscription {0}: old snapshots were not deleted; the next snapshot tries again", _id);
                _machine.OlderSnapshotsLeft();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private sealed record Timer(TimerFired Message, ICancelable Scheduled);

    /// <summary>
    /// Who sent an event that belongs to a trace: the spans from its arrival here to its record and its receipt.
    /// </summary>
    private sealed class TracedSender(IActorRef sender, Activity accepting) : IDisposable
    {
        private Activity? _writing;

        public IActorRef Sender => sender;

        /// <summary>
        /// Begins the span of an event's acceptance; the event is kept as belonging to it. Null where nobody traces it.
        /// </summary>
        public static TracedSender? Begin(IActorRef sender, ref AcceptEvent accept)
        {
            if (Tracing.Begin("webhook accept", ActivityKind.Consumer, accept.TraceParent, accept.SubscriptionId, accept.EventId)
                is not { } activity)
            {
                return null;
            }

            // The spans end in another turn of the actor: what else happens in this one is not their own.
            Activity.Current = null;
            accept = accept with { TraceParent = activity.Id };
            return new TracedSender(sender, activity);
        }

        public void BeginWriting()
        {
            _writing = Tracing.Source.StartActivity("webhook journal", ActivityKind.Internal, accepting.Context);
            Activity.Current = null;
        }

        public void Dispose()
        {
            _writing?.Dispose();
            accepting.Dispose();
        }
    }
}

/// <summary>What all subscription actors of a node share.</summary>
/// <param name="Policy">The configured numbers of the rules.</param>
/// <param name="PassivateAfter">How long an actor with nothing to do stays in memory.</param>
/// <param name="Node">Remoting address <c>host:port</c> of this node.</param>
/// <param name="Posts">Makes the POSTs.</param>
/// <param name="Secrets">Seals header values and signing secrets.</param>
/// <param name="Admission">A place for each event that may wait for the journal. If its own buffer overflowed, writes of
/// subscriptions would fail that did nothing wrong.</param>
/// <param name="Meter">Counts receipts, attempts and failures of the journal.</param>
/// <param name="Outcomes">Logs how attempts ended.</param>
/// <param name="WriteFailures">Those whose last record could not be written.</param>
/// <param name="Region">The shard region, for messages that go back to it.</param>
/// <param name="NotifyOperators">Hands a notification to the operators' subscription; its receipt, or one like it where there is
/// none or no answer comes.</param>
/// <param name="DeletePayloads">Deletes payloads from the journal.</param>
/// <param name="UpdateList">Takes the newest row of the list of subscriptions.</param>
/// <param name="Memory">What waiting events may take.</param>
/// <param name="WriteAgain">Writes a state again if the database lacks its last records; returns how many.</param>
public sealed record SubscriptionServices(
    DeliveryPolicy Policy,
    TimeSpan PassivateAfter,
    string Node,
    IPostQueue Posts,
    SecretVault Secrets,
    SemaphoreSlim Admission,
    WebhookMeter Meter,
    DeliveryLog Outcomes,
    WriteFailures WriteFailures,
    Func<IActorRef> Region,
    Func<AcceptEvent, Task<Receipt>> NotifyOperators,
    Func<PayloadDeletion, Task> DeletePayloads,
    Action<SubscriptionListRow> UpdateList,
    MemoryBudget Memory,
    Func<string, SubscriptionSnapshot, Task<long>> WriteAgain);

/// <summary>An attempt's POST ended; <paramref name="Result"/> is null when it never began or was given up.</summary>
internal sealed record PostEnded(Attempt Attempt, PostResult? Result) : INoSerializationVerificationNeeded;

/// <summary>A test POST ended.</summary>
internal sealed record TestEnded(object AskedBy, string WebhookId, PostResult? Result) : INoSerializationVerificationNeeded;

/// <summary>A timer went off.</summary>
internal sealed record TimerFired(SubscriptionTimer Timer) : INoSerializationVerificationNeeded;

/// <summary>The operators' subscription answered, or did not.</summary>
internal sealed record OperatorsAnswered(Receipt? Receipt) : INoSerializationVerificationNeeded;

/// <summary>Payloads were deleted from the journal, or <paramref name="Failure"/> says why not.</summary>
internal sealed record PayloadsDeleted(Exception? Failure) : INoSerializationVerificationNeeded;

/// <summary>The database has <paramref name="State"/>; <paramref name="Missing"/> records were written again.</summary>
internal sealed record WrittenAgain(SubscriptionState State, long Missing, Exception? Failure)
    : INoSerializationVerificationNeeded;

/// <summary>Others need the room that the actor offered to them.</summary>
internal sealed record RoomWanted : INoSerializationVerificationNeeded
{
    /// <summary>The only one.</summary>
    public static readonly RoomWanted Instance = new();
}

/// <summary>The shard moves to another node: end what is under way, then stop.</summary>
public sealed record HandOff
{
    /// <summary>The only one.</summary>
    public static readonly HandOff Instance = new();
}

/// <summary>The shard agrees to the passivation: stop.</summary>
public sealed record StopPassivated
{
    /// <summary>The only one.</summary>
    public static readonly StopPassivated Instance = new();
}

/// <summary>
/// A message that reached an actor after it asked to be passivated, on its way back through the region to the actor's next
/// life. If it comes back to the same life, the shard did not agree to the passivation.
/// </summary>
/// <param name="Message">The message.</param>
public sealed record HandedBack(ISubscriptionMessage Message) : ISubscriptionMessage
{
    /// <inheritdoc />
    public string SubscriptionId => Message.SubscriptionId;
}
