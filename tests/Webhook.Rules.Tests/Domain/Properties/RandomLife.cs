using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain.Properties;

/// <summary>One random step. <see cref="RandomLife"/> interprets <paramref name="Kind"/> and <paramref name="Number"/>.</summary>
internal readonly record struct Step(int Kind, int Number);

/// <summary>Runs a sequence of steps and checks the rules after each step.</summary>
internal sealed class RandomLife
{
    private const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    /// <summary>The status of a response whose <c>Retry-After</c> is <see cref="BusyFor"/>.</summary>
    public const int Busy = 503;

    /// <summary>Longer than the retry interval.</summary>
    public static readonly TimeSpan BusyFor = TimeSpan.FromMinutes(7);

    /// <summary>The step that reactivates a cancelled subscription, and keeps its history.</summary>
    public static readonly Step Reactivation = new(99, 1);

    /// <summary>The kinds of the steps that replay a delivered event, send an event, and end a POST.</summary>
    public static readonly int[] ReplayTraffic = [92, 0, 22];

    private static readonly End[] Ends =
    [
        End.Ok, End.Ok, End.Ok, End.Refused, End.Refused, End.Broken, End.Broken, End.Timeout, End.Busy(BusyFor, Busy),
        End.Unreached, End.Busy(null), End.TransformationFailed
    ];

