using System.Globalization;
using System.Text;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>
/// Drives the product's own <see cref="SubscriptionMachine"/> on a virtual clock: the test plays journal, endpoint, operators and timers. All
/// that would take no time happens at once, unless the test holds it back.
/// </summary>
internal sealed class TestSubscription : ISubscriptionEffects
{
    public const string Id = "acme";
    public const string Url = "https://example.com/hook";

    public static readonly DateTimeOffset Epoch = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>Deliveries are recorded at once; a test that is about their shared records says otherwise.</summary>
    public static readonly DeliveryPolicy Standard =
        new(TimeSpan.FromMinutes(5), Retries: 3, EventLimit: 10_000, Retention: TimeSpan.FromDays(3), AllowHttp: false) { CoalescingDelay = TimeSpan.Zero };

    /// <summary>Deliveries wait for company, as in a node.</summary>
    public static readonly DeliveryPolicy Coalescing = Standard with { CoalescingDelay = TimeSpan.FromMilliseconds(80) };

    private readonly Queue<SubscriptionEvent> _writing = new();
    private readonly Queue<Action> _next = new();
    private readonly HashSet<Question> _unanswered = [];
    private readonly Dictionary<SubscriptionTimer, TimeSpan> _timers = [];
    private int _stepsInNoTime;
    private SubscriptionMachine _machine;
    private MemoryBudget.Share _share = null!;
    private SubscriptionSnapshot? _snapshot;
    private PayloadDeletion? _deletion;
    private TimeSpan _skew;

    private TestSubscription(DeliveryPolicy policy, MemoryBudget? memory = null)
    {
        Policy = policy;
        Memory = memory ?? new MemoryBudget(long.MaxValue);
        _machine = NewMachine();
        _machine.Recovered(null, Now);
    }

    public DeliveryPolicy Policy { get; }

    /// <summary>Shared with other subscriptions where a test is about that.</summary>
    public MemoryBudget Memory { get; }

    /// <summary>Whether it was evicted, and the time until its next attempt.</summary>
    public (bool IsEvicted, TimeSpan? RecoverAfter) Eviction { get; private set; }

    public SubscriptionState Durable => _machine.Durable;

    public SubscriptionState Ahead => _machine.Ahead;

    public InFlightAttempts InFlight => _machine.InFlight;

    /// <summary>How many records the last recovery did not find.</summary>
    public long MissingRecords => _machine.MissingRecords;

    /// <summary>The durable records, oldest first.</summary>
    public List<SubscriptionEvent> Journal { get; } = [];

    /// <summary>Records that are being written.</summary>
    public IEnumerable<SubscriptionEvent> Unconfirmed => _writing;

    /// <summary>Whether records stay unconfirmed until the test confirms them.</summary>
    public bool HoldsRecords { get; set; }

    /// <summary>Everything that was answered, oldest first.</summary>
    public List<object> Answers { get; } = [];

    /// <summary>How many commands of this life have no answer yet.</summary>
    public int Unanswered => _unanswered.Count;

    /// <summary>Deliveries whose record is not being written yet.</summary>
    public int Waiting => InFlight.Unrecorded.Length - Unconfirmed.SelectMany(e => e.Parts).OfType<EventsDelivered>().Sum(e => e.Deliveries.Count);

    /// <summary>Every POST that was handed over, oldest first, over all lives.</summary>
    public List<Post> Posts { get; } = [];

    /// <summary>The POSTs of this life that have not ended.</summary>
    public IEnumerable<Post> Open => Posts.Where(p => !p.IsOver);

    /// <summary>Answers every POST at once; null leaves it open.</summary>
    public Func<Post, End?> Endpoint { get; set; } = _ => null;

    /// <summary>Whether POSTs wait for a permit instead of starting.</summary>
    public bool NoPermits { get; set; }

    /// <summary>Called before a POST is handed over.</summary>
    public Action<Post> Watch { get; set; } = _ => { };

    /// <summary>What the operators' subscription answers; null for nothing. Unless a test says otherwise, there is none.</summary>
    public Func<AcceptEvent, Receipt?> Operators { get; set; } = NoOperators;

    /// <summary>Every notification that was handed over, repeats too, oldest first.</summary>
    public List<AcceptEvent> HandedOver { get; } = [];

    /// <summary>The rows that the list of subscriptions got, oldest first.</summary>
    public List<SubscriptionListRow> ListRows { get; } = [];

