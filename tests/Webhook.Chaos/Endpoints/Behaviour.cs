namespace Webhook.Chaos.Endpoints;

/// <summary>How an endpoint responds. A subscription's id starts with its behaviour, in lower case.</summary>
internal enum Behaviour
{
    /// <summary>Returns 200 immediately.</summary>
    Healthy,

    /// <summary>Returns 200 immediately, to a subscription with a concurrency of 8.</summary>
    Wide,

    /// <summary>Returns 200 after 150 ms.</summary>
    Slow,

    /// <summary>Returns 500 for 8 of every 20 seconds.</summary>
    Failing,

    /// <summary>Never responds to the first attempt of every hundredth event.</summary>
    Hanging,

    /// <summary>Refuses every tenth event twice, and every fortieth always.</summary>
    Refusing,

    /// <summary>Returns 503 with <c>Retry-After</c> to the first attempt, so a retry is pending.</summary>
    Waiting,

    /// <summary>Returns 422 with <c>Retry-After</c> to the first attempt, so the event is deferred.</summary>
    Deferred,

    /// <summary>Never responds to the first attempt, so a request is in flight.</summary>
    Stalled,

    /// <summary>Returns 503 from the start of each fault until the cluster has healed, so that events stay queued.</summary>
    Down,

    /// <summary>Like <see cref="Waiting"/>, for a subscription that gets an event only while a standby lags.</summary>
    Quiet,

    /// <summary>Returns 200 immediately, to a subscription that is passivated between its events.</summary>
    Idle,
}

internal static class Behaviours
{
    /// <summary>The status of a request that gets no response.</summary>
    public const int NoResponse = 0;

    /// <summary>The behaviours of subscriptions that get one event before a fault and are then left alone.</summary>
    public static readonly IReadOnlyList<Behaviour> Untouched = [Behaviour.Waiting, Behaviour.Deferred, Behaviour.Stalled];

    /// <summary>The behaviours of subscriptions whose sender has no outbox.</summary>
    public static readonly IReadOnlyList<Behaviour> Direct = [Behaviour.Down, Behaviour.Quiet, Behaviour.Idle];

    private static readonly TimeSpan FailingCycle = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan FailingTime = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan SlowResponse = TimeSpan.FromMilliseconds(150);

    /// <summary>Long enough that the fault begins before the retry is due.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(20);

    public static Behaviour From(string subscription) =>
        Enum.Parse<Behaviour>(subscription[..subscription.IndexOf('-', StringComparison.Ordinal)], ignoreCase: true);

    public static bool IsUntouched(string subscription) => Untouched.Contains(From(subscription));

    public static bool IsDirect(string subscription) => Direct.Contains(From(subscription));

    public static bool IsBusy(string subscription) => !IsUntouched(subscription) && !IsDirect(subscription);

    public static int MaxInFlight(string subscription) => From(subscription) == Behaviour.Wide ? 8 : 1;

    public static string SubscriptionId(Behaviour behaviour, int number) => $"{behaviour.ToString().ToLowerInvariant()}-{number}";

    /// <summary>The ids of the subscriptions that get events from an outbox, <paramref name="each"/> per behaviour.</summary>
    public static IReadOnlyList<string> BusySubscriptions(int each) =>
        [.. Enum.GetValues<Behaviour>().Except(Untouched).Except(Direct).SelectMany(b => Enumerable.Range(0, each).Select(i => SubscriptionId(b, i)))];

    /// <summary>Chooses the response to an event's attempt. Attempts count from 1.</summary>
    public static Response Respond(Behaviour behaviour, long number, int attempt, TimeSpan running, bool isFaultActive = false) => behaviour switch
    {
        Behaviour.Slow => new(200, Delay: SlowResponse),
        Behaviour.Failing when running.Ticks % FailingCycle.Ticks < FailingTime.Ticks => new(500),
        Behaviour.Hanging when number % 100 == 50 && attempt == 1 => new(NoResponse, Delay: Timeout.InfiniteTimeSpan),
        Behaviour.Refusing when number % 40 == 5 || (number % 10 == 3 && attempt <= 2) => new(422),
        Behaviour.Down when isFaultActive => new(503),
        Behaviour.Waiting or Behaviour.Quiet when attempt == 1 => new(503, RetryAfter: RetryAfter),
        Behaviour.Deferred when attempt == 1 => new(422, RetryAfter: RetryAfter),
        Behaviour.Stalled when attempt == 1 => new(NoResponse, Delay: Timeout.InfiniteTimeSpan),
        _ => new(200),
    };
}

internal readonly record struct Response(int Status, TimeSpan Delay = default, TimeSpan? RetryAfter = null);
