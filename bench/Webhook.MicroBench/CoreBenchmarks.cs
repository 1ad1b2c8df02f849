using BenchmarkDotNet.Attributes;
using Webhook.Domain;

namespace Webhook.MicroBench;

/// <summary>The pure core: an event accepted and delivered, decided and applied.</summary>
[MemoryDiagnoser]
public class CoreBenchmarks
{
    private SubscriptionState _state = null!;
    private SubscriptionState _holding = null!;
    private SubscriptionState _deferring = null!;
    private long _next;

    [GlobalSetup]
    public void SetUp()
    {
        _state = Samples.Busy();
        _holding = Samples.Apply(Samples.Busy(), Samples.Accept("event-1"));
        var held = _holding.Held;
        for (var i = 0; i < 5_000; i++)
        {
            held = held.Enqueue(new QueuedEvent(-i, 1, $"refused-{i}", default, Samples.Now, default, 0, null))
                .Refuse($"refused-{i}", new Backoff(Samples.Now, Samples.Now.AddMinutes(5)), 0);
        }

        _deferring = _holding with { Held = held };
    }

    /// <summary>Goes on from state to state, as an actor does; a minute passes with each, so that old ids are forgotten.</summary>
    [Benchmark]
    public SubscriptionState AcceptAndDeliver()
    {
        var now = Samples.Now.AddMinutes(++_next);
        _state = Samples.Apply(_state, Samples.Accept($"event-{_next}"), now);
        return _state = Samples.Apply(_state, Samples.Delivered(_state.Held.Queued.Values.Single(), _state), now);
    }

    [Benchmark]
    public DeliveryPlan Plan() => DeliveryPlanner.Next(_holding, _holding, InFlightAttempts.None, Samples.Now);

    /// <summary>Beside 5,000 events that the endpoint refused.</summary>
    [Benchmark]
    public DeliveryPlan PlanBesideDeferred() => DeliveryPlanner.Next(_deferring, _deferring, InFlightAttempts.None, Samples.Now);
}