    /// <summary>Whether no snapshot can be stored.</summary>
    public bool RefusesSnapshots { get; set; }

    /// <summary>Whether no old snapshot can be deleted.</summary>
    public bool KeepsOldSnapshots { get; set; }

    /// <summary>Whether no payload can be deleted.</summary>
    public bool KeepsPayloads { get; set; }

    /// <summary>Whether a deletion of payloads goes on until <see cref="EndDeletion"/>.</summary>
    public bool HoldsDeletions { get; set; }

    /// <summary>Dropped and erased events whose payloads were deleted.</summary>
    public List<string> Deleted { get; } = [];

    /// <summary>Whether the subscription may leave memory after a while.</summary>
    public bool MayPassivate { get; private set; }

    /// <summary>Whether a hand-off ended.</summary>
    public bool HasStopped { get; private set; }

    /// <summary>Time that passed, whatever the wall clock says.</summary>
    public TimeSpan Elapsed { get; private set; }

    /// <summary>What the wall clock says.</summary>
    public DateTimeOffset Now => Epoch + Elapsed + _skew;

    /// <summary>When the timer for the next attempt goes off, by the clock that never jumps; null when it is not set.</summary>
    public TimeSpan? FiresAt => At(SubscriptionTimer.Retry);

    /// <summary>When deliveries have waited long enough for company; null when none waits.</summary>
    public TimeSpan? CoalescesUntil => At(SubscriptionTimer.WriteCoalescing);

    public SubscriptionView View => SubscriptionViews.View(Policy, Durable, Id, "node:4053", InFlight.Attempts.Length, Now);

    public Phase Phase => View.Phase;

    /// <summary>Every POST that started, as <c>event +minutes:seconds</c>, oldest first.</summary>
    public IEnumerable<string> Started => Posts
        .Where(p => p.StartedAt is not null)
        .Select(p => $"{p.EventId} +{(int)p.StartedAfter.TotalMinutes}:{p.StartedAfter.Seconds.ToString("00", CultureInfo.InvariantCulture)}");

    public IEnumerable<string> OpenIds => Open.Select(p => p.EventId);

    public IEnumerable<string> OutboxIds => Durable.Held.Outbox.Values.Select(e => e.EventId);

    public IEnumerable<string> ParkedIds => Durable.Held.Parked.Values.Select(e => e.EventId);

    /// <summary>A subscription that was never created.</summary>
    public static TestSubscription Missing(DeliveryPolicy? policy = null, MemoryBudget? memory = null) => new(policy ?? Standard, memory);

    /// <summary>A subscription that was created at the epoch.</summary>
    public static TestSubscription Active(int maxInFlight = 1, DeliveryPolicy? policy = null, MemoryBudget? memory = null)
    {
        var subscription = Missing(policy, memory);
        subscription.Put(url: Url, maxInFlight: maxInFlight);
        return subscription;
    }

    /// <summary>A subscription that used up its retries on the event <c>a</c>, 15 minutes after the epoch.</summary>
    public static TestSubscription Suspended(int maxInFlight = 1, DeliveryPolicy? policy = null, MemoryBudget? memory = null)
    {
        var subscription = Active(maxInFlight, policy, memory);
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Pass(TimeSpan.FromMinutes(15));
        subscription.Endpoint = _ => null;
        Assert.Equal(Phase.Suspended, subscription.Phase);
        return subscription;
    }

    /// <summary>A subscription with two events at once, <c>a</c> in flight and <c>b</c> behind it, whose deliveries wait for company.</summary>
    public static TestSubscription Brisk()
    {
        var subscription = Active(policy: Coalescing);
        subscription.AcceptAll("a", "b");
        return subscription;
    }

    public static Receipt NoOperators(AcceptEvent notification) =>
        new Rejected(notification.SubscriptionId, notification.EventId, RejectReason.NoSubscription, null, "None.");

    public static Receipt Overloaded(AcceptEvent notification) =>
        new Rejected(notification.SubscriptionId, notification.EventId, RejectReason.Overloaded, null, "Later.");

    public static Receipt Taken(AcceptEvent notification) => new Accepted(notification.SubscriptionId, notification.EventId);

