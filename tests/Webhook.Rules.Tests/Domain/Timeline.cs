using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>
/// Simulates hours of traffic: events arrive on a schedule, and the endpoint responds to each POST after a delay.
/// </summary>
/// <param name="events">The events in chronological order.</param>
/// <param name="answer">Returns the status code for an event and the start time of its POST.</param>
internal sealed class Timeline(IEnumerable<(string EventId, TimeSpan At)> events, Func<string, TimeSpan, int> answer)
{
    /// <summary>A pseudo status code for a refused connection.</summary>
    public const int Unreached = 0;

    /// <summary>A pseudo status code for a timeout after 15 s.</summary>
    public const int Silence = -1;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(15);

    public TimeSpan AnswerTime { get; init; } = TimeSpan.FromMilliseconds(20);

    public TimeSpan? RetryAfter { get; init; }

    public int MaxInFlight { get; init; } = 1;

    public DeliveryPolicy Policy { get; init; } = TestSubscription.Standard;

    /// <summary>When the process crashes. It restarts five seconds later.</summary>
    public TimeSpan? CrashAt { get; init; }

    /// <summary>When an operator resumes the subscription.</summary>
    public TimeSpan? ResumeAt { get; init; }

    /// <summary>Returns an event's learner. By default, events have none.</summary>
    public Func<string, int>? LearnerOf { get; init; }

    /// <summary>Returns the lesson of an event that has a learner.</summary>
    public Func<string, string> LessonOf { get; init; } = _ => "lesson";

    /// <summary>When the endpoint last accepted an event.</summary>
    public TimeSpan LastDelivery { get; private set; } = -TimeSpan.FromDays(1);

    /// <summary>When each event was first delivered.</summary>
    public Dictionary<string, TimeSpan> Delivered { get; } = [];

    public static string Payload(int learner, string lesson) =>
        $$$"""{"user":{"id":"{{{learner}}}"},"lesson":{"id":"{{{lesson}}}"}}""";

    public TestSubscription LiveUntil(TimeSpan end)
    {
        var subscription = TestSubscription.Active(MaxInFlight, Policy);
        var open = new PriorityQueue<(Post Post, int Status), TimeSpan>();
        subscription.Watch = post =>
        {
            var status = answer(post.EventId, subscription.Elapsed);
            open.Enqueue((post, status), subscription.Elapsed + (status == Silence ? Deadline : AnswerTime));
        };
        var arrivals = new Queue<(string EventId, TimeSpan At)>(events);
        var crash = CrashAt ?? TimeSpan.MaxValue;
        var resume = ResumeAt ?? TimeSpan.MaxValue;
        while (true)
        {
            var arrival = arrivals.TryPeek(out var next) ? next.At : TimeSpan.MaxValue;
            var ended = open.TryPeek(out _, out var endsAt) ? endsAt : TimeSpan.MaxValue;
            var at = Min(Min(arrival, ended), Min(Min(crash, resume), subscription.NextTimer ?? TimeSpan.MaxValue));
            if (at > end)
            {
                return subscription;
            }

            // What was due during a restart happens right after it.
            subscription.Pass(at - Min(at, subscription.Elapsed));
            if (at == crash)
            {
                crash = TimeSpan.MaxValue;
                subscription.Seconds(5);
                open.Clear();
                subscription.Restart();
            }
            else if (at == resume)
            {
                resume = TimeSpan.MaxValue;
                subscription.Resume();
            }
            else if (at == ended)
            {
                var (post, status) = open.Dequeue();
                if (status == 200)
                {
                    LastDelivery = at;
                    Delivered.TryAdd(post.EventId, at);
                }

                subscription.Finish(post, status switch
                {
                    Unreached => End.Unreached,
                    Silence => End.Timeout,
                    _ => new End(AttemptRules.Classify(status), status, RetryAfter: status == 200 ? null : RetryAfter),
                });
            }
            else if (at == arrival)
            {
                var id = arrivals.Dequeue().EventId;
                subscription.Accept(id, LearnerOf is null ? null : Payload(LearnerOf(id), LessonOf(id)));
            }
        }
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