    private static readonly TimeSpan[] Spans =
    [
        TimeSpan.FromMilliseconds(80), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15), TimeSpan.FromMinutes(1),
        TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(31)
    ];

    private readonly bool _jumps;
    private readonly Rules _rules;
    private readonly RandomTypes? _types;
    private int _accepted;
    private bool _hasLearners;

    public RandomLife(int width, int retries, bool jumps, bool waits, bool hasLateRetries = false, bool hasTypes = false)
    {
        _jumps = jumps;
        Subscription = TestSubscription.Active(
            width,
            (waits ? TestSubscription.Coalescing : TestSubscription.Standard) with
            {
                Retries = retries,
                RetrySuspendedFor = TimeSpan.FromHours(hasLateRetries ? 5 : 0),
                EventLimit = 9,
                Retention = TimeSpan.FromHours(1)
            });
        _rules = new Rules(Subscription) { WasWide = width > 1 };
        _types = hasTypes ? new RandomTypes(Subscription) : null;
        Subscription.Watch = _rules.OnStarting;
        Subscription.Operators = Take;
    }

    public TestSubscription Subscription { get; }

    /// <summary>Starts with four replayed events, which random steps rarely reach. Events then have learners.</summary>
    public void BeginReplay()
    {
        _hasLearners = true;
        Subscription.Endpoint = Answer(End.Ok);
        var eventIds = Enumerable.Range(0, 4).Select(_ => $"e{++_accepted}").ToList();
        eventIds.ForEach(Accept);
        Subscription.Seconds(1);
        Subscription.Endpoint = _ => null;
        eventIds.ForEach(eventId => Subscription.ReplayDelivered(eventId));
    }

    /// <summary>Starts with a suspension, which random steps rarely reach.</summary>
    public void Suspend()
    {
        Subscription.Endpoint = _ => End.Unreached;
        Subscription.AcceptAll($"e{++_accepted}", $"e{++_accepted}");
        Subscription.Minutes(15);
        Subscription.Endpoint = _ => null;
        Subscription.Minutes(75);
    }

    public void Through(IEnumerable<Step> steps)
    {
        foreach (var step in steps)
        {
            Do(step);
            _rules.Check();
            _types?.Check();
            CheckListedProblems();
        }
    }

    /// <summary>Parked and deferred events are in the status, whatever else has happened.</summary>
    private void CheckListedProblems()
    {
        var state = Subscription.Durable;
        var view = SubscriptionViews.View(Subscription.Policy, state, TestSubscription.Id, "node", 0, Subscription.Now);
        (ProblemKind Kind, long Count)[] held = [(ProblemKind.Parked, state.Held.Parked.Count), (ProblemKind.Deferred, state.Held.Deferred.Count)];
        Assert.Equal(
            held.Where(h => h.Count > 0 && state.IsActive),
            StatusRules.AddTo(view, Subscription.Policy, Subscription.Now).Problems!
                .Where(p => p.Kind is ProblemKind.Parked or ProblemKind.Deferred).Select(p => (p.Kind, p.Count)));
    }

    /// <summary>Lets the endpoint repeat <paramref name="responses"/>, with no further data or action.</summary>
    public void WithoutRecovery(IReadOnlyList<End> responses)
    {
        var count = 0;
        Subscription.Operators = Take;
        Subscription.Endpoint = _ => responses[count++ % responses.Count];
        Subscription.HoldsRecords = false;
        Subscription.Confirm();
        foreach (var post in Subscription.Open.ToList())
        {
            Finish(post, responses[0]);
        }

        Subscription.Pass(TimeSpan.FromDays(2));
        _rules.Check();
        if (Subscription.Phase is not (Phase.Paused or Phase.Cancelled))
        {
            Assert.Null(Liveness.CheckSilence(Subscription));
        }
    }

    /// <summary>Makes the endpoint healthy and drains the queue.</summary>
    public void ToItsEnd()
    {
        Subscription.HoldsRecords = false;
        Subscription.Confirm();
        Subscription.Operators = Take;
        Subscription.Endpoint = Answer(End.Ok);
        foreach (var post in Subscription.Open.ToList())
        {
            Finish(post, End.Ok);
        }

        if (Subscription.Durable.IsCancelled)
        {
            Subscription.Put(url: Subscription.Durable.Settings!.CallbackUrl, discard: true);
        }

        Subscription.Resume();
        Subscription.Pass(TimeSpan.FromHours(3));
        _rules.Check();
        Assert.Empty(Subscription.QueuedIds);
        Assert.Equal(Phase.Idle, Subscription.Phase);
        _rules.CheckAllIsTold();
    }

    private void Do(Step step)
    {
        var number = step.Number;
        switch (step.Kind)
        {
            case < 5 when _types is not null:
                _types.ChangeList(number);
                break;
            case < 22 when _types is not null:
                _types.Send(number % 5 == 0 ? number % (_accepted + 1) : ++_accepted);
                break;
            case < 22:
                Accept($"e{(number % 5 == 0 ? number % (_accepted + 1) : ++_accepted)}");
                break;
            case < 46 when Subscription.Open.Any():
                Finish(Pick(Subscription.Open, number), number % 23 == 0 ? null : Ends[number % Ends.Length]);
                break;
            case < 48 when Subscription.Posts.Count > 0:
                // A late or duplicate outcome.
                var old = Pick(Subscription.Posts, number);
                if (old.IsOver)
                {
                    Finish(old, Ends[number % Ends.Length]);
                }

                break;
            case < 64:
                // Some waits must be long enough for a late retry.
                var isLong = Subscription.Ahead.LateRetries is not null && number % 3 != 0;
                Subscription.Pass(isLong ? TimeSpan.FromMinutes(number % 300) : Spans[number % Spans.Length]);
                break;
            case < 68:
                Subscription.HoldsRecords = !Subscription.HoldsRecords;
                Subscription.Confirm(number % 4);
                break;
            case < 73:
                Subscription.Confirm(1 + (number % 5));
                break;
            case < 78:
                _rules.Lives++;
                // Every fifth restart follows a failed write, which delays POSTs briefly.
                Subscription.Restart(number % 4, number % 5 == 0 ? new Backoff(Subscription.Now, Subscription.Now.AddSeconds(2)) : null);
                break;
            case < 80 when _jumps:
                _rules.ClockJumped = true;
                Subscription.JumpClock(TimeSpan.FromMinutes((number % 400) - 200));
                break;
            case < 81:
                Subscription.Operators = (number % 4) switch
                {
                    0 => Take,
                    1 => TakeAndLoseTheReceipt,
                    2 => TestSubscription.Overloaded,
                    _ => static _ => null,
                };
                break;
            case < 82:
                Subscription.Endpoint = number % 3 == 0 ? Answer(Ends[number % Ends.Length]) : _ => null;
                break;
            default:
                Steer(step.Kind, number);
                break;
        }
    }

    private void Accept(string eventId) =>
        Subscription.Accept(eventId, _hasLearners ? Timeline.Payload(eventId[^1] % 3, eventId) : null);

    private void Steer(int kind, int number)
    {
        switch (kind)
        {
            case < 83:
                Subscription.TakeSnapshot();
                break;
            case < 85:
                Subscription.Pause();
                break;
            case < 90:
                Subscription.Resume();
                break;
            case < 92:
                Subscription.Replay();
                break;
            case < 94:
                Subscription.ReplayDelivered($"e{number % (_accepted + 1)}");
                break;
            case < 96 when Subscription.Durable.Held.Count > 0:
                Subscription.Drop(Pick(Subscription.Durable.Held.Positions.Keys.Order(StringComparer.Ordinal), number));
                break;
            case < 98:
                var width = 1 + (number % 4);
                _rules.WasWide |= width > 1;
                _ = (number % 5) switch
                {
                    0 => Subscription.Put(maxInFlight: width),
                    1 => Subscription.Put(url: $"https://example.com/{number % 3}"),
                    2 => Subscription.Put(authorization: $"Bearer {number % 3}"),
                    3 => Subscription.Put(secret: Secret),
                    _ => Subscription.Put(url: TestSubscription.Url, discard: true),
                };
                break;
            case 98 when number % 3 == 0:
                Subscription.Cancel();
                break;
            default:
                Subscription.Put(
                    url: number % 4 == 0 ? $"https://example.com/{number % 3}" : TestSubscription.Url,
                    discard: (number % 3) switch { 0 => true, 1 => false, _ => null });
                break;
        }
    }

    private Receipt Take(AcceptEvent notification)
    {
        _rules.Tell(notification);
        return TestSubscription.Taken(notification);
    }

    private Receipt? TakeAndLoseTheReceipt(AcceptEvent notification)
    {
        _rules.Tell(notification);
        return null;
    }

    private Func<Post, End?> Answer(End end) => post =>
    {
        Note(post, end);
        return end;
    };

    private void Finish(Post post, End? end)
    {
        Note(post, end);
        Subscription.Finish(post, end);
    }

    private void Note(Post post, End? end)
    {
        if (end is { Outcome: Outcome.Delivered })
        {
            _rules.Answered.Add((post.Attempt.CreationRecord, post.EventId));
            if (!post.IsOver)
            {
                _rules.Delivered.Add((_rules.Lives, post.Attempt.CreationRecord, post.Attempt.Position));
            }
        }
    }

    private static T Pick<T>(IEnumerable<T> from, int number)
    {
        var all = from.ToList();
        return all[number % all.Count];
    }
}