    /// <summary>The state that recovery makes of <paramref name="records"/>.</summary>
    public static SubscriptionState Replayed(IEnumerable<SubscriptionEvent> records) =>
        records.Aggregate(SubscriptionState.Initial, SubscriptionRules.Apply);

    /// <summary>Sends <paramref name="message"/>; the answer, or null while it waits for a record.</summary>
    public object? Do(ISubscriptionMessage message)
    {
        var question = new Question();
        _unanswered.Add(question);
        _machine.Receive(message, question, Now);
        Settle();
        return question.Answer;
    }

    public Receipt? Accept(string eventId, string? payload = null) => Accept(eventId, Encoding.UTF8.GetBytes(payload ?? eventId));

    public Receipt? Accept(string eventId, ReadOnlyMemory<byte> payload) => (Receipt?)Do(new AcceptEvent(Id, eventId, payload));

    public void AcceptAll(params string[] eventIds)
    {
        foreach (var eventId in eventIds)
        {
            Assert.IsNotType<Rejected>(Accept(eventId));
        }
    }

    /// <summary>Changes what is given; <c>""</c> removes.</summary>
    public object? Put(
        string? url = null, string? authorization = null, int? maxInFlight = null, string? secret = null, bool? discard = null) =>
        Do(new PutSubscription(
            Id,
            new SettingsChange(
                Given(url),
                Given(authorization is null ? null : new Secret(authorization)),
                maxInFlight is null ? default : new Optional<int?>(true, maxInFlight),
                Given(secret is null ? null : new Secret(secret))),
            discard));

    public object? Pause() => Do(new PauseSubscription(Id));

    public object? Resume() => Do(new ResumeSubscription(Id));

    public object? Cancel() => Do(new CancelSubscription(Id));

    public object? Replay(params string[] eventIds) => Do(new ReplayParkedEvents(Id, eventIds.Length == 0 ? null : eventIds));

    public object? ReplayDelivered(string eventId) => Do(new ReplayDeliveredEvent(Id, eventId, Encoding.UTF8.GetBytes(eventId))
    {
        Number = Journal.SelectMany(e => e.Parts).OfType<EventAccepted>().LastOrDefault(e => e.EventId == eventId)?.Number ?? 0,
    });

    public object? Drop(string eventId) => Do(new DropEvent(Id, eventId));

    /// <summary>Has the subscription store a snapshot now, as the search for old payloads does; nothing is old enough to go.</summary>
    public void TakeSnapshot() => Do(new DeleteExpired(Id, Epoch.AddYears(-1)));

    /// <summary>Ends <paramref name="post"/> now; null: it never began, or was given up.</summary>
    public void Finish(Post post, End? end)
    {
        EndPost(post, end?.Result(post.StartedAt!.Value, Elapsed - post.StartedAfter));
        Settle();
    }

    /// <summary>Ends the open POST of <paramref name="eventId"/>.</summary>
    public void Finish(string eventId, End? end) => Finish(Open.First(p => p.EventId == eventId), end);

    /// <summary>Gives a permit to a POST that waits for one.</summary>
    public void GivePermit(Post post) => post.Start(Now, Elapsed);

    /// <summary>Confirms the oldest <paramref name="count"/> records, as far as there are any.</summary>
    public void Confirm(int count = int.MaxValue)
    {
        while (count-- > 0 && _writing.Count > 0)
        {
            ConfirmOne();
        }

        Settle();
    }

    /// <summary>Ends a deletion that <see cref="HoldsDeletions"/> held.</summary>
    public void EndDeletion()
    {
        HoldsDeletions = false;
        EndDeletionNow();
        Settle();
    }

    /// <summary>The subscription moves to another node.</summary>
    public void HandOff()
    {
        _machine.HandOff(Now);
        Settle();
    }

    /// <summary>The process dies and the subscription recovers; of the records being written, the oldest few may have made it.</summary>
    /// <param name="surviving">How many.</param>
    /// <param name="writeFailureBackoff">Set where a record could not be written.</param>
    /// <param name="isUnconfirmed">Whether the last record may wait for a standby.</param>
    /// <param name="isLost">Which records the database has lost, by their numbers.</param>
    public void Restart(int surviving = 0, Backoff? writeFailureBackoff = null, bool isUnconfirmed = false, Func<int, bool>? isLost = null)
    {
        Journal.AddRange(_writing.Take(surviving));
        _writing.Clear();
        _unanswered.Clear();
        _next.Clear();
        _timers.Clear();
        foreach (var post in Open.ToList())
        {
            post.IsOver = true;
        }

        _machine = NewMachine();
        if (_snapshot is { } snapshot)
        {
            _machine.Recover(snapshot, snapshot.State.Sequence);
        }

        for (var i = (int)(_snapshot?.State.Sequence ?? 0); i < Journal.Count; i++)
        {
            if (isLost?.Invoke(i + 1) != true)
            {
                _machine.Recover(Journal[i], i + 1);
            }
        }

        _machine.Recovered(writeFailureBackoff, Now, isUnconfirmed);
        Settle();
    }

    /// <summary>Sets the wall clock, and the wall clock only.</summary>
    public void JumpClock(TimeSpan by) => _skew += by;

    /// <summary>Lets <paramref name="time"/> pass; timers go off when they are due.</summary>
    public void Pass(TimeSpan time)
    {
        var end = Elapsed + time;
        while (_timers.Count > 0 && _timers.MinBy(t => t.Value) is var (timer, at) && at <= end)
        {
            _stepsInNoTime = at > Elapsed ? 0 : _stepsInNoTime;
            Elapsed = at > Elapsed ? at : Elapsed;
            _timers.Remove(timer);
            _machine.TimerFired(timer, Now);
            Settle();
        }

        Elapsed = end;
    }

    public void Minutes(double minutes) => Pass(TimeSpan.FromMinutes(minutes));

    public void Seconds(double seconds) => Pass(TimeSpan.FromSeconds(seconds));

    /// <summary>What records of one kind tell, oldest first, also where they share a record with others.</summary>
    public IReadOnlyList<T> Recorded<T>()
        where T : SubscriptionEvent => Journal.SelectMany(e => e.Parts).OfType<T>().ToList();

    void ISubscriptionEffects.Persist(IReadOnlyList<SubscriptionEvent> events)
    {
        foreach (var happened in events)
        {
            _writing.Enqueue(happened);
        }
    }

    void ISubscriptionEffects.Recorded(SubscriptionEvent happened, IReadOnlyList<RecordOutcome> deliveries) => Assert.All(
        happened.Parts.OfType<EventsDelivered>().SelectMany(e => e.Deliveries),
        delivery => Assert.Contains(deliveries, outcome => outcome.Attempt.EventId == delivery.Attempt.EventId));

    void ISubscriptionEffects.Accepting(object replyTo)
    {
    }

    void ISubscriptionEffects.Reply(object replyTo, object message)
    {
        var question = (Question)replyTo;
        Assert.True(_unanswered.Remove(question), "A command is answered twice.");
        question.Answer = message;
        Answers.Add(message);
    }

    void ISubscriptionEffects.StartPost(Attempt attempt)
    {
        var post = new Post(attempt, Ahead.Retry);
        Watch(post);
        Posts.Add(post);
        if (!NoPermits)
        {
            post.Start(Now, Elapsed);
            if (Endpoint(post) is { } end)
            {
                var result = end.Result(Now, TimeSpan.Zero);
                _next.Enqueue(() => EndPost(post, result));
            }
        }
    }

    void ISubscriptionEffects.WithdrawPost(Attempt attempt)
    {
        var post = Open.Single(p => ReferenceEquals(p.Attempt, attempt));
        if (post is { StartedAt: null, IsWithdrawn: false })
        {
            post.IsWithdrawn = true;
            _next.Enqueue(() => EndPost(post, null));
        }
    }

    void ISubscriptionEffects.StartTest(object replyTo, ReadOnlyMemory<byte> payload) =>
        _next.Enqueue(() => _machine.TestEnded(replyTo, "test", End.Ok.Result(Now, TimeSpan.Zero), Now));

    void ISubscriptionEffects.NotifyOperators(AcceptEvent notification)
    {
        HandedOver.Add(notification);
        var receipt = Operators(notification);
        _next.Enqueue(() => _machine.NotificationEnded(receipt, Now));
    }

    void ISubscriptionEffects.SetTimer(SubscriptionTimer timer, TimeSpan? delay)
    {
        _timers.Remove(timer);
        if (delay is { } time)
        {
            Assert.True(time >= TimeSpan.Zero, "A timer is set for the past.");
            _timers.Add(timer, Elapsed + time);
        }
    }

    void ISubscriptionEffects.SaveSnapshot(SubscriptionSnapshot snapshot) => _next.Enqueue(() =>
    {
        if (RefusesSnapshots)
        {
            _machine.SnapshotFailed();
            return;
        }

        _snapshot = snapshot;
        _machine.SnapshotSaved(snapshot.State.Sequence);
    });

    void ISubscriptionEffects.DeleteOlderSnapshots(long sequence) => _next.Enqueue(() =>
    {
        if (KeepsOldSnapshots)
        {
            _machine.SnapshotDeletionFailed();
        }
        else
        {
            _machine.OlderSnapshotsDeleted(sequence);
        }
    });

    void ISubscriptionEffects.DeletePayloads(PayloadDeletion deletion)
    {
        _deletion = deletion;
        if (!HoldsDeletions)
        {
            _next.Enqueue(EndDeletionNow);
        }
    }

    void ISubscriptionEffects.UpdateList(SubscriptionListRow row) => ListRows.Add(row);

    void ISubscriptionEffects.AllowPassivation(bool isAllowed) => MayPassivate = isAllowed;

    void ISubscriptionEffects.SetEvictable(bool isEvictable) =>
        _share.SetEvictable(isEvictable ? () => _next.Enqueue(() => _machine.EvictionRequested(Now)) : null);

    void ISubscriptionEffects.Evict(TimeSpan? time) => Eviction = (true, time);

    void ISubscriptionEffects.Stop() => HasStopped = true;

    private static Optional<T> Given<T>(T? value)
        where T : class => value is null ? default : new Optional<T>(true, value);

    private SubscriptionMachine NewMachine() => new(Id, "node:4053", Policy, TimeSpan.FromMinutes(2), _share = new MemoryBudget.Share(Memory), this);

    private TimeSpan? At(SubscriptionTimer timer) => _timers.TryGetValue(timer, out var at) ? at : null;

    private void EndPost(Post post, PostResult? result)
    {
        post.IsOver = true;
        _machine.PostEnded(post.Attempt, result, Now);
    }

    private void EndDeletionNow()
    {
        var deletion = _deletion!;
        // A recovery goes on behind the snapshot: a record that it needs must not lose what it says.
        Assert.All(deletion.Discarded, payload => Assert.InRange(payload.PayloadRecord, 0, _snapshot!.State.Sequence));
        Assert.Equal(_snapshot!.State.Sequence, deletion.UpTo);
        if (!KeepsPayloads)
        {
            Deleted.AddRange(deletion.Discarded.Select(payload => payload.EventId));
        }

        _machine.PayloadsDeleted(succeeded: !KeepsPayloads);
    }

    private void ConfirmOne()
    {
        var happened = _writing.Dequeue();
        Journal.Add(happened);
        _machine.Persisted(happened, Now);
    }

    /// <summary>Lets happen what happens by itself in no time.</summary>
    private void Settle()
    {
        while (true)
        {
            Assert.True(++_stepsInNoTime < 1_000_000, "It goes round and round while no time passes.");
            if (_writing.Count > 0 && !HoldsRecords)
            {
                ConfirmOne();
            }
            else if (_next.TryDequeue(out var next))
            {
                next();
            }
            else
            {
                return;
            }
        }
    }

    /// <summary>Somebody who waits for an answer.</summary>
    private sealed class Question
    {
        public object? Answer { get; set; }
    }
}

/// <summary>One POST that was started, or that waits for a permit.</summary>
internal sealed class Post(Attempt attempt, Retry? retry)
{
    public Attempt Attempt { get; } = attempt;

    public string EventId => Attempt.EventId;

    /// <summary>The settings it goes out under.</summary>
    public SubscriptionSettings Settings => Attempt.Settings;

    /// <summary>The retry that it is; null when nothing failed before it.</summary>
    public Retry? Retry { get; } = retry;

    /// <summary>By the wall clock; null while it waits for a permit.</summary>
    public DateTimeOffset? StartedAt { get; private set; }

    /// <summary>By the clock that never jumps.</summary>
    public TimeSpan StartedAfter { get; private set; }

    public bool IsWithdrawn { get; set; }

    /// <summary>Whether it ended, or was lost with the process.</summary>
    public bool IsOver { get; set; }

    public void Start(DateTimeOffset now, TimeSpan elapsed) => (StartedAt, StartedAfter) = (now, elapsed);
}
